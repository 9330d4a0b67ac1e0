// Before the leader is demoted, checks that the remaining managers can elect a new one. Each manager is
// queried directly, because the leader cannot detect a manager that has lost its peer list.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import { isLeaderless } from '#core/state/leaderElection.ts'
import { getNode, listNodes } from '#core/state/read/nodes.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import { isAvailableManager, simulateDemotion, acceptQuorumRisk } from './quorum.ts'
import type { RoleAction } from './rolePreview.ts'

const NODE_TIMEOUT_MS = 10_000

/**
 * Throws AppError `swarm.quorumAtRisk` if too few managers would remain to elect a new leader.
 *
 * A manager that loses power just after its promotion forgets the other managers (seen with Engine 20.10). It
 * cannot vote, although the leader still reports it as reachable. Each manager is therefore queried directly.
 * A manager that Swarmdeck cannot connect to is assumed to be healthy.
 */
export async function checkDemotion(
  engine: Engine,
  { role, node, force }: Pick<RoleAction, 'role' | 'node' | 'force'>,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<void> {
  if (role !== 'worker' || force) return
  const [{ id: leavingId }, nodes] = await Promise.all([
    getNode(engine, node, signal),
    listNodes(engine, signal),
  ])
  const leaving = nodes.find(({ id }) => id === leavingId)
  if (leaving?.manager?.leader !== true) return
  const remaining = nodes.filter((each) => each !== leaving && isAvailableManager(each))
  const results = await Promise.all(remaining.map((each) => isIsolated(each, tools, signal)))
  const isolated = remaining.filter((_, index) => results[index])
  const { reachable, needed } = simulateDemotion(nodes, leaving.id).after
  if (isolated.length === 0 || reachable - isolated.length >= needed) return
  const names = formatList(isolated.map(({ hostname }) => hostname))
  throw new AppError(
    'swarm.quorumAtRisk',
    `Demoting ${leaving.hostname} would break the quorum: ${names} ${isolated.length === 1 ? 'has' : 'have'} no record of the other managers.`,
    {
      hint: `First demote ${names}, then promote ${isolated.length === 1 ? 'that node' : 'those nodes'} again.`,
      ...acceptQuorumRisk(),
    },
  )
}

async function isIsolated(
  { id }: SwarmNode,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<boolean> {
  const timeoutSignal = withTimeout(signal, NODE_TIMEOUT_MS)
  try {
    const host = await nodeHost(id, timeoutSignal)
    await listNodes(await host.engine(timeoutSignal), timeoutSignal)
    return false
  } catch (error) {
    signal.throwIfAborted()
    return isLeaderless(error)
  }
}
