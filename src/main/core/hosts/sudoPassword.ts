// Manages the sudo password and limits retries, because wrong passwords can lock the account.
import { createHmac, randomBytes } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type { Endpoint } from '../../../shared/model/connection.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { Slots } from '../jobs/slots.ts'

/** How long the password is withheld after sudo fails. */
const restMs = 60_000
/** A wrong password is withheld longer: pam_faillock locks an account after three failures in 15 minutes. */
const wrongRestMs = 10 * 60_000

/** Returns the sudo password, falling back to the SSH password. Null if unknown or not a single line. */
export function sudoPasswordOf(endpoint: Endpoint, { sudo, hops }: EndpointSecrets): string | null {
  const isByPassword = endpoint.kind === 'ssh' && endpoint.auth.kind === 'password'
  const password = sudo ?? (isByPassword ? hops[0] : null) ?? null
  return password === null || /[\r\n\0]/.test(password) ? null : password
}

/**
 * Returns `missing` if sudo requires a password, `refused` if the password was wrong, and null for other errors.
 * Also matches the messages of sudo-rs (Ubuntu 25.10).
 */
export function sudoAsks(said: string): 'missing' | 'refused' | null {
  if (/incorrect (password|authentication)|try again/i.test(said)) return 'refused'
  return /password is required|authentication is required/i.test(said) ? 'missing' : null
}

interface Refusal {
  readonly error: AppError
  /** A `performance.now()` timestamp. */
  readonly until: number
}

/** Remembers across logins which passwords sudo rejected. Stores only keyed hashes, never the passwords. */
export class WrongPasswords {
  readonly #key = randomBytes(32)
  readonly #refusals = new Map<string, Refusal>()

  /** @param login for example `ops@10.20.0.12` */
  get(login: string, password: string): Refusal | null {
    return this.#refusals.get(this.#digest(login, password)) ?? null
  }

  set(login: string, password: string, refusal: Refusal): void {
    this.#refusals.set(this.#digest(login, password), refusal)
  }

  #digest(login: string, password: string): string {
    return createHmac('sha256', this.#key)
      .update(JSON.stringify([login, password]))
      .digest('base64')
  }
}

/** Verifies the password with a single script before other scripts may use it. */
export class SudoPassword {
  readonly #given: string | null
  readonly #login: string
  readonly #wrong: WrongPasswords
  readonly #alone = new Slots(1)
  #isProven = false
  #refused: Refusal | null = null

  /** @param login for example `ops@10.20.0.12` */
  constructor(password: string | null, login: string, wrong: WrongPasswords) {
    this.#given = password
    this.#login = login
    this.#wrong = wrong
    this.#refused = password === null ? null : wrong.get(login, password)
  }

  /** Null if the password is unknown or is in its cooldown after a rejection. */
  get password(): string | null {
    return this.#refusal() === null ? this.#given : null
  }

  /**
   * @param attempt runs any command as root
   * @throws AppError `host.rootNeeded`; during the cooldown, the original error is rethrown
   */
  async prove(attempt: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
    if (this.#given === null || this.#isProven) return
    const release = await this.#alone.take(signal)
    const refusal = this.#refusal()
    try {
      // During the cooldown this runs without the password, in case passwordless sudo has been enabled.
      if (!this.#isProven) await attempt()
      this.#isProven = true
      this.#refused = null
    } catch (error) {
      throw refusal !== null && needsRoot(error) ? refusal : error
    } finally {
      release()
    }
  }

  /** Starts the cooldown after a sudo failure. Even a verified password may have been changed on the server. */
  heed(error: unknown): void {
    if (this.#given === null || !needsRoot(error) || this.#refusal() !== null) return
    this.#isProven = false
    const isWrong = error.details?.['sudo'] === 'refused'
    this.#refused = { error, until: performance.now() + (isWrong ? wrongRestMs : restMs) }
    if (isWrong) this.#wrong.set(this.#login, this.#given, this.#refused)
  }

  #refusal(): AppError | null {
    return this.#refused !== null && performance.now() < this.#refused.until ? this.#refused.error : null
  }
}

const needsRoot = (error: unknown): error is AppError =>
  error instanceof AppError && error.code === 'host.rootNeeded'
