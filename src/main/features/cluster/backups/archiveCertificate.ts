// The node's certificate in an archive of Raft state. It is of the backup's day, and may have expired since.
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { tarEntries } from './tarEntries.ts'

const path = 'swarm/certificates/swarm-node.crt'

/** PEM; empty where there is none. Throws where it is no such archive. */
export async function archiveCertificate(bytes: AsyncIterable<Uint8Array>): Promise<string> {
  let found = ''
  await pipeline(bytes, createGunzip(), async (source: AsyncIterable<Uint8Array>) => {
    for await (const { text } of tarEntries(source, new Set([path]))) found = text ?? found
  })
  return found
}
