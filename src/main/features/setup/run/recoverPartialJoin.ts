// Recovers quorum after the second manager of a new swarm was interrupted while joining. The first manager
// may still count the second as a Raft member (seen with Docker 20.10), and then cannot elect a leader
// alone. The only fix is `docker swarm init --force-new-cluster`.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import { startNewCluster, waitForLeadership } from '../../cluster/index.ts'
import { isLeaderless } from '#core/state/leaderElection.ts'
import type { MachineSpec } from '../setupDocument.ts'
import { joinedManagers } from './selectManager.ts'
import { listNodesWithRetry, removeNode } from './nodeOperations.ts'
import type { RunContext } from './stepHandler.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'

const POLL_INTERVAL_MS = 1000

/**
 * Forces a new cluster if the swarm elects no leader in time, or if the partially joined second manager is
 * still a Raft member. No data is lost.
 * @returns text to append to the step's result message, or an empty string if no recovery was needed
 */
export async function recoverPartialJoin(
  context: RunContext,
  machine: MachineSpec,
  manager: Engine,
): Promise<string> {
  const first = findOnlyManager(context, machine)
  if (first === null) return ''
  const staleNodes = await waitUntil({
    read: () =>
      findNodeEntries(context, machine, manager).catch((error: unknown) => {
        if (isLeaderless(error)) return null
        throw error
      }),
    isDone: (entries) => entries !== null,
    onWait: () => context.report(`Waiting for ${first.name} to find the swarm’s leader`),
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: context.tools.electionMs,
    signal: context.signal,
  })
  if (staleNodes?.every((node) => node.manager === null) === true) return ''
  await forceSingleManager(context, first)
  for (const { id } of await findNodeEntries(context, machine, manager))
    await removeNode(manager, id, context.signal)
  return `; ${first.name} lost quorum during the previous attempt and was recovered with --force-new-cluster`
}

/**
 * If `machine` is retrying its join as the second manager of a new swarm, returns the first manager.
 * Otherwise returns null.
 */
function findOnlyManager({ spec, isRetry }: RunContext, machine: MachineSpec): MachineSpec | null {
  if (spec.kind !== 'new' || !isRetry || machine.role !== 'manager') return null
  const [first, ...others] = joinedManagers(spec).filter(({ id }) => id !== machine.id)
  return others.length === 0 ? (first ?? null) : null
}

async function forceSingleManager({ tools, report, signal }: RunContext, first: MachineSpec): Promise<void> {
  const cluster = {
    name: first.name,
    engine: (deadline: AbortSignal) => tools.host(first.id).engine(deadline),
    advertise: first.address,
    autolock: false,
  }
  for await (const { detail } of startNewCluster(cluster, signal)) report(detail)
  for await (const { detail } of waitForLeadership(cluster, signal)) report(detail)
}

/** Finds the node entries that an interrupted join left behind. */
export async function findNodeEntries(
  { spec, signal }: RunContext,
  machine: MachineSpec,
  manager: Engine,
): Promise<SwarmNode[]> {
  const others = new Set(
    Object.entries(spec.nodeIds).flatMap(([machineId, id]) => (machineId === machine.id ? [] : [id])),
  )
  const nodes = await listNodesWithRetry(manager, signal)
  const matchesAddress = ({ address, manager: managerStatus }: SwarmNode): boolean =>
    address === machine.address || managerStatus?.address.startsWith(`${machine.address}:`) === true
  return nodes.filter((node) => matchesAddress(node) && !others.has(node.id))
}
