// Before the leader is demoted, checks that the remaining managers know each other. The leader cannot tell,
// so each manager is queried directly.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { isLeaderless } from '../../core/state/leaderless.ts'
import { getNode, listNodes } from '../../core/state/read/nodes.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { listed } from '../../core/actions/consequence.ts'
import { answers, demotionOf, forcible } from './quorum.ts'
import type { RoleAction } from './rolePreview.ts'

const patienceMs = 10_000

/**
 * A manager that loses power just after its promotion restarts without knowing any peers (SwarmKit, seen with
 * Engine 20.10). The leader still reports it as reachable, but no new leader could be elected. This calls
 * GET /nodes on each remaining manager; those that Swarmdeck cannot connect to are assumed to be fine.
 * Errors: `swarm.quorumAtRisk`, and the errors of `getNode`.
 */
export async function demotable(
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
  const staying = nodes.filter((each) => each !== leaving && answers(each))
  const asked = await Promise.all(staying.map((each) => isLost(each, tools, signal)))
  const lost = staying.filter((_, index) => asked[index])
  const { answering, needed } = demotionOf(nodes, leaving.id).after
  if (lost.length === 0 || answering - lost.length >= needed) return
  const names = listed(lost.map(({ hostname }) => hostname))
  throw new AppError(
    'swarm.quorumAtRisk',
    `Demoting ${leaving.hostname} would break the quorum: ${names} ${lost.length === 1 ? 'has' : 'have'} no record of the other managers.`,
    { hint: `Demote ${names} and promote it again first.`, details: forcible },
  )
}

async function isLost(
  { id }: SwarmNode,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<boolean> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
  try {
    const host = await nodeHost(id, limit)
    await listNodes(await host.engine(limit), limit)
    return false
  } catch (error) {
    signal.throwIfAborted()
    return isLeaderless(error)
  }
}
