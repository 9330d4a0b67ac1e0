// Watches when each node's certificate expires and whether it is signed by the swarm's current root CA.
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { byName } from '#shared/text/naturalSort.ts'
import type { NodeCertificate } from '#shared/model/swarm/swarm.ts'
import type { Engine } from '../docker/engine.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Host } from '../hosts/host.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import { WakeableTimer } from '../jobs/wakeableTimer.ts'
import { list, parseRecord, text } from '../docker/fieldSchemas.ts'
import { listRawNodes } from '../docker/api/nodes.ts'
import { inspectSwarm } from '../docker/api/system.ts'
import { readDockerRootDir } from '../docker/readDockerRootDir.ts'
import { readNodeCertificate } from './nodeCertificate.ts'
import type { NodeConnections } from './nodeConnections.ts'

const tlsInfo = z.object({ TrustRoot: text, CertIssuerPublicKey: text }).nullish()
const nodesRecord = list(
  z.object({
    ID: z.string(),
    Description: z.object({ Hostname: text, TLSInfo: tlsInfo }).nullish(),
    Status: z.object({ State: text }).nullish(),
  }),
)
const swarmRecord = z.object({ TLSInfo: tlsInfo })

const defaultIntervals = {
  /**
   * How often certificate issuers are checked. The interval is short because a root CA rotation can finish in
   * seconds.
   */
  signersMs: 5_000,
  /** The delay before retrying a node whose certificate could not be read. */
  failedMs: 60_000,
  /** How often each certificate is reread. This detects routine renewals, which do not change the issuer. */
  readMs: 3_600_000,
}
const MAX_CONCURRENT_READS = 12
const DEFAULT_ROOT_DIR = '/var/lib/docker'

interface NodeIssuer {
  readonly nodeId: string
  readonly hostname: string
  readonly currentRoot: boolean
  readonly issuer: string
  readonly ready: boolean
}

type ReadResult = Pick<NodeCertificate, 'from' | 'until' | 'error'>

const pendingResult: ReadResult = { from: null, until: null, error: null }

/**
 * Yields the certificate status of all nodes whenever it changes, until `signal` aborts. Polls GET /nodes and
 * GET /swarm for the issuers, and reads each certificate directly from its node.
 * A certificate is reread every hour, and whenever its issuer changes. A failed read is retried every minute.
 * Unreachable nodes have an `error`. Until a node's first read finishes, its dates and `error` are null.
 * @throws AppError if the manager cannot list the nodes
 */
export async function* watchCertificates(
  connectionId: string,
  deps: {
    readonly engine: (signal: AbortSignal) => Promise<Engine>
    readonly links: Pick<NodeConnections, 'host'>
    readonly intervals?: Partial<typeof defaultIntervals>
  },
  signal: AbortSignal,
): AsyncGenerator<NodeCertificate[]> {
  const slots = new Semaphore(MAX_CONCURRENT_READS)
  const intervals = { ...defaultIntervals, ...deps.intervals }
  const reads = new Map<string, { readonly issuer: string; readonly dueAt: number }>()
  /** The nodes that were not ready in the last poll. Their certificates are read as soon as the nodes recover. */
  const notReady = new Set<string>()
  const results = new Map<string, ReadResult>()
  const changed = new WakeableTimer()
  const refresh = async ({ nodeId, issuer }: NodeIssuer): Promise<void> => {
    const read = { issuer, dueAt: Infinity }
    reads.set(nodeId, read)
    const found = await readCertificate(connectionId, nodeId, deps.links, slots, signal)
    // Discard this result if a newer read has started, for example because the issuer changed.
    if (reads.get(nodeId) !== read) return
    const delayMs = found.error === null ? intervals.readMs : intervals.failedMs
    reads.set(nodeId, { issuer, dueAt: performance.now() + delayMs })
    results.set(nodeId, found)
    changed.wake()
  }
  const isDue = ({ nodeId, issuer, ready }: NodeIssuer): boolean => {
    const last = reads.get(nodeId)
    const hasRecovered = ready && notReady.delete(nodeId)
    if (!ready) notReady.add(nodeId)
    return last?.issuer !== issuer || hasRecovered || performance.now() >= last.dueAt
  }
  let lastYielded: readonly NodeCertificate[] | null = null
  while (!signal.aborted) {
    const nodes = await readIssuers(await deps.engine(signal), signal)
    for (const node of nodes) if (isDue(node)) void refresh(node)
    const until = performance.now() + intervals.signersMs
    do {
      const current = nodes.map(({ nodeId, hostname, currentRoot }) => ({
        nodeId,
        hostname,
        currentRoot,
        ...(results.get(nodeId) ?? pendingResult),
      }))
      if (!isDeepStrictEqual(current, lastYielded)) yield (lastYielded = current)
      await changed.wait(Math.max(0, until - performance.now()), signal)
    } while (!signal.aborted && performance.now() < until)
  }
}

async function readCertificate(
  connectionId: string,
  nodeId: string,
  links: Pick<NodeConnections, 'host'>,
  slots: Semaphore,
  signal: AbortSignal,
): Promise<ReadResult> {
  try {
    const release = await slots.acquire(signal)
    try {
      const host = await links.host(connectionId, nodeId, signal)
      const shell = await host.shell(signal)
      const rootDir = await readRootDirOrDefault(host, signal)
      return { ...(await readNodeCertificate(shell, rootDir, signal)), error: null }
    } finally {
      release()
    }
  } catch (error) {
    return { ...pendingResult, error: toAppError(error, 'Reading the certificate').toData() }
  }
}

/** Returns Docker's data directory on the host, or the default directory if Docker is not responding. */
async function readRootDirOrDefault(host: Host, signal: AbortSignal): Promise<string> {
  try {
    return await readDockerRootDir(await host.engine(signal), signal)
  } catch (error) {
    if (signal.aborted) throw error
    return DEFAULT_ROOT_DIR
  }
}

/**
 * Checks whether each node has the same certificate issuer and trusted root as the swarm. Both must be
 * checked, because a CA rotation changes the issuer first and the trusted root later.
 */
async function readIssuers(engine: Engine, signal: AbortSignal): Promise<NodeIssuer[]> {
  const [rawNodes, rawSwarm] = await Promise.all([listRawNodes(engine, signal), inspectSwarm(engine, signal)])
  const swarm = parseRecord(swarmRecord, rawSwarm, 'the swarm').TLSInfo
  return parseRecord(nodesRecord, rawNodes, 'the nodes')
    .map(({ ID: nodeId, Description: description, Status: status }) => {
      const tls = description?.TLSInfo
      return {
        nodeId,
        hostname: description?.Hostname ?? '',
        currentRoot:
          (tls?.TrustRoot ?? '') === (swarm?.TrustRoot ?? '') &&
          (tls?.CertIssuerPublicKey ?? '') === (swarm?.CertIssuerPublicKey ?? ''),
        ready: status?.State === 'ready',
        issuer: `${tls?.CertIssuerPublicKey ?? ''} ${tls?.TrustRoot ?? ''}`,
      }
    })
    .sort((one, other) => byName(one.hostname, other.hostname))
}
