// Waits for new or restarted managers to catch up with the Raft log. Demoting the leader any earlier can
// leave the swarm without a quorum.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readManagerTime } from '#core/state/read/readManagerClock.ts'
import { retryDuringElection } from '#core/state/leaderElection.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'

/**
 * How long a manager may need to replay the Raft log. The log has up to 10,000 entries, and a manager
 * replays a few hundred per second. It learns about the other managers only near the end of the log.
 */
const CATCH_UP_MS = 30_000
/** Every update to a manager's node object restarts the wait, so the total wait needs a limit. */
const MAX_WAIT_MS = 45_000
const NEW_MANAGER_AGE_MS = 5000
const POLL_INTERVAL_MS = 500

/**
 * Selects the nodes to wait for.
 * @param now the swarm's clock in epoch milliseconds, or NaN if unknown
 */
type PendingManagerFilter = (nodes: readonly SwarmNode[], now: number) => readonly SwarmNode[]

/**
 * Call this before demoting the leader. Docker reports a new or restarted manager as ready long before that
 * manager knows its peers. If the leader of three managers steps down during that time, the other two never
 * regain a majority (seen with Engine 20.10).
 * Waits until the other managers' node objects have been unchanged for 30 s, for at most 45 s.
 */
export const waitForManagers = (engine: Engine, demotedId: string, signal: AbortSignal): Promise<void> =>
  waitUntilCaughtUp(engine, MAX_WAIT_MS, signal, selectLaggingSuccessors(demotedId))

/**
 * A polling version of `waitForManagers`. Operation steps use it because a blocking wait would exceed their
 * request timeout.
 * @returns a function that resolves to true once the managers have caught up, or after 45 s of waiting
 */
export function createCatchUpCheck(
  demotedId: string,
): (engine: Engine, signal: AbortSignal) => Promise<boolean> {
  let since: number | null = null
  return async (engine, signal) => {
    if ((await readPendingManagers(engine, signal, selectLaggingSuccessors(demotedId))).length === 0)
      return true
    since ??= Date.now()
    return Date.now() - since > MAX_WAIT_MS
  }
}

/**
 * Selects the managers that are not ready to take over as leader. Selects none if the demoted node is not the
 * leader.
 */
const selectLaggingSuccessors =
  (demotedId: string): PendingManagerFilter =>
  (nodes, now) => {
    const isLeader = nodes.some(({ id, manager }) => id === demotedId && manager?.leader === true)
    return isLeader
      ? nodes.filter((node) => node.id !== demotedId && isRecentlyUpdatedManager(node, now, CATCH_UP_MS))
      : []
  }

/**
 * Spaces out promotions, because two in quick succession can block the leader for 90 s ("data store lock held
 * too long", seen with Engine 20.10 on a busy server). Waits until the managers' node objects have been
 * unchanged for 5 s, for at most 10 s.
 * @param caughtUpIds IDs of managers to skip because they are known to be up to date
 * @param onWait called after each poll with the managers that are still catching up
 */
export const waitForNewManagers = (
  engine: Engine,
  signal: AbortSignal,
  caughtUpIds: readonly string[] = [],
  onWait?: (newcomers: readonly SwarmNode[]) => void,
): Promise<void> =>
  waitUntilCaughtUp(
    engine,
    2 * NEW_MANAGER_AGE_MS,
    signal,
    (nodes, now) =>
      nodes.filter(
        (node) => !caughtUpIds.includes(node.id) && isRecentlyUpdatedManager(node, now, NEW_MANAGER_AGE_MS),
      ),
    onWait,
  )

async function waitUntilCaughtUp(
  engine: Engine,
  timeoutMs: number,
  signal: AbortSignal,
  selectPending: PendingManagerFilter,
  onWait?: (nodes: readonly SwarmNode[]) => void,
): Promise<void> {
  await waitUntil({
    read: () => retryDuringElection(() => readPendingManagers(engine, signal, selectPending), signal),
    isDone: (nodes) => nodes.length === 0,
    onWait: (nodes) => onWait?.(nodes),
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs,
    signal,
  })
}

async function readPendingManagers(
  engine: Engine,
  signal: AbortSignal,
  selectPending: PendingManagerFilter,
): Promise<readonly SwarmNode[]> {
  const [nodes, now] = await Promise.all([listNodes(engine, signal), readManagerTime(engine, signal)])
  return selectPending(nodes, now)
}

/** Also matches a node that is still being promoted, which has the manager role but no manager status yet. */
const isRecentlyUpdatedManager = (
  { role, manager, updatedAt }: SwarmNode,
  now: number,
  ageMs: number,
): boolean => (manager !== null || role === 'manager') && Math.abs(now - Date.parse(updatedAt)) < ageMs
