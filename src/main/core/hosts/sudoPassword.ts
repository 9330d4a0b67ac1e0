// Manages the sudo password and limits retries, because wrong passwords can lock the account.
import { createHmac, randomBytes } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import { RecentRefusal } from './recentRefusal.ts'

/** How long to wait before trying the password again after sudo fails. */
const COOLDOWN_MS = 60_000
/** Wait longer after a wrong password: pam_faillock locks an account after three failures in 15 minutes. */
const WRONG_PASSWORD_COOLDOWN_MS = 10 * 60_000
/** If sudo has never worked, the login is probably meant to have no root access. */
const NEVER_WORKED_DELAY_MS = 24 * 60 * 60_000

/** Returns the sudo password, falling back to the SSH password. Null if unknown or not a single line. */
export function sudoPasswordOf(endpoint: Endpoint, { sudo, hops }: EndpointSecrets): string | null {
  const usesPasswordAuth = endpoint.kind === 'ssh' && endpoint.auth.kind === 'password'
  const password = sudo ?? (usesPasswordAuth ? hops[0] : null) ?? null
  return password === null || /[\r\n\0]/.test(password) ? null : password
}

interface Rejection {
  readonly error: AppError
  /** When the password may be tried again, as a `performance.now()` timestamp. */
  readonly until: number
}

/** Remembers the passwords that sudo rejected, even after a reconnect. Stores only keyed hashes of them. */
export class RejectedPasswords {
  readonly #key = randomBytes(32)
  readonly #rejections = new Map<string, Rejection>()

  /** @param userAtHost for example `ops@10.20.0.12` */
  get(userAtHost: string, password: string): Rejection | null {
    return this.#rejections.get(this.#digest(userAtHost, password)) ?? null
  }

  set(userAtHost: string, password: string, rejection: Rejection): void {
    this.#rejections.set(this.#digest(userAtHost, password), rejection)
  }

  #digest(userAtHost: string, password: string): string {
    return createHmac('sha256', this.#key)
      .update(JSON.stringify([userAtHost, password]))
      .digest('base64')
  }
}

/**
 * Verifies the sudo password once before any script uses it. Otherwise, concurrent scripts could each send a
 * wrong password and lock the account.
 */
export class SudoPassword {
  /** Once set, scripts skip `sudo -n`, because sudo logs each failure at alert priority. */
  isRequired = false
  hasWorked = false
  readonly refusal = new RecentRefusal()
  readonly #password: string | null
  readonly #userAtHost: string
  readonly #rejectedPasswords: RejectedPasswords
  readonly #lock = new Semaphore(1)
  #isVerified = false
  #rejection: Rejection | null = null

  /** @param userAtHost for example `ops@10.20.0.12` */
  constructor(password: string | null, userAtHost: string, rejectedPasswords: RejectedPasswords) {
    this.#password = password
    this.#userAtHost = userAtHost
    this.#rejectedPasswords = rejectedPasswords
    this.#rejection = password === null ? null : rejectedPasswords.get(userAtHost, password)
  }

  /** Null if the password is unknown, or if sudo rejected it too recently to try it again. */
  get password(): string | null {
    return this.#getCooldownError() === null ? this.#password : null
  }

  /**
   * @param attempt runs any command as root
   * @throws AppError `host.rootNeeded`. If sudo rejected the password recently, that earlier error is rethrown.
   */
  async verify(attempt: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
    if (this.#password === null || this.#isVerified) return
    const release = await this.#lock.acquire(signal)
    const rejection = this.#getCooldownError()
    try {
      // If sudo rejected the password recently, this attempt runs without the password. It can still succeed,
      // because sudo may no longer require a password.
      if (!this.#isVerified) await attempt()
      this.#isVerified = true
      this.#rejection = null
    } catch (error) {
      throw rejection !== null && needsRoot(error) ? rejection : error
    } finally {
      release()
    }
  }

  /**
   * Stops using the password for a while after sudo fails. This also applies to a password that worked
   * earlier, because it may have been changed on the server.
   */
  recordFailure(error: unknown): void {
    if (!needsRoot(error)) return
    this.refusal.record(this.#getCooldownError() ?? error, this.hasWorked ? undefined : NEVER_WORKED_DELAY_MS)
    if (this.#password === null || this.#getCooldownError() !== null) return
    this.#isVerified = false
    const isWrong = error.details?.['sudo'] === 'refused'
    this.#rejection = {
      error,
      until: performance.now() + (isWrong ? WRONG_PASSWORD_COOLDOWN_MS : COOLDOWN_MS),
    }
    if (isWrong) this.#rejectedPasswords.set(this.#userAtHost, this.#password, this.#rejection)
  }

  #getCooldownError(): AppError | null {
    return this.#rejection !== null && performance.now() < this.#rejection.until
      ? this.#rejection.error
      : null
  }
}

const needsRoot = (error: unknown): error is AppError =>
  error instanceof AppError && error.code === 'host.rootNeeded'
