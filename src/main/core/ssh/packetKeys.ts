// ssh2 gives its keys to node:crypto anew with each packet. As bytes, that takes Node 24 about 80 µs; as a KeyObject, 8 µs.
import { createSecretKey } from 'node:crypto'
import type { Client } from 'ssh2'

/** To be called after each key exchange. Does nothing where ssh2 keeps its keys elsewhere. */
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
