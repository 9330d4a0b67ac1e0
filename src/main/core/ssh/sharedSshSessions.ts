// Shares an SSH session between connections with the same credentials, so that the user is prompted only once.
import { AppError } from '../../../shared/errors.ts'
import { hopName } from '../dockerEndpoints/endpoint.ts'
import type { RouteHop } from './sshRoute.ts'
import type { HostKey } from './hostKeys.ts'
import type { PromptUser, Attempt } from '../dockerEndpoints/transportDeps.ts'
import type { SshSession } from './sshSession.ts'

type PromptOutcome = 'over' | 'gaveUp'

/** Keyed by `getSessionKey`. */
const sharedSessions = new Map<string, SshSession>()
/** Logins that are waiting for the user to answer a prompt. */
const pendingPrompts = new Map<string, Promise<PromptOutcome>>()

interface LoginRequest {
  /** The hops up to and including the host to log in to. */
  readonly way: readonly RouteHop[]
  /** The password or passphrase of each hop, or null if unknown. */
  readonly secrets: ReadonlyArray<string | null>
}

type HostKeyCheck = (hop: RouteHop, key: HostKey) => Promise<boolean>

/**
 * Logs in over SSH, or reuses the session of another connection with the same credentials. If that
 * connection is still authenticating, waits for it.
 */
export class SharedLogin {
  readonly ask: PromptUser | null
  readonly #key: string
  readonly #route: LoginRequest['way']
  readonly #trustsKey: HostKeyCheck
  readonly #attempt: Attempt
  #settlePrompt: ((outcome: PromptOutcome) => void) | null = null
  /**
   * Set if another connection logged in first. Its session is then used instead of prompting the user again.
   */
  #joinedSession: SshSession | null = null

  constructor(request: LoginRequest, trusts: HostKeyCheck, attempt: Attempt) {
    this.#route = request.way
    this.#trustsKey = trusts
    this.#attempt = attempt
    this.#key = getSessionKey(request)
    const { ask } = attempt
    this.ask =
      ask &&
      (async (question) => {
        if (this.#settlePrompt === null) {
          this.#joinedSession = await this.#join(true)
          if (this.#joinedSession)
            throw new AppError('cancelled', 'Another connection has already logged in to this server.')
        }
        const answers = await ask(question)
        if (answers === null) this.#settlePrompt?.('gaveUp')
        return answers
      })
  }

  /**
   * Returns the session that another connection has opened with the same credentials, and increments its
   * reference count. Returns null if the session is missing, is unresponsive or has an untrusted host key.
   */
  async joinExisting(): Promise<SshSession | null> {
    const existing = sharedSessions.get(this.#key)
    if (existing === undefined || !(await this.#trustsHostKeys(existing)) || !(await existing.isResponding()))
      return null
    return existing.acquire() ? existing : null
  }

  /**
   * Reuses a shared session if possible, and otherwise calls `logIn`. If another connection is prompting the
   * user, waits for that prompt first.
   */
  async open(logIn: () => Promise<SshSession>): Promise<SshSession> {
    const fromOtherConnection = await this.#join(false)
    if (fromOtherConnection) return fromOtherConnection
    try {
      const session = await logIn()
      if (this.#settlePrompt) this.#share(session)
      return session
    } catch (error) {
      if (this.#attempt.signal.aborted) this.#joinedSession?.release()
      else if (this.#joinedSession) return this.#joinedSession
      // This login failed (it timed out or could not prompt, for example), but another connection is
      // prompting for the same credentials. Wait and reuse that connection's session.
      else if (this.#settlePrompt === null && pendingPrompts.has(this.#key)) {
        const sharedSession = await this.#join(false)
        if (sharedSession) return sharedSession
      }
      throw error
    } finally {
      this.#settlePrompt?.('over')
    }
  }

  #share(session: SshSession): void {
    session.isShared = true
    sharedSessions.set(this.#key, session)
    session.onEnd(() => {
      if (sharedSessions.get(this.#key) === session) sharedSessions.delete(this.#key)
    })
  }

  /**
   * Returns another connection's session, or null if there is none. Waits if that connection is still
   * prompting the user. Throws AppError `cancelled` if the user dismisses the prompt, or the
   * abort reason if this connection attempt is aborted.
   * @param claim pass true if this connection is about to prompt the user. Other connections then wait for
   * it.
   */
  async #join(claim: boolean): Promise<SshSession | null> {
    for (;;) {
      const existing = sharedSessions.get(this.#key)
      const session = await this.joinExisting()
      if (session) return session
      if (sharedSessions.get(this.#key) !== existing) continue
      const fromOtherConnection = pendingPrompts.get(this.#key)
      if (fromOtherConnection === undefined) {
        if (claim) this.#claimPrompt()
        return null
      }
      const name = this.#getHostLabel()
      this.#attempt.onStep(`Waiting for you to answer the login prompt for ${name}`)
      const wait = (): Promise<PromptOutcome> => raceAbort(fromOtherConnection, this.#attempt.signal)
      const outcome = await (this.#attempt.ask ? this.#attempt.withTimeoutPaused(wait) : wait())
      if (outcome === 'gaveUp')
        throw new AppError('cancelled', `The login prompt for ${name} was not answered.`)
    }
  }

  #claimPrompt(): void {
    const key = this.#key
    const outcome = new Promise<PromptOutcome>((resolve) => {
      this.#settlePrompt = (result) => {
        pendingPrompts.delete(key)
        resolve(result)
      }
    })
    pendingPrompts.set(key, outcome)
  }

  async #trustsHostKeys(session: SshSession): Promise<boolean> {
    let position: SshSession | null = session
    for (const hop of [...this.#route].reverse()) {
      if (!position?.hostKey || !(await this.#trustsKey(hop, position.hostKey))) return false
      position = position.before
    }
    return true
  }

  #getHostLabel(): string {
    const last = this.#route.at(-1)
    return last ? hopName(last.hop) : 'the server'
  }
}

/** Two connections share a session only if their hosts, jump hosts, users and credentials all match. */
const getSessionKey = ({ way, secrets }: LoginRequest): string =>
  JSON.stringify(
    way.map(({ host, port, hop, proxyCommand }, position) => [
      host,
      port,
      hop.user,
      proxyCommand,
      { ...hop.auth, secret: secrets[position] ?? null },
    ]),
  )

function raceAbort<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal.reason instanceof Error ? signal.reason : new Error('stopped'))
    if (signal.aborted) return stop()
    signal.addEventListener('abort', stop, { once: true })
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', stop))
  })
}
