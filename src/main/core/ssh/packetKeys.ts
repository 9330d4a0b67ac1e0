// ssh2 passes its keys to node:crypto for every packet. On Node 24 that takes about 80 µs with a Buffer and
// 8 µs with a KeyObject.
import { createSecretKey } from 'node:crypto'
import type { Client } from 'ssh2'

/** Call after each key exchange. Does nothing if ssh2's private fields have changed. */
export function keepKeyObjects(client: Client): void {
  const protocol = partOf(client, '_protocol')
  for (const cipher of [partOf(protocol, '_cipher'), partOf(protocol, '_decipher')]) {
    for (const name of ['_encKey', '_decipherKey', '_macKey']) {
      const key = partOf(cipher, name)
      if (cipher !== null && Buffer.isBuffer(key)) Reflect.set(cipher, name, createSecretKey(key))
    }
  }
}

function partOf(whole: object | null, name: string): object | null {
  const part: unknown = whole === null ? null : Reflect.get(whole, name)
  return typeof part === 'object' ? part : null
}
