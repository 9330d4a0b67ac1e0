// Updates the swarm spec and rotates its tokens, unlock key and root CA.
import { DockerApiError, rpcError } from '../dockerApiError.ts'
import { getCertificateAuthority } from '../seed/certificateAuthorities.ts'
import type { Cluster } from './cluster.ts'
import type { SwarmSpec } from './swarmState.ts'

export interface Rotations {
  readonly worker: boolean
  readonly manager: boolean
  readonly unlockKey: boolean
}

/** A CA rotation renews the node certificates one at a time, with these delays. */
const renewal = { initialDelayMs: 800, perNodeMs: 400, maxTotalMs: 8000, finalDelayMs: 900 }
const HOUR_NS = 3600e9

/**
 * POST /swarm/update.
 * @throws DockerApiError 500 "update out of sequence" if `version` is stale
 */
export function updateSwarm(
  cluster: Cluster,
  version: number,
  requestedSpec: SwarmSpec,
  rotations: Rotations,
): void {
  const { swarm } = cluster
  check(requestedSpec)
  if (version !== swarm.version) throw rpcError(500, 'Unknown', 'update out of sequence')
  const wasLocked = swarm.spec.EncryptionConfig?.AutoLockManagers === true
  const before = swarm.spec.CAConfig?.ForceRotate ?? 0
  swarm.spec = withDefaultCaCertificates(requestedSpec, swarm.tls.TrustRoot)
  touch(cluster)
  if (rotations.worker) swarm.rounds.worker += 1
  if (rotations.manager) swarm.rounds.manager += 1
  const isLocked = requestedSpec.EncryptionConfig?.AutoLockManagers === true
  if (rotations.unlockKey || (isLocked && !wasLocked)) swarm.rounds.unlockKey += 1
  if ((requestedSpec.CAConfig?.ForceRotate ?? 0) > before) rotateRoot(cluster)
}

function check({ CAConfig }: SwarmSpec): void {
  const expiry = CAConfig?.NodeCertExpiry
  if (expiry !== undefined && expiry < HOUR_NS)
    throw rpcError(400, 'InvalidArgument', 'minimum certificate expiry time is: 1h0m0s')
  for (const { Protocol } of CAConfig?.ExternalCAs ?? [])
    if (!['cfssl', ''].includes(Protocol)) throw new DockerApiError(400, `invalid protocol: "${Protocol}"`)
}

/** As in Docker, if an external CA has no certificate, the swarm's root certificate is used. */
function withDefaultCaCertificates(spec: SwarmSpec, root: string): SwarmSpec {
  const externals = spec.CAConfig?.ExternalCAs
  if (!externals || externals.length === 0) return spec
  const filled = externals.map((each) => ({ ...each, CACert: each.CACert === '' ? root : each.CACert }))
  return { ...spec, CAConfig: { ...spec.CAConfig, ExternalCAs: filled } }
}

/** The new root CA starts signing immediately, and replaces the old one once every node has a new certificate. */
function rotateRoot(cluster: Cluster): void {
  const { swarm, clock } = cluster
  swarm.rounds.root += 1
  swarm.rotating = true
  const round = swarm.rounds.root
  const next = getCertificateAuthority(round)
  swarm.tls = { ...next, TrustRoot: swarm.tls.TrustRoot }
  const nodes = [...cluster.nodes.values()]
  const gap = Math.min(renewal.perNodeMs, renewal.maxTotalMs / Math.max(1, nodes.length))
  const unlessSuperseded = (change: () => void) => (): void => {
    if (swarm.rounds.root === round) change()
  }
  for (const [index, node] of nodes.entries()) {
    const renew = (): void => {
      node.Description.TLSInfo = { ...next, TrustRoot: swarm.tls.TrustRoot }
      cluster.touch(node)
    }
    clock.after(renewal.initialDelayMs + index * gap, unlessSuperseded(renew))
  }
  const end = (): void => {
    swarm.rotating = false
    swarm.tls = next
    for (const node of cluster.nodes.values()) node.Description.TLSInfo = next
    touch(cluster)
  }
  clock.after(renewal.initialDelayMs + nodes.length * gap + renewal.finalDelayMs, unlessSuperseded(end))
}

function touch(cluster: Cluster): void {
  cluster.swarm.version = cluster.nextIndex()
  cluster.swarm.updatedAt = cluster.clock.stamp()
}
