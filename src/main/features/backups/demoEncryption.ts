// The demo's backups are small and its passphrase is public, so they need neither a worker thread nor a slow key
// derivation. Both would delay the demo's Backups page by many seconds.
import { buffer } from 'node:stream/consumers'

/** Too short to be accepted for a real destination. */
export const DEMO_PASSPHRASE = 'demo'

export async function cryptDemoData(
  direction: 'encrypt' | 'decrypt',
  data: AsyncIterable<Uint8Array>,
  toError: (cause: unknown) => Error,
): Promise<Uint8Array> {
  const { Decrypter, Encrypter } = await import('age-encryption')
  const input = await buffer(data)
  if (direction === 'encrypt') {
    const encrypter = new Encrypter()
    encrypter.setScryptWorkFactor(1)
    encrypter.setPassphrase(DEMO_PASSPHRASE)
    return encrypter.encrypt(input)
  }
  const decrypter = new Decrypter()
  decrypter.addPassphrase(DEMO_PASSPHRASE)
  return decrypter.decrypt(input).catch((error: unknown) => {
    throw toError(error)
  })
}
