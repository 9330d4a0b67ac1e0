// Encrypts secrets with the OS keychain, if a secure keychain is available. Electron's `safeStorage` is
// injected, so that this module can be tested without Electron.
import type { AppDeps, SecretStore } from '../deps.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'

/** These calls work only after the app is ready, and on Linux they wait until the keyring is unlocked. */
interface AsyncSafeStorage {
  isAsyncEncryptionAvailable(): Promise<boolean>
  encryptStringAsync(secret: string): Promise<Uint8Array>
  decryptStringAsync(sealed: Buffer): Promise<{ readonly result: string }>
}
/** The synchronous API, which is all that Electron 41 offers. It uses the same key and format as the async API. */
interface SyncSafeStorage {
  setUsePlainTextEncryption(allow: boolean): void
  isEncryptionAvailable(): boolean
  encryptString(secret: string): Uint8Array
  decryptString(sealed: Buffer): string
}
export type SafeStorage = AsyncSafeStorage | SyncSafeStorage

const NO_KEYRING = 'No unlocked keyring was found (GNOME Keyring, KWallet or another Secret Service).'

/**
 * Returns the secret store for `createApp`. The keychain may not respond within `timeoutMs`, for example
 * while the user types the keyring password. The app then starts without the keychain and receives it later
 * through `lateSecrets`.
 */
export async function keychainSecrets(
  safeStorage: SafeStorage,
  platform: NodeJS.Platform,
  timeoutMs = 1500,
): Promise<Pick<AppDeps, 'secrets' | 'lateSecrets'>> {
  const opening = openKeychain(withAsyncCalls(safeStorage), platform)
  const secrets = await waitAtMost(opening, timeoutMs)
  if (secrets !== undefined) return { secrets }
  return { secrets: sessionSecrets('The keyring is locked or is not responding.'), lateSecrets: opening }
}

/** The fallback if encryption is unavailable. Secrets then last only until Swarmdeck exits. */
export function sessionSecrets(reason: string): SecretStore {
  const refuse = (): Promise<never> => Promise.reject(new Error(reason))
  return { persistent: false, reason, seal: refuse, open: refuse }
}

function withAsyncCalls(safeStorage: SafeStorage): AsyncSafeStorage {
  if ('isAsyncEncryptionAvailable' in safeStorage) return safeStorage
  return {
    isAsyncEncryptionAvailable: async () => {
      // Allow Chromium's hardcoded fallback key on Linux, as the async API does. This is safe because
      // `openKeychain` never saves secrets with that key.
      safeStorage.setUsePlainTextEncryption(true)
      return safeStorage.isEncryptionAvailable()
    },
    encryptStringAsync: async (secret) => safeStorage.encryptString(secret),
    decryptStringAsync: async (sealed) => ({ result: safeStorage.decryptString(sealed) }),
  }
}

async function openKeychain(safeStorage: AsyncSafeStorage, platform: NodeJS.Platform): Promise<SecretStore> {
  const open = async (sealed: Uint8Array): Promise<string> =>
    (await safeStorage.decryptStringAsync(Buffer.from(sealed))).result
  const weak = platform === 'linux' ? { isWeak: usesHardcodedKey } : {}
  try {
    // Electron reports encryption as available even without a keyring, or if macOS denies access, so test it.
    // `getSelectedStorageBackend` does not help, because it only reflects the desktop environment.
    if (await safeStorage.isAsyncEncryptionAvailable()) {
      const probe = await safeStorage.encryptStringAsync('probe')
      if (platform !== 'linux' || !usesHardcodedKey(probe)) {
        const seal = (secret: string): Promise<Uint8Array> => safeStorage.encryptStringAsync(secret)
        return { persistent: true, reason: null, seal, open, ...weak }
      }
      return { ...sessionSecrets(NO_KEYRING), open, ...weak }
    }
  } catch {
    // Any error means that encryption is unavailable.
  }
  return sessionSecrets(platform === 'linux' ? NO_KEYRING : 'Your user account’s keychain cannot be used.')
}

/**
 * Chromium prefixes each ciphertext with a version that identifies the encryption key. On Linux:
 * - v11 is a key from the keyring.
 * - v12 is a key from the desktop portal.
 * - v10 is a hardcoded key, which Chromium uses if neither of the others is available.
 *
 * On other systems, v10 is a key from the keychain.
 */
const usesHardcodedKey = (sealed: Uint8Array): boolean =>
  Buffer.from(sealed.subarray(0, 3)).toString('latin1') === 'v10'
