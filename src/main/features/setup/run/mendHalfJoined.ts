// The second manager of a new swarm that was cut off half joined: the first one counts it already, but its own engine gives up
// on the swarm. The two never find a majority again (Engine 20.10), so the first goes on alone, as it was a moment before.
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
 * Where a machine that is not in is the second manager of a swarm that this run made, and the first one counts it as one already
 * or finds no leader within the time for an election, the first begins its cluster anew with all that it holds:
 * POST /swarm/init with ForceNewCluster.
 * @returns what is to be said of it; empty in the usual case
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
    onWait: () => context.say(`${first.name} looks for a leader; waiting for it`),
    intervalMs: lookEveryMs,
    timeoutMs: context.tools.electionMs,
    signal: context.signal,
  })
  if (stale?.every((node) => node.manager === null) === true) return ''
  await goOnAlone(context, first)
  for (const { id } of await entriesOf(context, machine, manager))
    await removeNode(manager, id, context.signal)
  return `; ${first.name} had lost its majority to the first try and began the cluster anew`
}

/** The only one that is in the swarm besides a machine whose join as a manager was begun before; null in any other case. */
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

/** What the managers list of a join that was cut off. */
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
