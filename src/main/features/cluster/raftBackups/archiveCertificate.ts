// Reads the node certificate from a Raft backup, so that its expiry can be checked.
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { tarEntries } from '#core/docker/tarEntries.ts'

const CERTIFICATE_PATH = 'swarm/certificates/swarm-node.crt'

/** Returns PEM, or an empty string if there is no certificate. Throws if the archive is invalid. */
export async function readArchiveCertificate(bytes: AsyncIterable<Uint8Array>): Promise<string> {
  let certificate = ''
  await pipeline(bytes, createGunzip(), async (source: AsyncIterable<Uint8Array>) => {
    for await (const { text } of tarEntries(source, new Set([CERTIFICATE_PATH])))
      certificate = text ?? certificate
  })
  return certificate
}
