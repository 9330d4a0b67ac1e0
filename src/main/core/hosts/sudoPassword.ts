// The password that sudo is given where it asks, and the care that goes with it: wrong ones lock accounts.
import { createHmac, randomBytes } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type { Endpoint } from '../../../shared/model/connection.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { Slots } from '../jobs/slots.ts'

/** Once refused, it is not offered again for so long; milliseconds. */
const restMs = 60_000
/** The same for a wrong one: pam_faillock locks an account after three within a quarter of an hour. */
const wrongRestMs = 10 * 60_000

/** The one given for sudo, else that of the login; null where neither is known, or where it is no single line. */
export function sudoPasswordOf(endpoint: Endpoint, { sudo, hops }: EndpointSecrets): string | null {
  const isByPassword = endpoint.kind === 'ssh' && endpoint.auth.kind === 'password'
  const password = sudo ?? (isByPassword ? hops[0] : null) ?? null
  return password === null || /[\r\n\0]/.test(password) ? null : password
}

/**
 * From what sudo said: `missing` where it asks for a password, `refused` where it got a wrong one; null for any other refusal.
 * That of Ubuntu 25.10 (sudo-rs) has words of its own.
 */
export function sudoAsks(said: string): 'missing' | 'refused' | null {
  if (/incorrect (password|authentication)|try again/i.test(said)) return 'refused'
  return /password is required|authentication is required/i.test(said) ? 'missing' : null
}

interface Refusal {
  readonly error: AppError
  /** By `performance.now()` */
  readonly until: number
}

/** Passwords that sudo called wrong, for whoever logs in anew meanwhile. Of the passwords themselves it keeps nothing. */
export class WrongPasswords {
  readonly #key = randomBytes(32)
  readonly #refusals = new Map<string, Refusal>()

  /** @param login who and where, as in `ops@10.20.0.12` */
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

/** Has one script try it alone before any others use it. */
export class SudoPassword {
  readonly #given: string | null
  readonly #login: string
  readonly #wrong: WrongPasswords
  readonly #alone = new Slots(1)
  #isProven = false
  #refused: Refusal | null = null

  /** @param login who and where, as in `ops@10.20.0.12` */
  constructor(password: string | null, login: string, wrong: WrongPasswords) {
    this.#given = password
    this.#login = login
    this.#wrong = wrong
    this.#refused = password === null ? null : wrong.get(login, password)
  }

  /** What sudo is offered now; null where none is known, and while the one that it refused rests. */
  get password(): string | null {
    return this.#refusal() === null ? this.#given : null
  }

  /** @param attempt runs anything as root @throws AppError `host.rootNeeded`, also the one from before, while it rests */
  async prove(attempt: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
    if (this.#given === null || this.#isProven) return
    const release = await this.#alone.take(signal)
    const refusal = this.#refusal()
    try {
      // Without the password meanwhile: somebody may have allowed sudo without one since.
      if (!this.#isProven) await attempt()
      this.#isProven = true
      this.#refused = null
    } catch (error) {
      throw refusal !== null && needsRoot(error) ? refusal : error
    } finally {
      release()
    }
  }

  /** What a script failed with: the password may have been changed there since. */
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
