// How long each node's certificate lasts, read on all nodes at once, and which are signed by the swarm's present root.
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

/** How long until something is looked at again, milliseconds. */
const usual = {
  /** Who signed the nodes: a rotation of the root takes seconds to minutes. */
  signersMs: 5_000,
  /** A certificate that could not be read: its node may be back, or have a link now. */
  failedMs: 60_000,
  /** One that was read: nodes renew their own, and the signer stays the same. */
  readMs: 3_600_000,
}
const together = 12
const usualRootDir = '/var/lib/docker'

/** A node, and who signed its certificate. */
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
 * All nodes, again with each answer. GET /nodes and GET /swarm, and each node's certificate over its link: read again once the
 * node is signed anew, each minute where it could not be read, else each hour. A node that cannot be reached has its `error`,
 * one that has not answered yet has nothing.
 * Ends when `signal` aborts.
 * @throws AppError what keeps the manager from naming the nodes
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
  /** Not ready when the swarm was last asked: what comes back is asked at once. */
  const away = new Set<string>()
  const answers = new Map<string, Found>()
  const changed = new Pulse()
  const ask = async ({ nodeId, issuer }: Signed): Promise<void> => {
    const question = { issuer, dueAt: Infinity }
    asked.set(nodeId, question)
    const found = await readOne(connectionId, nodeId, parts.links, slots, signal)
    // One that was signed anew meanwhile is asked again already.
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

/** An engine that is down keeps its files where they usually are. */
async function rootDirOf(host: Host, signal: AbortSignal): Promise<string> {
  try {
    const answer = await askJson(
      await host.engine(signal),
      { path: '/info', about: 'the engine itself' },
      signal,
    )
    return parseRecord(infoRecord, answer, 'itself').DockerRootDir || usualRootDir
  } catch (error) {
    if (signal.aborted) throw error
    return usualRootDir
  }
}

/** During a rotation the swarm names the new issuer at once and the new root at its end; a node follows each in turn. */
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
