// Helpers that wait for, demote and remove swarm nodes through a manager.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import { deleteNode } from '#core/docker/api/nodes.ts'
import { orNull } from '#core/docker/notFound.ts'
import { changeNode, waitForManagers } from '../../nodes/index.ts'
import { retryDuringElection } from '#core/state/leaderElection.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'

const POLL_INTERVAL_MS = 200
const RETRY_TIMEOUT_MS = 20_000

/** Retries because Docker cannot list nodes while the managers are reconnecting, such as after a restart. */
export const listNodesWithRetry = (engine: Engine, signal: AbortSignal): Promise<SwarmNode[]> =>
  retryDuringElection(() => listNodes(engine, signal), signal, RETRY_TIMEOUT_MS)

/**
 * Polls the node list until `select` returns a non-null value. Throws AppError `timeout` if
 * that takes too long.
 */
export async function waitForNodes<T>(
  engine: Engine,
  select: (nodes: readonly SwarmNode[]) => T | null,
  options: {
    readonly timeoutMs: number
    readonly describeTimeout: (nodes: readonly SwarmNode[]) => string
    readonly hint: string
  },
  signal: AbortSignal,
): Promise<T> {
  const lastPoll = await waitUntil({
    read: () => listNodesWithRetry(engine, signal).then((nodes) => ({ nodes, found: select(nodes) })),
    isDone: ({ found }) => found !== null,
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: options.timeoutMs,
    signal,
  })
  if (lastPoll.found !== null) return lastPoll.found
  throw new AppError(
    'timeout',
    `${options.describeTimeout(lastPoll.nodes)} after ${options.timeoutMs / 1000} s.`,
    {
      hint: options.hint,
    },
  )
}

/** Before demoting a node, waits for recently added managers to finish joining. */
export async function setRole(
  engine: Engine,
  nodeId: string,
  role: 'manager' | 'worker',
  signal: AbortSignal,
): Promise<void> {
  if (role === 'worker') await waitForManagers(engine, nodeId, signal)
  await changeNode(engine, nodeId, ({ Spec }) => ({ ...Spec, Role: role }), signal)
}

/** Resolves once the swarm no longer lists the node as a manager. */
export async function demote(
  engine: Engine,
  { id: nodeId, hostname, manager }: SwarmNode,
  signal: AbortSignal,
): Promise<void> {
  // Docker refuses to demote a node that has the manager role but never became a Raft member.
  if (manager === null) return
  await setRole(engine, nodeId, 'worker', signal)
  await waitForNodes(
    engine,
    (nodes) => (nodes.find(({ id }) => id === nodeId)?.manager ? null : true),
    {
      timeoutMs: 20_000,
      describeTimeout: () => `${hostname} was still a manager`,
      hint: 'The swarm may have lost quorum. Check the managers on the Nodes page.',
    },
    signal,
  )
}

/** Force-removes a node, demoting it first if it is a manager. Does nothing if the node does not exist. */
export async function removeNode(engine: Engine, nodeId: string, signal: AbortSignal): Promise<void> {
  const node = (await listNodesWithRetry(engine, signal)).find(({ id }) => id === nodeId)
  if (node === undefined) return
  await demote(engine, node, signal)
  await orNull(deleteNode(engine, nodeId, signal, { force: true, about: `node ${node.hostname}` }))
}
