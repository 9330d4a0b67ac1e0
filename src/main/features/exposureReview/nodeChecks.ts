// Reads each node's firewall rules, SSH configuration and Docker listeners, and caches the results.
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Host } from '#core/hosts/host.ts'
import { parseRemoteAccess, remoteAccessScript, type RemoteAccess } from '#core/hosts/insecureAccessCheck.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import { Semaphore } from '#core/jobs/semaphore.ts'
import {
  findExposedSwarmPorts,
  type SwarmPortStatus,
  readAllowedPeers,
  type AllowedPeers,
} from '../firewall/index.ts'

const NODE_TIMEOUT_MS = 30_000
const MAX_CONCURRENT_NODES = 8
const RESULT_MAX_AGE_MS = 60 * 60_000
const FAILURE_MAX_AGE_MS = 60_000

export interface NodeResult {
  readonly ports: SwarmPortStatus | null
  readonly access: RemoteAccess | null
  readonly peers?: AllowedPeers
  /** Whether Swarmdeck logs in to the node with an SSH key. */
  readonly usesKey?: boolean
  /** Explains why the result is incomplete. Null if everything could be read. */
  readonly problem: string | null
}

async function readNode(host: Host, dataPathPort: number, signal: AbortSignal): Promise<NodeResult> {
  if (host.simulated !== undefined) {
    const problem =
      'The demo simulates only the firewall, so SSH settings and Docker API ports are not checked.'
    const ports = await findExposedSwarmPorts(host, dataPathPort, signal)
    return { ports, access: null, peers: await readAllowedPeers(host, signal), problem }
  }
  const shell = await host.shell(signal)
  const readAccess = async (asRoot: boolean) =>
    parseRemoteAccess(
      new ScriptLines(await shell.runOrThrow(`R=\n${remoteAccessScript}`, { signal, asRoot })),
    )
  try {
    const access = await readAccess(true)
    const ports = await findExposedSwarmPorts(host, dataPathPort, signal)
    if (ports === null) return { ports, access, problem: 'The firewall rules could not be read.' }
    const problem = access.acceptsPasswords === null ? 'The SSH configuration could not be read.' : null
    return { ports, access, peers: await readAllowedPeers(host, signal), problem }
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'host.rootNeeded') throw error
    const problem =
      'Without root access, the firewall rules and protected settings cannot be read. Connect as root or as a user with sudo.'
    return { ports: null, access: await readAccess(false), problem }
  }
}

/** Runs the security checks on one cluster's nodes and caches the results. */
export class NodeChecks {
  readonly results = new Map<string, NodeResult & { readonly at: number }>()
  readonly running = new Map<string, Promise<void>>()
  readonly #slots = new Semaphore(MAX_CONCURRENT_NODES)
  readonly #getHost: (nodeId: string, signal: AbortSignal) => Promise<Host>
  readonly #dataPathPort: number
  readonly #signal: AbortSignal

  constructor(
    getHost: (nodeId: string, signal: AbortSignal) => Promise<Host>,
    dataPathPort: number,
    signal: AbortSignal,
  ) {
    this.#getHost = getHost
    this.#dataPathPort = dataPathPort
    this.#signal = signal
  }

  isDue(nodeId: string): boolean {
    const result = this.results.get(nodeId)
    if (result === undefined) return true
    const hasFailed = result.access === null && result.ports === null
    return Date.now() - result.at > (hasFailed ? FAILURE_MAX_AGE_MS : RESULT_MAX_AGE_MS)
  }

  /** Never rejects. If the check fails, the error message is stored as the `problem` of the node's result. */
  check(nodeId: string): Promise<void> {
    const pending =
      this.running.get(nodeId) ??
      this.#read(nodeId)
        .catch((error: unknown) => ({ ports: null, access: null, problem: errorMessage(error) }))
        .then((result) => void this.results.set(nodeId, { ...result, at: Date.now() }))
        .finally(() => this.running.delete(nodeId))
    this.running.set(nodeId, pending)
    return pending
  }

  async #read(nodeId: string): Promise<NodeResult> {
    const release = await this.#slots.acquire(this.#signal)
    const timeout = abortAfter(NODE_TIMEOUT_MS)
    const signal = AbortSignal.any([this.#signal, timeout])
    try {
      const host = await this.#getHost(nodeId, signal)
      return { ...(await readNode(host, this.#dataPathPort, signal)), usesKey: host.usesKey === true }
    } catch (error) {
      throw timeout.aborted ? new AppError('link.lost', 'The node did not respond in time.') : error
    } finally {
      release()
    }
  }
}
