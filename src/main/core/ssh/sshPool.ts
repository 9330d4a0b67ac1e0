// Owns all SSH connections of the app: the logins that callers share, and the budget of each address.
import type { Endpoint } from '#shared/model/connection.ts'
import { addressOf } from '../dockerEndpoints/endpoint.ts'
import { ConnectionBudget } from './connectionBudget.ts'
import { LostLogins } from './lostLogins.ts'
import { SharedLogin } from './sharedLogin.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'

const pools = new WeakMap<TransportDeps, SshPool>()

/** The app has one `TransportDeps` object, and therefore one pool. */
export function getSshPool(deps: TransportDeps): SshPool {
  const pool = pools.get(deps) ?? new SshPool()
  pools.set(deps, pool)
  return pool
}

class SshPool {
  readonly #logins = new Map<string, SharedLogin>()
  readonly #budgets = new Map<string, ConnectionBudget>()
  readonly #lostLogins = new Map<string, LostLogins>()
  /** The logins and budgets that each endpoint has used, including those of its jump hosts. */
  readonly #used = new Map<string, Set<SharedLogin | ConnectionBudget>>()
  readonly #closed = new AbortController()

  /** @param key identifies the route and all credentials */
  getLogin(key: string, endpoint: Endpoint): SharedLogin {
    const login = this.#logins.get(key) ?? new SharedLogin(this.#closed.signal)
    this.#logins.set(key, login)
    this.#usedBy(endpoint).add(login)
    return login
  }

  /** @param key identifies the source and the destination, as the server's firewall sees them */
  getBudget(key: string, name: string, endpoint: Endpoint): ConnectionBudget {
    const budget = this.#budgets.get(key) ?? new ConnectionBudget(name)
    this.#budgets.set(key, budget)
    this.#usedBy(endpoint).add(budget)
    return budget
  }

  /** @param key identifies the account and the server */
  getLostLogins(key: string): LostLogins {
    const logins = this.#lostLogins.get(key) ?? new LostLogins()
    this.#lostLogins.set(key, logins)
    return logins
  }

  /** Returns the time until a new connection to the endpoint may start. */
  getDelayMs(endpoint: Endpoint): number {
    const budgets = [...this.#usedBy(endpoint)].filter((each) => each instanceof ConnectionBudget)
    return Math.max(0, ...budgets.map(({ delayMs }) => delayMs))
  }

  /** Ends the pause that follows refused connections or a login that the SSH agent did not approve. */
  retryNow(endpoint: Endpoint): void {
    for (const each of this.#usedBy(endpoint)) each.retryNow()
  }

  /** Makes the next connection to the endpoint log in again, and check the host keys. */
  forgetLogins(endpoint: Endpoint): void {
    // Another cluster may need a jump host's second factor. Such a session closes as soon as it is unused.
    for (const each of this.#usedBy(endpoint))
      if (each instanceof SharedLogin) each.retire((session) => !session.requiresSecondFactor)
  }

  /** Cancels pending logins, and closes each connection as soon as it is unused. */
  close(): void {
    this.#closed.abort()
    for (const login of this.#logins.values()) login.retire()
  }

  #usedBy(endpoint: Endpoint): Set<SharedLogin | ConnectionBudget> {
    const used = this.#used.get(addressOf(endpoint)) ?? new Set()
    this.#used.set(addressOf(endpoint), used)
    return used
  }
}
