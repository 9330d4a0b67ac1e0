// Keeps the connections to a setup's servers open until the setup finishes, to avoid repeated logins.
import { AppError } from '#shared/errors.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import type { EndpointSecrets } from '#core/store/endpointSecrets.ts'
import type { Host, OpenHost } from '#core/hosts/host.ts'
import type { PromptUser } from '#core/dockerEndpoints/transportDeps.ts'

export interface MachineRoute {
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

/** Idle connections are closed after this time and reopened on the next use. */
const IDLE_TIMEOUT_MS = 10 * 60_000

export class MachineHosts {
  readonly #openHost: OpenHost
  readonly #routeTo: (machineId: string) => MachineRoute
  readonly #isBusy: () => boolean
  readonly #open = new Map<string, { readonly host: Host; readonly routeKey: string }>()
  /** Answers to login prompts, such as one-time codes, by server ID. */
  readonly #promptResponses = new Map<string, string>()
  #idleTimer: NodeJS.Timeout | null = null

  /** @param isBusy while this returns true, the idle timeout does not close the connections */
  constructor(openHost: OpenHost, routeTo: (machineId: string) => MachineRoute, isBusy: () => boolean) {
    this.#openHost = openHost
    this.#routeTo = routeTo
    this.#isBusy = isBusy
  }

  /**
   * Returns the cached connection, or opens a new connection if the account, secret or address has changed.
   */
  host(machineId: string): Host {
    this.#resetIdleTimer()
    const route = this.#routeTo(machineId)
    const key = JSON.stringify([route.endpoint, route.secrets])
    const cached = this.#open.get(machineId)
    if (cached?.routeKey === key) {
      // The user starts every check and step of a setup.
      cached.host.forgetSudoRefusal?.()
      return cached.host
    }
    if (cached !== undefined) void cached.host.close()
    const host = this.#openHost(route.endpoint, route.secrets, () => this.#createPromptHandler(machineId))
    this.#open.set(machineId, { host, routeKey: key })
    return host
  }

  /** Sets the answer to the server's next login prompt. It is used once and never stored. */
  answer(machineId: string, text: string): void {
    this.drop((each) => each === machineId)
    this.#promptResponses.set(machineId, text)
  }

  /** The next use of these servers logs in again. */
  drop(isStale: (machineId: string) => boolean): void {
    for (const [machineId, { host }] of this.#open) {
      if (!isStale(machineId)) continue
      this.#open.delete(machineId)
      host.forgetLogin?.()
      void host.close()
    }
  }

  async close(): Promise<void> {
    if (this.#idleTimer !== null) clearTimeout(this.#idleTimer)
    this.#idleTimer = null
    const all = [...this.#open.values()]
    this.#open.clear()
    await Promise.all(all.map(({ host }) => host.close()))
  }

  #createPromptHandler(machineId: string): PromptUser | null {
    if (!this.#promptResponses.has(machineId)) return null
    return async ({ host, prompts }) => {
      const answer = this.#promptResponses.get(machineId)
      this.#promptResponses.delete(machineId)
      if (answer !== undefined && prompts.length === 1) return [answer]
      const promptText = prompts.map(({ text }) => text.replace(/[:\s]+$/, '')).join(', ')
      throw new AppError('ssh.secretNeeded', `${host} needs another response to log in: “${promptText}”.`, {
        details: { hop: 0, isQuestion: true, wrong: answer === undefined },
      })
    }
  }

  #resetIdleTimer(): void {
    if (this.#idleTimer !== null) clearTimeout(this.#idleTimer)
    this.#idleTimer = setTimeout(() => {
      if (this.#isBusy()) this.#resetIdleTimer()
      else void this.close()
    }, IDLE_TIMEOUT_MS)
    this.#idleTimer.unref()
  }
}
