// An SSH host. Its shell and Docker engine share one connection, which is opened on demand.
import type { Duplex } from 'node:stream'
import { AppError } from '../../../shared/errors.ts'
import type { SshEndpoint } from '../../../shared/model/connection.ts'
import type { TerminalSize } from '../../../shared/model/terminal.ts'
import { hopName } from '../endpoints/endpoint.ts'
import type { Engine } from '../docker/engine.ts'
import type { Ask, LinkDeps } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { openSshLink } from '../docker/openLink.ts'
import { hostAddress } from './address.ts'
import type { Host, HostTerminal, Shell } from './host.ts'
import { Opening } from './opening.ts'
import { shellOver } from './shellOver.ts'
import { SshStanding } from './sshStanding.ts'
import { SudoPassword, sudoPasswordOf, type WrongPasswords } from './sudoPassword.ts'

/** An idle connection is closed after this time and reopened on the next use. */
const IDLE_TIMEOUT_MS = 15 * 60_000

export class SshHost implements Host {
  readonly address: string
  readonly overSsh = true
  readonly #standing: Opening<SshStanding>
  /** Includes draining connections, which accept no new work but are still in use. */
  readonly #all = new Set<SshStanding>()
  readonly #shell: Shell
  #closed = false

  constructor(
    endpoint: SshEndpoint,
    secrets: EndpointSecrets,
    deps: LinkDeps,
    options: { wrong: WrongPasswords; asker?: () => Ask | null; idleMs?: number },
  ) {
    this.address = hostAddress(endpoint)
    this.#standing = new Opening(
      async (signal) => {
        const ssh = await openSshLink(endpoint, secrets, deps, {
          signal,
          onStep: () => {},
          ask: options.asker?.() ?? null,
        })
        const standing: SshStanding = new SshStanding(
          ssh,
          endpoint,
          deps,
          () => this.#standing.lost(standing),
          options.idleMs ?? IDLE_TIMEOUT_MS,
        )
        this.#all.add(standing)
        void standing.ended.then(() => this.#all.delete(standing))
        return standing
      },
      (standing) => standing.close(),
    )
    const login = hopName(endpoint)
    this.#shell = shellOver(
      login,
      async (command, signal, lasting) => (await this.#get(signal)).start(command, signal, lasting),
      new SudoPassword(sudoPasswordOf(endpoint, secrets), login, options.wrong),
    )
  }

  async shell(signal: AbortSignal): Promise<Shell> {
    await this.#get(signal)
    return this.#shell
  }

  async engine(signal: AbortSignal): Promise<Engine> {
    return (await this.#get(signal)).engine(signal)
  }

  async terminal(words: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<HostTerminal> {
    return (await this.#get(signal)).terminal(words, size, signal)
  }

  async listen(
    port: number,
    onConnection: (socket: Duplex) => void,
    signal: AbortSignal,
  ): Promise<() => void> {
    return (await this.#get(signal)).listen(port, onConnection)
  }

  async connect(address: string, port: number, signal: AbortSignal): Promise<Duplex> {
    return (await this.#get(signal)).connect(address, port, signal)
  }

  async leave(): Promise<void> {
    this.#closed = true
    this.#standing.close(gone())?.leave()
    await Promise.all([...this.#all].map(({ ended }) => ended))
  }

  async close(): Promise<void> {
    this.#closed = true
    this.#standing.close(gone())
    for (const standing of this.#all) standing.close()
  }

  async #get(signal: AbortSignal): Promise<SshStanding> {
    if (this.#closed) throw gone()
    return this.#standing.get(signal)
  }
}

const gone = (): AppError => new AppError('cancelled', 'The connection to the host was closed.')
