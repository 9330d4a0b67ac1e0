// Watches when each node's certificate expires and whether it is signed by the swarm's current root CA.
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { byName } from '../../../shared/text/byName.ts'
import type { NodeCertificate } from '../../../shared/model/swarm.ts'
import type { Engine } from '../docker/engine.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Host } from '../hosts/host.ts'
import { Slots } from '../jobs/slots.ts'
import { askJson } from '../docker/ask.ts'
import { Pulse } from '../jobs/pulse.ts'
import { list, parseRecord, text } from '../docker/fields.ts'
import { readNodeCertificate } from './nodeCertificate.ts'
import type { NodeLinks } from './nodeLinks.ts'

const tlsInfo = z.object({ TrustRoot: text, CertIssuerPublicKey: text }).nullish()
const nodesRecord = list(
  z.object({
    ID: z.string(),
    Description: z.object({ Hostname: text, TLSInfo: tlsInfo }).nullish(),
    Status: z.object({ State: text }).nullish(),
  }),
)
const swarmRecord = z.object({ TLSInfo: tlsInfo })
const infoRecord = z.object({ DockerRootDir: text })

const usual = {
  /** How often issuers are checked. A root CA rotation takes seconds to minutes. */
  signersMs: 5_000,
  /** The retry delay after a failed read, because the node may have become reachable. */
  failedMs: 60_000,
  /** The refresh interval after a successful read, because nodes renew certificates with the same issuer. */
  readMs: 3_600_000,
}
const together = 12
const usualRootDir = '/var/lib/docker'

interface Signed {
  readonly nodeId: string
  readonly hostname: string
  readonly currentRoot: boolean
  readonly issuer: string
  readonly ready: boolean
}

type Found = Pick<NodeCertificate, 'from' | 'until' | 'error'>

const notYet: Found = { from: null, until: null, error: null }

/**
 * Yields all nodes after each change until `signal` aborts. Polls GET /nodes and GET /swarm, and reads each
 * certificate over the node's connection. A certificate is reread when its issuer changes, every minute after a
 * failure, and otherwise every hour. Unreachable nodes have an `error`; pending nodes have only null values.
 * @throws AppError if the manager cannot list the nodes
 */
export async function* watchCertificates(
  connectionId: string,
  parts: {
    readonly engine: (signal: AbortSignal) => Promise<Engine>
    readonly links: Pick<NodeLinks, 'hostUnlessRefused'>
    readonly again?: Partial<typeof usual>
  },
  signal: AbortSignal,
): AsyncGenerator<NodeCertificate[]> {
  const slots = new Slots(together)
  const again = { ...usual, ...parts.again }
  const asked = new Map<string, { readonly issuer: string; readonly dueAt: number }>()
  /** Nodes that were not ready in the last poll. They are read as soon as they recover. */
  const away = new Set<string>()
  const answers = new Map<string, Found>()
  const changed = new Pulse()
  const ask = async ({ nodeId, issuer }: Signed): Promise<void> => {
    const question = { issuer, dueAt: Infinity }
    asked.set(nodeId, question)
    const found = await readOne(connectionId, nodeId, parts.links, slots, signal)
    // A newer read has started, for example because the issuer changed.
    if (asked.get(nodeId) !== question) return
    const restMs = found.error === null ? again.readMs : again.failedMs
    asked.set(nodeId, { issuer, dueAt: performance.now() + restMs })
    answers.set(nodeId, found)
    changed.beat()
  }
  const isDue = ({ nodeId, issuer, ready }: Signed): boolean => {
    const last = asked.get(nodeId)
    const isBack = ready && away.delete(nodeId)
    if (!ready) away.add(nodeId)
    return last?.issuer !== issuer || isBack || performance.now() >= last.dueAt
  }
  let shown: readonly NodeCertificate[] | null = null
  while (!signal.aborted) {
    const nodes = await readSigned(await parts.engine(signal), signal)
    for (const node of nodes) if (isDue(node)) void ask(node)
    const until = performance.now() + again.signersMs
    do {
      const now = nodes.map(({ nodeId, hostname, currentRoot }) => ({
        nodeId,
        hostname,
        currentRoot,
        ...(answers.get(nodeId) ?? notYet),
      }))
      if (!isDeepStrictEqual(now, shown)) yield (shown = now)
      await changed.wait(Math.max(0, until - performance.now()), signal)
    } while (!signal.aborted && performance.now() < until)
  }
}

async function readOne(
  connectionId: string,
  nodeId: string,
  links: Pick<NodeLinks, 'hostUnlessRefused'>,
  slots: Slots,
  signal: AbortSignal,
): Promise<Found> {
  try {
    const release = await slots.take(signal)
    try {
      const host = await links.hostUnlessRefused(connectionId, nodeId, signal)
      const shell = await host.shell(signal)
      const rootDir = await rootDirOf(host, signal)
      return { ...(await readNodeCertificate(shell, rootDir, signal)), error: null }
    } finally {
      release()
    }
  } catch (error) {
    return { ...notYet, error: toAppError(error, 'Reading the certificate').toData() }
  }
}

/** Falls back to the default directory if Docker is not responding. */
async function rootDirOf(host: Host, signal: AbortSignal): Promise<string> {
  try {
    const answer = await askJson(
      await host.engine(signal),
      { path: '/info', about: 'system information' },
      signal,
    )
    return parseRecord(infoRecord, answer, 'system information').DockerRootDir || usualRootDir
  } catch (error) {
    if (signal.aborted) throw error
    return usualRootDir
  }
}

/** During a rotation, the swarm reports the new issuer first and the new root last. Nodes adopt them in that order. */
async function readSigned(engine: Engine, signal: AbortSignal): Promise<Signed[]> {
  const [rawNodes, rawSwarm] = await Promise.all([
    askJson(engine, { path: '/nodes', about: 'the nodes' }, signal),
    askJson(engine, { path: '/swarm', about: 'the swarm' }, signal),
  ])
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
