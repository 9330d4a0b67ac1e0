// Prompts the user only once per login. Other connections that need the same login reuse the session.
import { AppError } from '../../../shared/errors.ts'
import { hopName } from '../endpoints/endpoint.ts'
import type { WayHop } from './configuredWay.ts'
import type { HostKey } from './hostKeys.ts'
import type { Ask, Attempt } from '../endpoints/linkDeps.ts'
import type { SshSession } from './sshSession.ts'

type Outcome = 'over' | 'gaveUp'

/** Keyed by `getSessionKey`. */
const open = new Map<string, SshSession>()
/** Logins that are waiting for the user to answer a prompt. */
const asking = new Map<string, Promise<Outcome>>()

interface Wanted {
  /** The hops up to and including this login. */
  readonly way: readonly WayHop[]
  /** The password or passphrase of each hop, or null if unknown. */
  readonly secrets: ReadonlyArray<string | null>
}

type Trusts = (hop: WayHop, key: HostKey) => Promise<boolean>

/** Logs in, or joins another connection that has completed or is prompting for the same login. */
export class SharedLogin {
  readonly ask: Ask | null
  readonly #place: string
  readonly #way: Wanted['way']
  readonly #trustsKey: Trusts
  readonly #attempt: Attempt
  #tell: ((outcome: Outcome) => void) | null = null
  /** A session that another connection opened while this login was about to prompt. */
  #instead: SshSession | null = null

  constructor(wanted: Wanted, trusts: Trusts, attempt: Attempt) {
    this.#way = wanted.way
    this.#trustsKey = trusts
    this.#attempt = attempt
    this.#place = placeOf(wanted)
    const { ask } = attempt
    this.ask =
      ask &&
      (async (question) => {
        if (this.#tell === null) {
          this.#instead = await this.#join(true)
          if (this.#instead)
            throw new AppError('cancelled', 'Another connection has already logged in to this server.')
        }
        const answers = await ask(question)
        if (answers === null) this.#tell?.('gaveUp')
        return answers
      })
  }

  /** Takes a reference to an existing shared session. Returns null if none is responding. */
  async present(): Promise<SshSession | null> {
    const known = open.get(this.#place)
    if (known === undefined || !(await this.#trusts(known)) || !(await known.answers())) return null
    return known.join() ? known : null
  }

  /** Joins a shared session, waiting for its prompt if necessary, or else calls `logIn`. */
  async open(logIn: () => Promise<SshSession>): Promise<SshSession> {
    const others = await this.#join(false)
    if (others) return others
    try {
      const session = await logIn()
      if (this.#tell) this.#share(session)
      return session
    } catch (error) {
      if (this.#attempt.signal.aborted) this.#instead?.leave()
      else if (this.#instead) return this.#instead
      // This attempt could not prompt, or the server timed out while another connection was prompting.
      else if (this.#tell === null && asking.has(this.#place)) {
        const answered = await this.#join(false)
        if (answered) return answered
      }
      throw error
    } finally {
      this.#tell?.('over')
    }
  }

  #share(session: SshSession): void {
    session.isShared = true
    open.set(this.#place, session)
    session.onEnd(() => {
      if (open.get(this.#place) === session) open.delete(this.#place)
    })
  }

  /**
   * @param claim whether to take ownership of the prompt if no other login has it
   * @throws AppError cancelled, or the signal's reason
   */
  async #join(claim: boolean): Promise<SshSession | null> {
    for (;;) {
      const known = open.get(this.#place)
      const session = await this.present()
      if (session) return session
      if (open.get(this.#place) !== known) continue
      const others = asking.get(this.#place)
      if (others === undefined) {
        if (claim) this.#claim()
        return null
      }
      const name = this.#name()
      this.#attempt.onStep(`Waiting for you to answer the login prompt for ${name}`)
      const wait = (): Promise<Outcome> => until(others, this.#attempt.signal)
      const outcome = await (this.#attempt.ask ? this.#attempt.unhurried(wait) : wait())
      if (outcome === 'gaveUp')
        throw new AppError('cancelled', `The login prompt for ${name} was not answered.`)
    }
  }

  #claim(): void {
    const place = this.#place
    const outcome = new Promise<Outcome>((resolve) => {
      this.#tell = (told) => {
        asking.delete(place)
        resolve(told)
      }
    })
    asking.set(place, outcome)
  }

  async #trusts(session: SshSession): Promise<boolean> {
    let at: SshSession | null = session
    for (const hop of [...this.#way].reverse()) {
      if (!at?.hostKey || !(await this.#trustsKey(hop, at.hostKey))) return false
      at = at.before
    }
    return true
  }

  #name(): string {
    const last = this.#way.at(-1)
    return last ? hopName(last.hop) : 'the server'
  }
}

/** Sessions are shared only if the route, users and credentials all match. */
const placeOf = ({ way, secrets }: Wanted): string =>
  JSON.stringify(
    way.map(({ host, port, hop, proxyCommand }, at) => [
      host,
      port,
      hop.user,
      proxyCommand,
      { ...hop.auth, secret: secrets[at] ?? null },
    ]),
  )

function until<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const stop = (): void => reject(signal.reason instanceof Error ? signal.reason : new Error('stopped'))
    if (signal.aborted) return stop()
    signal.addEventListener('abort', stop, { once: true })
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', stop))
  })
}
