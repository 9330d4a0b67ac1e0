// Waits for an SSH agent that asks the user for approval or to unlock it.
import { AppError } from '#shared/errors.ts'
import type { Attempt } from '../dockerEndpoints/transportDeps.ts'
import { raceAbort } from './raceAbort.ts'

/** An agent that takes longer is probably showing a dialog. */
const NOTICE_AFTER_MS = 1000
/** sshd's default LoginGraceTime. */
export const APPROVAL_TIMEOUT_MS = 120_000

/** Tracks the requests to the agent during one login. */
export class AgentWait {
  /** Whether the user seems to have been asked. */
  hasWaited = false
  /** True from a request for a signature until the agent signs. */
  isSignatureMissing = false
  readonly #name: string
  readonly #attempt: Attempt

  constructor(name: string, attempt: Attempt) {
    this.#name = name
    this.#attempt = attempt
  }

  /** Pauses the attempt's timeout, so `request` must have its own. */
  async during<T>(request: Promise<T>, device = 'your SSH agent'): Promise<T> {
    const { onStep, signal, withTimeoutPaused } = this.#attempt
    const timer = setTimeout(() => {
      this.hasWaited = true
      onStep(`Waiting for ${device} to approve the login to ${this.#name}`, 'agent')
    }, NOTICE_AFTER_MS)
    try {
      return await withTimeoutPaused(() => raceAbort(request, signal))
    } finally {
      clearTimeout(timer)
      if (this.hasWaited) onStep(`Logging in to ${this.#name}`)
    }
  }

  /** Replaces a login error that the agent caused. The new error is not retried automatically. */
  explain(error: unknown): unknown {
    if (!this.isSignatureMissing || !(error instanceof AppError) || error.code !== 'ssh.authFailed')
      return error
    return new AppError('ssh.authFailed', `Your SSH agent did not approve the login to ${this.#name}.`, {
      hint: 'Unlock the agent, try again and approve its request.',
      details: { hop: error.details?.['hop'] ?? 0, notApproved: true },
      cause: error,
    })
  }
}
