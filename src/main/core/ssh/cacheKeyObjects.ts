// Speeds up ssh2 by converting its cipher keys to KeyObjects. ssh2 passes them to node:crypto for every packet,
// which on Node 24 takes about 80 µs with a Buffer and 8 µs with a KeyObject.
import { createSecretKey } from 'node:crypto'
import type { Client } from 'ssh2'
import { getObjectField } from './ssh2Internals.ts'

/** Call after each key exchange. Does nothing if a newer ssh2 no longer has the private fields used here. */
export function cacheKeyObjects(client: Client): void {
  const protocol = getObjectField(client, '_protocol')
  for (const cipher of [getObjectField(protocol, '_cipher'), getObjectField(protocol, '_decipher')]) {
    for (const name of ['_encKey', '_decipherKey', '_macKey']) {
      const key = getObjectField(cipher, name)
      if (cipher !== null && Buffer.isBuffer(key)) Reflect.set(cipher, name, createSecretKey(key))
    }
  }
}
