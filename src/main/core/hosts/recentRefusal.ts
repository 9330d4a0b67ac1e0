// Remembers a rejected login or a refused sudo. If either is repeated, a server may ban the client, lock the
// account or send email to its administrator.
import { AppError } from '#shared/errors.ts'
import { FAILED_LOGIN_DELAY_MS, isFailedLogin, isInconclusiveAuthFailure } from '../jobs/retryPolicy.ts'

/** A booting server can drop an SSH connection during login, without rejecting the credentials. */
const INCONCLUSIVE_AUTH_DELAY_MS = 60_000

const isRefusal = (error: AppError): boolean =>
  isFailedLogin(error) ||
  error.details?.['isSudoRefused'] === true ||
  // Without a message, sudo was killed, for example by a shutdown.
  (error.code === 'host.rootNeeded' && error.details?.['said'] !== '')

export class RecentRefusal {
  readonly #retryAdvice: string
  #last: { readonly error: AppError; readonly until: number } | null = null

  /** @param retryAdvice how the user ends the wait */
  constructor(retryAdvice = 'test the connection on the node’s Details tab') {
    this.#retryAdvice = retryAdvice
  }

  /** Null if another attempt is allowed. */
  get error(): AppError | null {
    return this.#last !== null && Date.now() < this.#last.until ? this.#last.error : null
  }

  throwIfRecent(): void {
    const { error } = this
    if (error === null) return
    const hint = `${error.hint} After a fix on the server, ${this.#retryAdvice}.`
    throw AppError.fromData({ ...error.toData(), hint })
  }

  /** Ignores errors that are not refusals. */
  record(error: unknown, delayMs = FAILED_LOGIN_DELAY_MS): void {
    if (!(error instanceof AppError) || !isRefusal(error)) return
    const until = Date.now() + (isInconclusiveAuthFailure(error) ? INCONCLUSIVE_AUTH_DELAY_MS : delayMs)
    this.#last = { error, until }
  }

  forget(): void {
    this.#last = null
  }
}
