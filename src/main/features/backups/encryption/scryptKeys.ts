// Derives keys from a passphrase, for `age` files and restic repositories. This is slow by design, and each key has
// its own salt.
import { hash, scrypt } from 'node:crypto'

export interface KeyRequest {
  readonly salt: Uint8Array
  /** The base-2 logarithm of scrypt's cost. */
  readonly workFactor: number
}

const AGE_SALT_PREFIX = 'age-encryption.org/v1/scrypt'
const KEY_BYTES = 32
const BLOCK_SIZE = 8
/** A file is often read again soon: by its restore test, or by each preview of a rebuild. */
const KEY_TTL_MS = 10 * 60_000

/** Holds promises, so that concurrent reads share a derivation, and a canceled read does not waste it. */
const recentKeys = new Map<string, Promise<Uint8Array>>()
/** Keys are derived one at a time, because each takes 256 MiB. Worker threads must request theirs from the main thread. */
let queue: Promise<unknown> = Promise.resolve()

export function deriveKey(
  passphrase: string,
  { salt, workFactor }: KeyRequest,
  saltPrefix = AGE_SALT_PREFIX,
): Promise<Uint8Array> {
  const id = hash('sha256', JSON.stringify([passphrase, saltPrefix, [...salt], workFactor]))
  const cached = recentKeys.get(id)
  if (cached !== undefined) return cached
  const cost = 2 ** workFactor
  const options = { cost, blockSize: BLOCK_SIZE, maxmem: 128 * BLOCK_SIZE * cost + 2 ** 20 }
  const derive = () =>
    new Promise<Uint8Array>((resolve, reject) =>
      scrypt(
        passphrase,
        Buffer.concat([Buffer.from(saltPrefix), salt]),
        KEY_BYTES,
        options,
        (error, derived) => (error === null ? resolve(derived) : reject(error)),
      ),
    )
  const key = queue.then(derive)
  const forget = (): void => void recentKeys.delete(id)
  recentKeys.set(id, key)
  queue = key.then(() => setTimeout(forget, KEY_TTL_MS).unref(), forget)
  return key
}
