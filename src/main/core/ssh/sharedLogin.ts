// The SSH sessions for one route and one set of credentials. Only one login runs at a time, so the user and
// the SSH agent are asked once.
import { AppError } from '#shared/errors.ts'
import type { Attempt } from '../dockerEndpoints/transportDeps.ts'
import { raceAbort } from './raceAbort.ts'
import type { HostKey } from './hostKeys.ts'
import type { SshSession } from './sshSession.ts'

/** After the agent has not approved a login, background work does not ask again for this long. */
const AGENT_COOLDOWN_MS = 10 * 60_000

interface LoginRequest {
  readonly firstStep: string
  /** Callers with the same value would get the same error from a failed login. */
  readonly variant: string
  /** Whether the caller may use a session that another caller opened. */
  readonly accepts: (session: SshSession) => Promise<boolean>
  readonly logIn: (attempt: Attempt) => Promise<SshSession>
}

interface PendingLogin {
  readonly variant: string
  readonly result: Promise<SshSession>
  /** Aborts if the caller that started the login has canceled it. */
  readonly canceled: AbortSignal
  readonly progress: { step: Parameters<Attempt['onStep']>; readonly watchers: Set<Attempt> }
}

export class SharedLogin {
  /** Set if ssh2 has no algorithm in common with the server. It saves two connections on the next login. */
  systemSshHostKey: HostKey | null = null
  readonly #sessions = new Set<SshSession>()
  readonly #closed: AbortSignal
  #pending: PendingLogin | null = null
  #agentFailure: { readonly error: AppError; readonly until: number } | null = null

  constructor(closed: AbortSignal) {
    this.#closed = closed
  }

  /** Returns a responding session, and logs in if there is none. The caller must release the session. */
  async open(request: LoginRequest, attempt: Attempt): Promise<SshSession> {
    for (;;) {
      // A Set's iterator also visits the sessions that are added during an await.
      for (const session of this.#sessions) {
        if (!(await request.accepts(session))) continue
        const isUp =
          session.hasJustResponded || (await attempt.withTimeoutPaused(() => session.isResponding()))
        if (isUp && session.acquire()) return session
      }
      attempt.signal.throwIfAborted()
      if (this.#agentFailure && Date.now() < this.#agentFailure.until) throw this.#agentFailure.error
      const pending = this.#pending
      if (pending === null) return this.#logIn(request, attempt)
      try {
        await follow(pending, attempt)
      } catch (error) {
        attempt.signal.throwIfAborted()
        if (!pending.canceled.aborted && (pending.variant === request.variant || affectsAllCallers(error)))
          throw error
      }
    }
  }

  retryNow(): void {
    this.#agentFailure = null
  }

  /** Makes the next caller log in again. Work on the current sessions continues. */
  retire(applies: (session: SshSession) => boolean = () => true): void {
    for (const session of this.#sessions)
      if (applies(session) && this.#sessions.delete(session)) session.retire()
  }

  async #logIn({ firstStep, variant, logIn }: LoginRequest, attempt: Attempt): Promise<SshSession> {
    const progress: PendingLogin['progress'] = { step: [firstStep], watchers: new Set() }
    const canceled = new AbortController()
    // The agent's dialog cannot be withdrawn, so that login continues for the next caller.
    const cancel = (): void => {
      if (progress.step[1] !== 'agent') canceled.abort(attempt.signal.reason)
    }
    attempt.signal.addEventListener('abort', cancel, { once: true })
    const onStep: Attempt['onStep'] = (...step) => {
      progress.step = step
      for (const watcher of progress.watchers) watcher.onStep(...step)
    }
    const { ask } = attempt
    const result = attempt
      .runSeparately(
        firstStep,
        {
          signal: AbortSignal.any([canceled.signal, this.#closed]),
          onStep,
          ask: ask && (async (question) => (attempt.signal.aborted ? null : ask(question))),
        },
        logIn,
      )
      .then(
        (session) => {
          this.#sessions.add(session)
          session.onEnd(() => this.#sessions.delete(session))
          return session
        },
        (error: unknown) => {
          if (error instanceof AppError && error.details?.['notApproved'] === true)
            this.#agentFailure = { error, until: Date.now() + AGENT_COOLDOWN_MS }
          throw error
        },
      )
      .finally(() => {
        this.#pending = null
        attempt.signal.removeEventListener('abort', cancel)
      })
    this.#pending = { variant, result, progress, canceled: canceled.signal }
    try {
      return await follow(this.#pending, attempt)
    } catch (error) {
      result.then((session) => session.release(true)).catch(() => {})
      throw error
    }
  }
}

const affectsAllCallers = (error: unknown): boolean =>
  error instanceof AppError && ['ssh.unreachable', 'timeout', 'cancelled'].includes(error.code)

/** Reports the login's progress to the caller. The login has its own timeout. */
async function follow({ result, progress }: PendingLogin, attempt: Attempt): Promise<SshSession> {
  progress.watchers.add(attempt)
  attempt.onStep(...progress.step)
  try {
    return await attempt.withTimeoutPaused(() => raceAbort(result, attempt.signal))
  } finally {
    progress.watchers.delete(attempt)
  }
}
