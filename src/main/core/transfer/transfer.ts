// Pipes data from a command on one node to a command on another. The target pulls the data over SSH if it can.
// Otherwise, Swarmdeck relays it.
import { isIP } from 'node:net'
import { isLoopbackOrUnspecified } from '#shared/network/addresses.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { stallError, STALL_TIMEOUT_MS } from '../jobs/timeouts.ts'
import type { Host } from '../hosts/host.ts'
import { logIn, loginCommands, logoutScript, type LoginFailure, type LoginOptions } from './directLogin.ts'
import { brokenPipeError, findNodeCli, toNodeCommand, type NodeCli, type NodeCommand } from './nodeCli.ts'
import { createId, runNodePipe } from './nodePipe.ts'
import type { PipeCommand, PipeOptions, PipeResult, TransferEnds, TransferRoute } from './pipe.ts'
import { relayPipe } from './relayPipe.ts'

export type { CommandExit, PipeCommand, PipeOptions, TransferEnds, TransferRoute } from './pipe.ts'

/** fail2ban counts failed logins over 10 minutes by default. */
const FAILURE_MEMORY_MS = 15 * 60_000
const LOGOUT_TIMEOUT_MS = 5000
/** Typical rates: a small server's disk and network, and a home connection's uplink with some compression. */
const BYTES_PER_SECOND = { direct: 50e6, sameNode: 50e6, relay: 2e6 } as const

interface FailedLogin {
  readonly failure: LoginFailure
  readonly until: number
}
/** The last failed login, by source host and target node ID. */
const failures = new WeakMap<Host, Map<string, FailedLogin>>()

interface End {
  readonly host: Host
  readonly cli: NodeCli | null
}
type Ends = readonly [source: End, target: End]

/** Returns the route that a transfer will probably take. Changes nothing, and does not connect the nodes. */
export async function predictRoute(ends: TransferEnds, signal: AbortSignal): Promise<TransferRoute> {
  const found = await inspectEnds(ends, signal)
  const route = chooseRoute(ends, found)
  const failure = findRecentFailure(ends, found)
  return route.kind === 'direct' && failure !== null ? toRelayRoute(ends, failure) : route
}

/** A rough estimate, from typical rates. */
export const estimateSeconds = ({ kind }: TransferRoute, bytes: number): number =>
  Math.ceil(bytes / BYTES_PER_SECOND[kind])

/** For example, `directly from node1 to node2` or `through Swarmdeck, because node2 has no SSH client`. */
export function describeRoute(
  route: TransferRoute,
  { source, target }: Omit<TransferEnds, 'nodeHost'>,
): string {
  if (route.kind === 'relay') return `through Swarmdeck, because ${route.reason}`
  return route.kind === 'direct'
    ? `directly from ${source.hostname} to ${target.hostname}`
    : `on ${source.hostname}`
}

/**
 * Chooses the route, and logs the target in to the source if possible. The caller must call `close`.
 * @param onRoute called with the chosen route, and again if the transfer has to switch to the relay
 */
export async function openTransfer(
  ends: TransferEnds,
  signal: AbortSignal,
  onRoute: (route: TransferRoute) => void = () => {},
): Promise<Transfer> {
  const transfer = new Transfer(ends, await inspectEnds(ends, signal), onRoute)
  try {
    await transfer.connect(signal)
    return transfer
  } catch (error) {
    await transfer.close()
    throw error
  }
}

export type { Transfer }

class Transfer {
  readonly #id = createId()
  readonly #ends: TransferEnds
  readonly #onRoute: (route: TransferRoute) => void
  #found: Ends
  #route: TransferRoute
  #connecting: Promise<void> | null = null

  constructor(ends: TransferEnds, found: Ends, onRoute: (route: TransferRoute) => void) {
    this.#ends = ends
    this.#found = found
    this.#onRoute = onRoute
    this.#route = chooseRoute(ends, found)
  }

  get route(): TransferRoute {
    return this.#route
  }

  /**
   * Pipes the stdout of `read` on the source into the stdin of `write` on the target. After an error, the
   * transfer can run further pipes. As with any `docker exec`, an abort closes the commands' streams but sends
   * them no signal.
   * @throws AppError `link.lost` if the stream breaks, or `timeout` if no data flows for 10 minutes
   */
  pipe(read: PipeCommand, write: PipeCommand, options: PipeOptions): Promise<PipeResult> {
    return this.#watch(options, async (watched) => {
      const result = await this.#pipeOnNodes(toNodeCommand(read), toNodeCommand(write), watched)
      const [source, target] = this.#found
      return result ?? relayPipe({ ...source, command: read }, { ...target, command: write }, watched)
    })
  }

  /** Like `pipe`, for command lines that run the nodes' Docker CLI. Returns null if the route is the relay. */
  pipeOnNodes(read: NodeCommand, write: NodeCommand, options: PipeOptions): Promise<PipeResult | null> {
    return this.#watch(options, (watched) => this.#pipeOnNodes(read, write, watched))
  }

  /** Never rejects. If the target is unreachable, its login ends when it has been idle for a while. */
  async close(): Promise<void> {
    const [, { cli }] = this.#found
    if (this.#route.kind !== 'direct' || cli === null) return
    const options = { signal: abortAfter(LOGOUT_TIMEOUT_MS), asRoot: cli.asRoot }
    await cli.shell.run(logoutScript(this.#id), options).catch(() => {})
  }

  /** Logs in if the route is direct, and switches to the relay if that fails. */
  connect(signal: AbortSignal): Promise<void> {
    this.#connecting ??= this.#connect(signal).finally(() => (this.#connecting = null))
    return this.#connecting
  }

  async #connect(signal: AbortSignal): Promise<void> {
    const [{ host, cli: source }, { cli: target }] = this.#found
    const hostKey = this.#route.kind === 'direct' ? await host.hostKey?.(signal) : undefined
    if (hostKey !== undefined && source?.sshd && target !== null) {
      const { port } = source.sshd
      const addresses = listAddresses(this.#ends, source)
      const failure = await this.#logIn(
        { transferId: this.#id, source, target, addresses, port, hostKey },
        signal,
      )
      if (failure !== null) this.#route = toRelayRoute(this.#ends, failure)
    }
    this.#onRoute(this.#route)
  }

  async #logIn(options: LoginOptions, signal: AbortSignal): Promise<LoginFailure | null> {
    if (findRecentFailure(this.#ends, this.#found) === 'refused') return 'refused'
    const failure = await logIn(options, signal)
    const { host } = options.source
    const byTarget = failures.get(host) ?? new Map<string, FailedLogin>()
    failures.set(host, byTarget)
    if (failure === null) byTarget.delete(this.#ends.target.id)
    else byTarget.set(this.#ends.target.id, { failure, until: performance.now() + FAILURE_MEMORY_MS })
    return failure
  }

  async #pipeOnNodes(
    read: NodeCommand,
    write: NodeCommand,
    options: PipeOptions,
  ): Promise<PipeResult | null> {
    this.#found = await inspectEnds(this.#ends, options.signal, this.#found)
    const [{ cli: source }, { cli: target }] = this.#found
    if (source === null || target === null) return null
    for (const isRetry of [false, true]) {
      // The login ends if it is idle for long, or if the network between the nodes fails.
      if (isRetry) await this.connect(options.signal)
      if (this.#route.kind === 'relay') return null
      const ssh = this.#route.kind === 'direct' ? loginCommands(this.#id) : null
      const result = await runNodePipe({ transferId: this.#id, source, target, ssh }, read, write, options)
      if (result !== null) return result
    }
    throw brokenPipeError('')
  }

  /** Stops `work` if no data flows, and stops both ends when it settles. */
  async #watch<T>(options: PipeOptions, work: (options: PipeOptions) => Promise<T>): Promise<T> {
    const stop = new AbortController()
    const signal = AbortSignal.any([options.signal, stop.signal])
    const subject = `the transfer from ${this.#ends.source.hostname}`
    const timer = setTimeout(
      () => stop.abort(stallError(STALL_TIMEOUT_MS, subject)),
      STALL_TIMEOUT_MS,
    ).unref()
    const onBytes = (bytes: number): void => {
      timer.refresh()
      options.onBytes?.(bytes)
    }
    try {
      return await work({ ...options, signal, onBytes })
    } catch (error) {
      signal.throwIfAborted()
      throw error
    } finally {
      clearTimeout(timer)
      stop.abort()
    }
  }
}

/** @param known is reused for a node that still has the same host */
async function inspectEnds(ends: TransferEnds, signal: AbortSignal, known?: Ends): Promise<Ends> {
  const inspect = async (nodeId: string, before: End | undefined): Promise<End> => {
    const host = await ends.nodeHost(nodeId, signal)
    return host === before?.host ? before : { host, cli: await findNodeCli(host, signal) }
  }
  const source = inspect(ends.source.id, known?.[0])
  return Promise.all([
    source,
    ends.source.id === ends.target.id ? source : inspect(ends.target.id, known?.[1]),
  ])
}

function chooseRoute(ends: TransferEnds, [source, target]: Ends): TransferRoute {
  const relay = (reason: string): TransferRoute => ({ kind: 'relay', reason })
  const withoutCli = ({ host }: End, hostname: string): TransferRoute =>
    relay(
      host.overSsh === true
        ? `the SSH user cannot run docker on ${hostname}`
        : `${hostname} is not connected over SSH`,
    )
  if (source.cli === null) return withoutCli(source, ends.source.hostname)
  if (target.cli === null) return withoutCli(target, ends.target.hostname)
  if (ends.source.id === ends.target.id) return { kind: 'sameNode' }
  if (source.host.hostKey === undefined) return relay(`${ends.source.hostname} is not connected over SSH`)
  if (!target.cli.hasSshClient) return relay(`${ends.target.hostname} has no SSH client`)
  if (source.cli.sshd === null || listAddresses(ends, source.cli).length === 0)
    return relay(`the SSH address of ${ends.source.hostname} is unknown`)
  return { kind: 'direct' }
}

/** Swarm can report a manager's address as 0.0.0.0. */
const listAddresses = ({ source }: TransferEnds, { sshd }: NodeCli): string[] =>
  [...new Set([source.address, sshd?.address ?? ''])].filter(
    (address) => isIP(address) !== 0 && !isLoopbackOrUnspecified(address),
  )

function findRecentFailure({ target }: TransferEnds, [{ host }]: Ends): LoginFailure | null {
  const last = failures.get(host)?.get(target.id)
  return last !== undefined && performance.now() < last.until ? last.failure : null
}

function toRelayRoute(
  { source: { hostname: source }, target: { hostname: target } }: TransferEnds,
  failure: LoginFailure,
): TransferRoute {
  const reasons: Record<LoginFailure, string> = {
    keyNotAdded: `a temporary SSH key could not be added on ${source}`,
    unreachable: `${target} cannot reach the SSH port of ${source}`,
    hostKey: `${target} got a different host key from the address of ${source}`,
    refused: `${source} refused the temporary SSH key`,
    failed: `${target} could not log in to ${source}`,
  }
  return { kind: 'relay', reason: reasons[failure] }
}
