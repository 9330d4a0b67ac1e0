import { once } from 'node:events'
import net from 'node:net'
import { hostname, release } from 'node:os'
import type { Duplex } from 'node:stream'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import type { TerminalSize } from '#shared/model/containers/terminal.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { findDesktopTool } from '#shared/swarm/capabilities.ts'
import { startProcess, stopProcessTree } from '../platform/processes.ts'
import type { Engine } from '../docker/engine.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { openEngineTransport } from '../docker/transport/openEngineTransport.ts'
import { readInfo } from '../docker/api/system.ts'
import { hostAddress } from './address.ts'
import type { Host, HostTerminal, Shell } from './host.ts'
import type { ShellCommand } from './shellCommand.ts'
import { createShell, type RunningCommand } from './createShell.ts'
import { CachedEngine } from './cachedEngine.ts'
import { openLocalTerminal } from './localTerminal.ts'
import { SudoPassword, sudoPasswordOf, type RejectedPasswords } from './sudoPassword.ts'

const INFO_TIMEOUT_MS = 5000
const engineInfoSchema = z.object({ Name: z.string(), KernelVersion: z.string() })

/**
 * A host that is not reached over SSH. If the endpoint is local, shell commands run in this computer's
 * /bin/sh. Other endpoints have no shell.
 */
export class EngineHost implements Host {
  readonly address: string
  readonly forgetSudoRefusal: () => void
  readonly #shell: Shell | AppError
  readonly #engine: CachedEngine
  readonly #tool: string | null
  readonly #env: TransportDeps['env']
  /** True if the engine runs directly on this computer. Null until the engine has responded. */
  #isEngineNative: boolean | null
  #closed = false

  constructor(
    endpoint: Endpoint,
    secrets: EndpointSecrets,
    deps: TransportDeps,
    rejectedPasswords: RejectedPasswords,
  ) {
    this.address = hostAddress(endpoint)
    this.#tool = findDesktopTool(endpoint)
    this.#env = deps.env
    this.#isEngineNative = endpoint.kind === 'local' && deps.platform === 'linux' ? null : false
    this.#engine = new CachedEngine((signal) =>
      openEngineTransport(endpoint, secrets, deps, { signal, onStep: () => {}, ask: null }),
    )
    const sudo = new SudoPassword(sudoPasswordOf(endpoint, secrets), hostname(), rejectedPasswords)
    this.forgetSudoRefusal = () => sudo.refusal.forget()
    if (endpoint.kind === 'local' && deps.platform !== 'win32')
      this.#shell = createShell(
        hostname(),
        (command, signal) => startLocalCommand(command, signal, deps.env),
        sudo,
      )
    else
      this.#shell = new AppError(
        'host.noShell',
        `Commands cannot be run over the connection to ${this.address}.`,
      )
  }

  async shell(signal: AbortSignal): Promise<Shell> {
    const shell = this.#tool === null ? await this.clientShell(signal) : null
    if (shell !== null && (await this.#runsEngine(signal))) return shell
    throw new AppError(
      'host.noShell',
      this.#tool === null
        ? `Docker at ${this.address} runs in a virtual machine or on another host.`
        : `${this.#tool} runs the Engine in a virtual machine, where Swarmdeck has no shell.`,
      {
        hint:
          this.#tool === null
            ? 'This needs a shell on the node, which Docker Desktop does not provide. For another VM or host, connect over SSH.'
            : 'This is available only on a Linux server.',
      },
    )
  }

  /** Whether Docker runs directly on this computer. Docker Desktop has a local socket but runs in a VM. */
  async #runsEngine(signal: AbortSignal): Promise<boolean> {
    if (this.#isEngineNative !== null) return this.#isEngineNative
    const deadline = withTimeout(signal, INFO_TIMEOUT_MS)
    try {
      const response = await readInfo(await this.engine(deadline), deadline)
      const { Name, KernelVersion } = engineInfoSchema.parse(response)
      this.#isEngineNative = Name === hostname() && KernelVersion === release()
      return this.#isEngineNative
    } catch {
      signal.throwIfAborted()
      // Docker did not respond. Assume that it runs on this computer, so that the caller gets a shell to
      // install or restart Docker.
      return true
    }
  }

  async clientShell(signal: AbortSignal): Promise<Shell> {
    signal.throwIfAborted()
    if (this.#closed) throw createClosedError()
    if (this.#shell instanceof AppError) throw this.#shell
    return this.#shell
  }

  async engine(signal: AbortSignal): Promise<Engine> {
    if (this.#closed) throw createClosedError()
    return this.#engine.get(signal)
  }

  async terminal(argv: readonly string[], size: TerminalSize, signal: AbortSignal): Promise<HostTerminal> {
    await this.shell(signal)
    return openLocalTerminal(argv, size, this.#env)
  }

  async listen(
    port: number,
    onConnection: (socket: Duplex) => void,
    signal: AbortSignal,
  ): Promise<() => void> {
    if (!(await this.#runsEngine(signal)))
      throw new AppError(
        'ssh.forwardRefused',
        `${this.address} is not connected over SSH, so it cannot forward a port to this computer.`,
      )
    const server = net.createServer(onConnection).listen(port, '127.0.0.1')
    try {
      await once(server, 'listening')
    } catch (cause) {
      throw new AppError('ssh.forwardRefused', `Port ${port} is already in use on this computer.`, { cause })
    }
    return () => void server.close()
  }

  async connect(address: string, port: number, signal: AbortSignal): Promise<Duplex> {
    // Container addresses are reachable only if Docker runs directly on this computer. Call `shell` as a
    // check: it throws if Docker runs in a VM or on another host.
    await this.shell(signal)
    const socket = net.connect({ host: address, port })
    try {
      await once(socket, 'connect', { signal })
      return socket
    } catch (cause) {
      socket.destroy()
      if (signal.aborted) throw cause
      throw new AppError('port.closed', `Nothing is listening on port ${port}.`, { cause })
    }
  }

  async leave(): Promise<void> {
    this.#closed = true
    await this.#engine.drain()
  }

  async close(): Promise<void> {
    this.#closed = true
    this.#engine.close(createClosedError())
  }
}

const createClosedError = (): AppError => new AppError('cancelled', 'The connection to the host was closed.')

async function startLocalCommand(
  command: ShellCommand,
  signal: AbortSignal,
  env: TransportDeps['env'],
): Promise<RunningCommand> {
  signal.throwIfAborted()
  const child = startProcess(['/bin/sh', ...command.args], { env })
  let hasExited = false
  const status = new Promise<number | null>((resolve) => child.once('exit', resolve))
  const ended = new Promise<number | null>((resolve, reject) => {
    child.once('error', (cause) => {
      hasExited = true
      reject(new AppError('host.noShell', 'Could not start /bin/sh on this computer.', { cause }))
    })
    child.once('close', (code) => {
      hasExited = true
      resolve(code)
    })
  })
  return {
    stdin: child.stdin,
    stdout: child.stdout,
    stderr: child.stderr,
    status,
    ended,
    kill: () => {
      child.stdin.destroy()
      child.stdout.resume()
      child.stderr.resume()
      // If the command has a watchdog process, closing stdin already stops it. Other commands must be killed.
      if (!hasExited && !command.hasWatchdog) stopProcessTree(child, { env })
    },
  }
}
