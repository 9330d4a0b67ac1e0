// Keeps a setup's server connections open from the check to the end of the run, to avoid repeated logins.
import { AppError } from '../../../shared/errors.ts'
import type { Endpoint } from '../../../shared/model/connection.ts'
import type { EndpointSecrets } from '../../core/store/endpointSecrets.ts'
import type { Host, OpenHost } from '../../core/hosts/host.ts'
import type { Ask } from '../../core/endpoints/linkDeps.ts'

export interface Way {
  readonly endpoint: Endpoint
  readonly secrets: EndpointSecrets
}

/** Idle connections are closed after this time and reopened on the next use. */
const idleMs = 10 * 60_000

export class MachineHosts {
  readonly #openHost: OpenHost
  readonly #wayTo: (machineId: string) => Way
  readonly #isBusy: () => boolean
  readonly #open = new Map<string, { readonly host: Host; readonly way: string }>()
  /** Answers to login prompts, such as one-time codes, by server ID. */
  readonly #answers = new Map<string, string>()
  #idle: NodeJS.Timeout | null = null

  /** @param isBusy while this returns true, the idle timeout does not close the connections */
  constructor(openHost: OpenHost, wayTo: (machineId: string) => Way, isBusy: () => boolean) {
    this.#openHost = openHost
    this.#wayTo = wayTo
    this.#isBusy = isBusy
  }

  /** Reconnects if the login, secret or address has changed. */
  host(machineId: string): Host {
    this.#rest()
    const way = this.#wayTo(machineId)
    const key = JSON.stringify([way.endpoint, way.secrets])
    const known = this.#open.get(machineId)
    if (known?.way === key) return known.host
    if (known !== undefined) void known.host.close()
    const host = this.#openHost(way.endpoint, way.secrets, () => this.#askerOf(machineId))
    this.#open.set(machineId, { host, way: key })
    return host
  }

  /** Sets the answer to the server's next login prompt. It is used once and never stored. */
  answer(machineId: string, text: string): void {
    this.drop((each) => each === machineId)
    this.#answers.set(machineId, text)
  }

  drop(isStale: (machineId: string) => boolean): void {
    for (const [machineId, { host }] of this.#open) {
      if (!isStale(machineId)) continue
      this.#open.delete(machineId)
      void host.close()
    }
  }

  async close(): Promise<void> {
    if (this.#idle !== null) clearTimeout(this.#idle)
    this.#idle = null
    const all = [...this.#open.values()]
    this.#open.clear()
    await Promise.all(all.map(({ host }) => host.close()))
  }

  #askerOf(machineId: string): Ask | null {
    if (!this.#answers.has(machineId)) return null
    return async ({ host, prompts }) => {
      const answer = this.#answers.get(machineId)
      this.#answers.delete(machineId)
      if (answer !== undefined && prompts.length === 1) return [answer]
      const asked = prompts.map(({ text }) => text.replace(/[:\s]+$/, '')).join(', ')
      throw new AppError('ssh.secretNeeded', `${host} prompted again: “${asked}”.`, {
        details: { hop: 0, isQuestion: true, wrong: answer === undefined },
      })
    }
  }

  #rest(): void {
    if (this.#idle !== null) clearTimeout(this.#idle)
    this.#idle = setTimeout(() => {
      if (this.#isBusy()) this.#rest()
      else void this.close()
    }, idleMs)
    this.#idle.unref()
  }
}
