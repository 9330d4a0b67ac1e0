// If the second manager's join is interrupted, the first manager may count it as a Raft member although it has
// given up. The two then never regain quorum (seen with Docker 20.10), so the first forces a new cluster.
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { beginNewCluster, untilLeading } from '../../cluster/index.ts'
import { isLeaderless } from '../../../core/state/leaderless.ts'
import type { SceneMachine } from '../setupDocument.ts'
import { managersInside } from './managerEngine.ts'
import { nodesPatiently, removeNode } from './nodeObject.ts'
import type { RunContext } from './work.ts'
import { waitUntil } from '../../../core/jobs/waitUntil.ts'

const lookEveryMs = 1000

/**
 * Applies only to the second manager of a new swarm. If the first manager still lists it as a manager, or finds
 * no leader within the election timeout, this calls POST /swarm/init with ForceNewCluster, which keeps all data.
 * @returns a suffix for the step's result, or an empty string if no recovery was needed
 */
export async function mendHalfJoined(
  context: RunContext,
  machine: SceneMachine,
  manager: Engine,
): Promise<string> {
  const first = loneManager(context, machine)
  if (first === null) return ''
  const stale = await waitUntil({
    read: () =>
      entriesOf(context, machine, manager).catch((error: unknown) => {
        if (isLeaderless(error)) return null
        throw error
      }),
    isDone: (entries) => entries !== null,
    onWait: () => context.say(`Waiting for ${first.name} to find a leader`),
    intervalMs: lookEveryMs,
    timeoutMs: context.tools.electionMs,
    signal: context.signal,
  })
  if (stale?.every((node) => node.manager === null) === true) return ''
  await goOnAlone(context, first)
  for (const { id } of await entriesOf(context, machine, manager))
    await removeNode(manager, id, context.signal)
  return `; ${first.name} lost quorum during the previous attempt and was recovered with --force-new-cluster`
}

/** Returns null unless `machine` is retrying a manager join and the swarm has exactly one other manager. */
function loneManager({ scene, begunBefore }: RunContext, machine: SceneMachine): SceneMachine | null {
  if (scene.kind !== 'new' || !begunBefore || machine.role !== 'manager') return null
  const [first, ...others] = managersInside(scene).filter(({ id }) => id !== machine.id)
  return others.length === 0 ? (first ?? null) : null
}

async function goOnAlone({ tools, say, signal }: RunContext, first: SceneMachine): Promise<void> {
  const cluster = {
    name: first.name,
    engine: (limit: AbortSignal) => tools.host(first.id).engine(limit),
    advertise: first.address,
    autolock: false,
  }
  for await (const { detail } of beginNewCluster(cluster, signal)) say(detail)
  for await (const { detail } of untilLeading(cluster, signal)) say(detail)
}

/** Finds the node entries that an interrupted join left behind. */
export async function entriesOf(
  { scene, signal }: RunContext,
  machine: SceneMachine,
  manager: Engine,
): Promise<SwarmNode[]> {
  const others = new Set(Object.entries(scene.nodeIds).flatMap(([of, id]) => (of === machine.id ? [] : [id])))
  const nodes = await nodesPatiently(manager, signal)
  const isThere = ({ address, manager: counted }: SwarmNode): boolean =>
    address === machine.address || counted?.address.startsWith(`${machine.address}:`) === true
  return nodes.filter((node) => isThere(node) && !others.has(node.id))
}
