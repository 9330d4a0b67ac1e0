// Decides which swarm's saved unlock key belongs to a server. A locked manager reports no swarm ID, and a new
// or edited connection has none recorded.
import { X509Certificate } from 'node:crypto'
import { runWithTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import { retryOnce } from '#core/docker/retryOnce.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import type { Host } from '#core/hosts/host.ts'
import { readCertificateFile } from '#core/nodeConnections/nodeCertificate.ts'
import type { KnownNode } from '#core/nodeConnections/nodeConnections.ts'
import type { ClusterTools } from '../clusterTools.ts'

export type KeySwarmTools = Pick<
  ClusterTools,
  'connection' | 'unlockKeys' | 'connectedHost' | 'knownManagers'
>

export interface ConnectedServer {
  readonly engine: Engine
  readonly membership: SwarmMembership
}

/** A locked manager responds immediately. An unlocked manager without a leader takes up to 20 s. */
const CONNECTED_TIMEOUT_MS = 5000
const CERTIFICATE_TIMEOUT_MS = 25_000

export async function readConnected(
  { connectedEngine }: Pick<ClusterTools, 'connectedEngine'>,
  signal: AbortSignal,
): Promise<ConnectedServer> {
  // Retry once, because a connection opened before Docker restarted fails on first use.
  return retryOnce(async () => {
    const engine = await connectedEngine(signal)
    return { engine, membership: await readMembership(engine, signal) }
  }, signal)
}

/** Returns null if the server is off or slow to respond. */
export async function tryReadConnected(
  tools: Pick<ClusterTools, 'connectedEngine'>,
  signal: AbortSignal,
): Promise<ConnectedServer | null> {
  try {
    return await runWithTimeout(signal, CONNECTED_TIMEOUT_MS, (deadline) => readConnected(tools, deadline))
  } catch {
    signal.throwIfAborted()
    return null
  }
}

/** The swarm that `knownManagers` belong to. An edit of the connection does not change them. */
export const getKnownSwarm = ({ connection, unlockKeys }: KeySwarmTools): string | null =>
  unlockKeys.lastSwarm(connection.id) ?? unlockKeys.formerSwarm(connection.id)

/** @param connected null if the server does not respond. The key can then only go to the known managers. */
export async function findKeySwarm(
  connected: ConnectedServer | null,
  tools: KeySwarmTools,
  signal: AbortSignal,
): Promise<string | null> {
  if (connected === null || tools.unlockKeys.lastSwarm(tools.connection.id) !== null)
    return getKnownSwarm(tools)
  const { engine, membership } = connected
  const swarmId = membership.swarmId ?? (await readCertifiedSwarm(engine, tools.connectedHost, signal))
  if (swarmId !== null) return swarmId
  return tools.knownManagers().some((each) => isSameNode(each, membership)) ? getKnownSwarm(tools) : null
}

/** A locked manager reports only its hostname and address. */
export const isSameNode = (known: KnownNode, { nodeId, name, nodeAddress }: SwarmMembership): boolean =>
  nodeId === null ? known.hostname === name && known.address === nodeAddress : known.nodeId === nodeId

/** Reads the swarm ID from the node certificate. Returns null without a shell or root access. */
export async function readCertifiedSwarm(
  engine: Engine,
  host: (signal: AbortSignal) => Promise<Host>,
  signal: AbortSignal,
): Promise<string | null> {
  try {
    const { pem } = await runWithTimeout(signal, CERTIFICATE_TIMEOUT_MS, async (deadline) => {
      const shell = await (await host(deadline)).shell(deadline)
      return readCertificateFile(shell, await readDockerRootDir(engine, deadline), deadline)
    })
    return /^O=(.+)$/m.exec(new X509Certificate(pem).subject)?.[1] ?? null
  } catch {
    signal.throwIfAborted()
    return null
  }
}
