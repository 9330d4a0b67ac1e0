// Before the leader steps down: whether the managers that stay know of each other. The leader cannot tell, so each is asked.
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
 * A manager that lost its power just after it was promoted comes back without knowing any other (swarmkit, seen with Engine
 * 20.10). The leader calls it reachable; without this leader nobody would ever lead again. GET /nodes on each that stays, over
 * its own link; one without a link is believed. Errors: `swarm.quorumAtRisk`, those of getNode.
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
    `Demoting ${leaving.hostname} would break the quorum: ${names} ${lost.length === 1 ? 'knows' : 'know'} no other manager.`,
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
