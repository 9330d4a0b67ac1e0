// Managers that have only just come back, or just become one: the lead must not move while they are.
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { managerTime } from '../../core/state/read/managerTime.ts'
import { patiently } from '../../core/state/leaderless.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { waitUntil } from '../../core/jobs/waitUntil.ts'

/**
 * How long a manager may need to read from the leader what was decided before: some hundred entries a second, of ten
 * thousand at most, and who the other managers are is among the last; milliseconds.
 */
const settlingMs = 30_000
/** Something else may go on changing a node; then it is done all the same. */
const mostMs = 45_000
/** Milliseconds. */
const newcomerMs = 5000
const lookEveryMs = 500

/** The nodes that are waited for. @param now the swarm's clock, milliseconds since 1970; NaN where it is not known */
type Unsettled = (nodes: readonly SwarmNode[], now: number) => readonly SwarmNode[]

/**
 * Resolves at once where `leaving` does not lead, else once no other manager was changed within the last
 * thirty seconds, or after 45 s.
 *
 * A manager that came or was started again is called reachable and ready long before it has read who the others are. Where
 * the leader steps down meanwhile, it can answer nobody, and the two that stay never find a majority again (swarmkit, seen
 * with Engine 20.10). GET /nodes, GET /info for the clock.
 */
export const managersSettled = (engine: Engine, leaving: string, signal: AbortSignal): Promise<void> =>
  untilCalm(engine, mostMs, signal, othersOf(leaving))

/**
 * The same for a step, looking with each of its requests: all of it takes longer than one may.
 * @returns true at once or later, and in any case 45 s after the first look that said no
 */
export function settling(leaving: string): (engine: Engine, signal: AbortSignal) => Promise<boolean> {
  let since: number | null = null
  return async (engine, signal) => {
    if ((await unsettledNow(engine, signal, othersOf(leaving))).length === 0) return true
    since ??= Date.now()
    return Date.now() - since > mostMs
  }
}

/** Those that the lead must not move to, should `leaving` have it. */
const othersOf =
  (leaving: string): Unsettled =>
  (nodes, now) => {
    const leads = nodes.some(({ id, manager }) => id === leaving && manager?.leader === true)
    return leads ? nodes.filter((node) => node.id !== leaving && isYoung(node, now, settlingMs)) : []
  }

/**
 * Resolves once no manager was changed within the last five seconds, or after ten.
 *
 * The next one that is promoted right after another left the leader unable to decide anything for a minute and a half ("data
 * store lock held too long", seen with Engine 20.10 on a busy machine). GET /nodes, GET /info for the clock.
 * @param known node ids of managers that are known to be settled · @param onWait told whom it waits for, each time it looked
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

/** One that is on its way to being a manager has the role before it is counted as one. */
const isYoung = ({ role, manager, updatedAt }: SwarmNode, now: number, ageMs: number): boolean =>
  (manager !== null || role === 'manager') && Math.abs(now - Date.parse(updatedAt)) < ageMs
