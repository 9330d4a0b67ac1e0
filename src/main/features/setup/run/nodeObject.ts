// A node as the managers know it: waiting for it, changing its role, removing what is left of it.
import { AppError } from '../../../../shared/errors.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import { changeNode, managersSettled } from '../../nodes/index.ts'
import { patiently } from '../../../core/state/leaderless.ts'
import { listNodes } from '../../../core/state/read/nodes.ts'
import { waitUntil } from '../../../core/jobs/waitUntil.ts'

const lookEveryMs = 200
const patienceMs = 20_000

/**
 * All nodes; asked again for up to 20 s where the engine gives up on the question because its managers are still finding
 * to each other, as after one of them was started again. GET /nodes.
 */
export const nodesPatiently = (engine: Engine, signal: AbortSignal): Promise<SwarmNode[]> =>
  patiently(() => listNodes(engine, signal), signal, patienceMs)

/**
 * Looks at all nodes until `enough` answers something. `waiting` says, for the error, what is still missing.
 * @param withinMs then it is a `timeout`
 */
export async function untilNodes<T>(
  engine: Engine,
  enough: (nodes: readonly SwarmNode[]) => T | null,
  options: {
    readonly withinMs: number
    readonly waiting: (nodes: readonly SwarmNode[]) => string
    readonly hint: string
  },
  signal: AbortSignal,
): Promise<T> {
  const last = await waitUntil({
    read: () => nodesPatiently(engine, signal).then((nodes) => ({ nodes, found: enough(nodes) })),
    isDone: ({ found }) => found !== null,
    intervalMs: lookEveryMs,
    timeoutMs: options.withinMs,
    signal,
  })
  if (last.found !== null) return last.found
  throw new AppError('timeout', `${options.waiting(last.nodes)} after ${options.withinMs / 1000} s.`, {
    hint: options.hint,
  })
}

/** POST /nodes/{id}/update with another role, and nothing else changed; a demotion waits for managers that have just come. */
export async function setRole(
  engine: Engine,
  nodeId: string,
  role: 'manager' | 'worker',
  signal: AbortSignal,
): Promise<void> {
  if (role === 'worker') await managersSettled(engine, nodeId, signal)
  await changeNode(engine, nodeId, ({ Spec }) => ({ ...Spec, Role: role }), signal)
}

/** Makes a manager a worker, and waits until the others see it so. */
export async function demote(
  engine: Engine,
  { id: nodeId, hostname, manager }: SwarmNode,
  signal: AbortSignal,
): Promise<void> {
  // One that never got into the managers' list has the role of a manager, but nothing to be demoted from: the engine refuses.
  if (manager === null) return
  await setRole(engine, nodeId, 'worker', signal)
  await untilNodes(
    engine,
    (nodes) => (nodes.find(({ id }) => id === nodeId)?.manager ? null : true),
    {
      withinMs: 20_000,
      waiting: () => `${hostname} was still a manager`,
      hint: 'Too few managers may answer to decide that; look at them on the Nodes page.',
    },
    signal,
  )
}

/**
 * Takes a node out of the swarm's list, ready or not; one that is not in it is fine. A manager is demoted before.
 * DELETE /nodes/{id}?force=1.
 */
export async function removeNode(engine: Engine, nodeId: string, signal: AbortSignal): Promise<void> {
  const node = (await nodesPatiently(engine, signal)).find(({ id }) => id === nodeId)
  if (node === undefined) return
  await demote(engine, node, signal)
  try {
    const path = `/nodes/${encodeURIComponent(nodeId)}`
    const about = `node ${node.hostname}`
    await engineRequest(engine, { method: 'DELETE', path, query: { force: 1 }, about }, signal)
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
  }
}
