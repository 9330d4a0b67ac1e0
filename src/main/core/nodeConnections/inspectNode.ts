// Verifies that a host is the expected node and checks which privileges the user has on it.
import { AppError } from '#shared/errors.ts'
import { z } from 'zod'
import type { Engine } from '../docker/engine.ts'
import { redactSwarmSecrets } from '../docker/redactSecrets.ts'
import { toAppError } from '../docker/toAppError.ts'
import type { Host } from '../hosts/host.ts'
import { parseRecord, text } from '../docker/fieldSchemas.ts'
import { readInfo } from '../docker/api/system.ts'

export interface NodeFacts {
  readonly latencyMs: number | null
  readonly engineVersion: string
  readonly root?: 'root' | 'sudo' | 'none'
}

/** `shellOnly` means that shell commands work but Docker is not responding. `error` gives the reason. */
export type NodeInspection =
  | { readonly kind: 'node'; readonly facts: NodeFacts }
  | { readonly kind: 'shellOnly'; readonly error: AppError }

export interface InspectOptions {
  readonly managerName?: string | undefined
  readonly isOneShot?: boolean | undefined
}

const infoSchema = z.object({
  Name: text,
  Swarm: z.object({ NodeID: text, LocalNodeState: text, Error: text }).nullish(),
})

/**
 * Checks the node's identity, latency and root access.
 * @param verified true if the same connection method has reached this node before. In that case, the host is
 * accepted even if Docker is stopped or locked and cannot report the node ID.
 * @param onStep reports progress text
 * @param options see `confirmNode` for `managerName`. If `isOneShot`, only the identity is checked.
 * @throws AppError `nodeLink.otherMachine` if the host is a different node. Connection errors are passed on.
 */
export async function inspectNode(
  host: Host,
  nodeId: string,
  verified: boolean,
  signal: AbortSignal,
  onStep: (step: string) => void,
  { managerName, isOneShot }: InspectOptions = {},
): Promise<NodeInspection> {
  onStep(`Connecting to ${host.address}`)
  let engine: Engine
  try {
    engine = await confirmNode(host, nodeId, verified, signal, managerName)
  } catch (error) {
    if (signal.aborted) throw error
    const appError = toAppError(error, `Connecting to ${host.address}`)
    if (!verified || !appError.code.startsWith('docker.')) throw appError
    const shell = await host.shell(signal)
    await shell.run(':', { signal })
    return { kind: 'shellOnly', error: appError }
  }
  const { engineVersion } = engine
  // Only the window shows the other facts, which take five round trips.
  if (isOneShot) return { kind: 'node', facts: { latencyMs: null, engineVersion } }
  onStep('Checking permissions')
  const latencyMs = await measureLatency(engine)
  return { kind: 'node', facts: { latencyMs, engineVersion, root: await checkRootAccess(host, signal) } }
}

/**
 * Returns the host's engine after verifying its node ID.
 * @param managerName the node's hostname, if it is a manager. A locked manager has no other identity to check.
 * @throws AppError `nodeLink.otherMachine` if the host is a different node. Connection errors are passed on.
 */
export async function confirmNode(
  host: Host,
  nodeId: string,
  verified: boolean,
  signal: AbortSignal,
  managerName?: string,
): Promise<Engine> {
  const engine = await host.engine(signal)
  const response = await readInfo(engine, signal)
  const { Name: name, Swarm: swarm } = parseRecord(infoSchema, response, 'system information')
  const reportedNodeId = swarm?.NodeID ?? ''
  // A node does not report its ID while it is locked, pending or in an error state.
  const isIdUnavailable =
    reportedNodeId === '' && ['locked', 'error', 'pending'].includes(swarm?.LocalNodeState ?? '')
  if (reportedNodeId === nodeId || (verified && isIdUnavailable)) return engine
  if (swarm?.LocalNodeState === 'locked' && name === managerName) return engine
  const serverName = name === '' ? 'a server' : name
  throw new AppError(
    'nodeLink.otherMachine',
    reportedNodeId === ''
      ? `${host.address} connects to ${serverName}, which is not in this swarm.`
      : `${host.address} connects to ${serverName}, which is a different node.`,
    {
      details: {
        name,
        nodeId: reportedNodeId,
        state: swarm?.LocalNodeState ?? '',
        error: redactSwarmSecrets(swarm?.Error ?? ''),
      },
    },
  )
}

/** Measures the second ping, because the first one may have to open a socket. */
async function measureLatency(engine: Engine): Promise<number | null> {
  try {
    await engine.docker.ping()
    const start = performance.now()
    await engine.docker.ping()
    return Math.round((performance.now() - start) * 10) / 10
  } catch {
    return null
  }
}

async function checkRootAccess(host: Host, signal: AbortSignal): Promise<Required<NodeFacts>['root']> {
  try {
    const shell = await host.shell(signal)
    if ((await shell.run('[ "$(id -u)" -eq 0 ]', { signal })).code === 0) return 'root'
    await shell.runOrThrow(':', { signal, asRoot: true })
    return 'sudo'
  } catch (error) {
    const isHostError = error instanceof AppError && error.code.startsWith('host.')
    if (isHostError) return 'none'
    throw error
  }
}
