// Asks a distant server to compress the data that it sends. Docker's JSON shrinks to about a tenth.
import type { Client } from 'ssh2'
import { getObjectField } from './ssh2Internals.ts'

/**
 * Compression applies to every channel, and sshd compresses random data at about 30 MB/s. From this round-trip
 * time on, SSH's 2 MiB window allows little more than that anyway, so transfers are no slower.
 */
export const MIN_ROUND_TRIP_TO_COMPRESS_MS = 50

/**
 * Call right after `client.connect`. ssh2's own option covers both directions, but its compressor blocks the
 * event loop, and throws an uncatchable error if a channel is used after a disconnect.
 */
export function compressDownloads(client: Client): void {
  const protocol = getObjectField(client, '_protocol')
  const offer = getObjectField(protocol, '_offer')
  const lists = getObjectField(offer, 'lists')
  if (protocol === null || offer === null || lists === null) return
  const getList = (parent: object | null, name: string): object | null =>
    getObjectField(getObjectField(parent, name), 'array')
  const getDirection = (name: 'cs' | 'sc', compress: readonly string[]): object => {
    const direction = getObjectField(lists, name)
    return { cipher: getList(direction, 'cipher'), mac: getList(direction, 'mac'), lang: [], compress }
  }
  const algorithms = {
    kex: getList(lists, 'kex'),
    serverHostKey: getList(lists, 'serverHostKey'),
    cs: getDirection('cs', ['none', 'zlib@openssh.com', 'zlib']),
    sc: getDirection('sc', ['zlib@openssh.com', 'none', 'zlib']),
  }
  Reflect.set(protocol, '_offer', Reflect.construct(offer.constructor, [algorithms]))
}
