// An SSH host. Its shell and Docker engine share one connection, which is opened on demand.
import type { Duplex } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import type { SshAuth, SshEndpoint } from '#shared/model/connection.ts'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { hopName } from '../dockerEndpoints/endpoint.ts'
import type { Engine } from '../docker/engine.ts'
import type { Attempt, PromptUser, TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { openSshLink } from '../docker/transport/openEngineTransport.ts'
import { hostAddress } from './address.ts'
import type { Host, HostTerminal, Shell } from './host.ts'
import { LazyResource } from './lazyResource.ts'
import { createShell } from './createShell.ts'
import { SshHostConnection } from './sshHostConnection.ts'
import { SudoPassword, sudoPasswordOf, type RejectedPasswords } from './sudoPassword.ts'
import type { HostKey } from '../ssh/hostKeys.ts'
import { getSshPool } from '../ssh/sshPool.ts'

/** An idle connection is closed after this time and reopened on the next use. */
const IDLE_TIMEOUT_MS = 15 * 60_000

export class SshHost implements Host {
  readonly address: string
  readonly forgetSudoRefusal: () => void
  readonly overSsh = true
  usesKey: boolean
  readonly #connection: LazyResource<SshHostConnection>
  /** Includes draining connections, which accept no new work but are still in use. */
  readonly #allConnections = new Set<SshHostConnection>()
  readonly #shell: Shell
  readonly #withAuth: (auth: SshAuth) => SshHost
  readonly #stepListeners = new Set<Attempt['onStep']>()
  readonly retryNow: () => void
  forgetLogin = (): void => {}
  #closed = false

  constructor(
    endpoint: SshEndpoint,
    secrets: EndpointSecrets,
    deps: TransportDeps,
    options: {
      rejectedPasswords: RejectedPasswords
      getPrompter?: () => PromptUser | null
      idleMs?: number
      isTest?: boolean
    },
  ) {
    this.address = hostAddress(endpoint)
    this.usesKey = endpoint.auth.kind !== 'password' && endpoint.auth.kind !== 'interactive'
    this.retryNow = () => getSshPool(deps).retryNow(endpoint)
    this.#withAuth = (auth) =>
      new SshHost({ ...endpoint, auth }, { hops: [null, ...secrets.hops.slice(1)] }, deps, {
        rejectedPasswords: options.rejectedPasswords,
        isTest: true,
      })
    this.#connection = new LazyResource(
      async (signal) => {
        const ask = options.getPrompter?.() ?? null
        // Only an action of the user can prompt.
        if (ask) this.retryNow()
        const ssh = await openSshLink(endpoint, secrets, deps, {
          signal,
          onStep: (...step) => this.#stepListeners.forEach((listener) => listener(...step)),
          ask:
            ask &&
            ((...question) => {
              this.usesKey = false
              return ask(...question)
            }),
          isTest: options.isTest ?? false,
        })
        this.forgetLogin = () => ssh.forgetLogin()
        const connection: SshHostConnection = new SshHostConnection(
          ssh,
          endpoint,
          deps,
          () => this.#connection.invalidate(connection),
          options.idleMs ?? IDLE_TIMEOUT_MS,
        )
        this.#allConnections.add(connection)
        void connection.ended.then(() => this.#allConnections.delete(connection))
        return connection
      },
      (connection) => connection.close(),
    )
    const login = hopName(endpoint)
    const sudo = new SudoPassword(sudoPasswordOf(endpoint, secrets), login, options.rejectedPasswords)
    this.forgetSudoRefusal = () => sudo.refusal.forget()
    this.#shell = createShell(
      login,
      async (command, signal, longRunning) => (await this.#get(signal)).start(command, signal, longRunning),
      sudo,
    )
  }

  async shell(signal: AbortSignal): Promise<Shell> {
    await this.#get(signal)
    return this.#shell
  }

  async engine(signal: AbortSignal): Promise<Engine> {
    return (await this.#get(signal)).engine(signal)
  }

  async terminal(argv: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<HostTerminal> {
    return (await this.#get(signal)).terminal(argv, size, signal)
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

  async hostKey(signal: AbortSignal): Promise<HostKey> {
    return (await this.#get(signal)).hostKey
  }

  async testLogin(auth: SshAuth, signal: AbortSignal): Promise<void> {
    const host = this.#withAuth(auth)
    try {
      await (await host.shell(signal)).runOrThrow('true', { signal })
    } finally {
      await host.close()
    }
  }

  onLoginStep(listener: Attempt['onStep']): () => void {
    this.#stepListeners.add(listener)
    return () => void this.#stepListeners.delete(listener)
  }

  async leave(): Promise<void> {
    this.#closed = true
    this.#connection.close(createClosedError())?.drain()
    await Promise.all([...this.#allConnections].map(({ ended }) => ended))
  }

  async close(): Promise<void> {
    this.#closed = true
    this.#connection.close(createClosedError())
    for (const connection of this.#allConnections) connection.close()
  }

  async #get(signal: AbortSignal): Promise<SshHostConnection> {
    if (this.#closed) throw createClosedError()
    return this.#connection.get(signal)
  }
}

const createClosedError = (): AppError => new AppError('cancelled', 'The connection to the host was closed.')
