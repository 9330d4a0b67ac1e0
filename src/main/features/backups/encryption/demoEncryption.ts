// Encrypts the demo's backups. Real backups use a worker thread and slow key derivation, which would delay
// the Backups page by many seconds. The demo needs neither: its backups are small and its passphrase is public.
import { buffer } from 'node:stream/consumers'

/** Selects the weak demo encryption. Real destinations cannot use this passphrase, because it is too short. */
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
