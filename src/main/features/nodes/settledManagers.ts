// Waits for new or restarted managers to catch up. The leader must not change until they have.
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { managerTime } from '../../core/state/read/managerTime.ts'
import { patiently } from '../../core/state/leaderless.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { waitUntil } from '../../core/jobs/waitUntil.ts'

/**
 * Time that a manager may need to replay the Raft log. It reads a few hundred entries per second, out of at most
 * 10,000, and the list of managers is among the last.
 */
const settlingMs = 30_000
/** Limits the wait if something else keeps updating a node. */
const mostMs = 45_000
const newcomerMs = 5000
const lookEveryMs = 500

/** Selects the nodes to wait for. @param now the swarm's clock in epoch milliseconds, or NaN if unknown */
type Unsettled = (nodes: readonly SwarmNode[], now: number) => readonly SwarmNode[]

/**
 * If the demoted node is the leader, waits until no other manager has changed for 30 s, but at most 45 s.
 *
 * A new or restarted manager is reported as reachable and ready long before it knows its peers. If the leader
 * steps down during that time, the two remaining managers never regain a majority (SwarmKit, seen with
 * Engine 20.10).
 */
export const managersSettled = (engine: Engine, leaving: string, signal: AbortSignal): Promise<void> =>
  untilCalm(engine, mostMs, signal, othersOf(leaving))

/**
 * A polling version of `waitForManagers` for steps, whose request timeout is shorter than the whole wait.
 * @returns a check that passes once the managers have settled, or 45 s after it first failed
 */
export function settling(leaving: string): (engine: Engine, signal: AbortSignal) => Promise<boolean> {
  let since: number | null = null
  return async (engine, signal) => {
    if ((await unsettledNow(engine, signal, othersOf(leaving))).length === 0) return true
    since ??= Date.now()
    return Date.now() - since > mostMs
  }
}

/** If the demoted node is the leader, selects the managers that are not ready to take over. */
const othersOf =
  (leaving: string): Unsettled =>
  (nodes, now) => {
    const leads = nodes.some(({ id, manager }) => id === leaving && manager?.leader === true)
    return leads ? nodes.filter((node) => node.id !== leaving && isYoung(node, now, settlingMs)) : []
  }

/**
 * Waits until no manager has changed for 5 s, but at most 10 s.
 *
 * Two promotions in quick succession have blocked the leader for 90 s ("data store lock held too long", seen
 * with Engine 20.10 on a busy server).
 * @param known ids of managers that are known to have settled
 * @param onWait called after each poll with the managers that have not settled yet
 */
export const newcomersSettled = (
  engine: Engine,
  signal: AbortSignal,
  known: readonly string[] = [],
  onWait?: (newcomers: readonly SwarmNode[]) => void,
): Promise<void> =>
  untilCalm(
    engine,
    2 * newcomerMs,
    signal,
    (nodes, now) => nodes.filter((node) => !known.includes(node.id) && isYoung(node, now, newcomerMs)),
    onWait,
  )

async function untilCalm(
  engine: Engine,
  withinMs: number,
  signal: AbortSignal,
  unsettled: Unsettled,
  onWait?: (nodes: readonly SwarmNode[]) => void,
): Promise<void> {
  await waitUntil({
    read: () => patiently(() => unsettledNow(engine, signal, unsettled), signal),
    isDone: (nodes) => nodes.length === 0,
    onWait: (nodes) => onWait?.(nodes),
    intervalMs: lookEveryMs,
    timeoutMs: withinMs,
    signal,
  })
}

async function unsettledNow(
  engine: Engine,
  signal: AbortSignal,
  unsettled: Unsettled,
): Promise<readonly SwarmNode[]> {
  const [nodes, now] = await Promise.all([listNodes(engine, signal), managerTime(engine, signal)])
  return unsettled(nodes, now)
}

/** A node that is being promoted has the role before it has a manager status. */
const isYoung = ({ role, manager, updatedAt }: SwarmNode, now: number, ageMs: number): boolean =>
  (manager !== null || role === 'manager') && Math.abs(now - Date.parse(updatedAt)) < ageMs
