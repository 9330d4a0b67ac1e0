// The steps that undo a setup by removing the servers that it added.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { watchDrain } from '#core/actions/watchDrain.ts'
import type { Engine } from '#core/docker/engine.ts'
import { changeNode, removeTestServices } from '../../nodes/index.ts'
import { assertSwarmUnused } from './assertSwarmUnused.ts'
import { leave } from './leave.ts'
import { readNodeId } from './skipMachine.ts'
import { selectManager } from './selectManager.ts'
import { demote, listNodesWithRetry, removeNode } from './nodeOperations.ts'
import { machineOf, type RunContext, type StepHandler } from './stepHandler.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'

/**
 * Removes a server from the swarm. If the setup created the swarm, the server only has to leave. If the swarm
 * existed before, the server's node is also drained and removed from the node list.
 */
export const removeMachine: StepHandler = {
  timeoutMs: 200_000,
  cancelable: false,
  run: async (context) => {
    const machine = machineOf(context)
    const { spec, signal } = context
    if (spec.kind === 'new') return leave(context, machine)
    const nodeId = spec.nodeIds[machine.id] ?? (await readNodeId(context, machine))
    const manager = await selectManager(context)
    const node = (await listNodesWithRetry(manager, signal)).find(({ id }) => id === nodeId)
    if (node !== undefined) {
      await drainNode(context, manager, node)
      await demote(manager, node, signal)
    }
    try {
      return await leave(context, machine)
    } finally {
      // Remove the node even if the server is unreachable, so that the swarm does not wait for it.
      if (node !== undefined) {
        await removeNode(manager, node.id, signal)
        await context.tools.forget(node.id)
      }
    }
  },
}

/** A task that will not stop or cannot be rescheduled must not block the undo forever. */
const DRAIN_TIMEOUT_MS = 60_000
const POLL_INTERVAL_MS = 300

/**
 * Drains the node and waits for its tasks to move to other nodes. Does nothing if the node is not ready.
 */
async function drainNode(
  { report, signal }: Pick<RunContext, 'report' | 'signal'>,
  manager: Engine,
  { id, hostname, state }: SwarmNode,
): Promise<void> {
  if (state !== 'ready') return
  await changeNode(manager, id, ({ Spec }) => ({ ...Spec, Availability: 'drain' }), signal)
  const drain = watchDrain(id)
  await waitUntil({
    read: () => drain.poll(manager, new Map(), signal),
    isDone: (progress) => progress.state !== 'running',
    onWait: ({ detail }) => report(`${hostname}: ${detail}`),
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: DRAIN_TIMEOUT_MS,
    signal,
  })
}

/**
 * The first step of an undo. For a swarm that the setup created, it fails if the swarm is in use. For an existing
 * swarm, it only removes services left over from the network test.
 */
export const checkSwarmUsage: StepHandler = {
  timeoutMs: 60_000,
  cancelable: true,
  run: async (context) => {
    const { spec, signal } = context
    if (spec.kind === 'join') {
      await removeTestServices(await selectManager(context), spec.setupId, signal)
      return 'The existing nodes are not affected'
    }
    const getManager = (deadline: AbortSignal) => selectManager({ ...context, spec, signal: deadline })
    return (await assertSwarmUnused(spec, getManager, signal))
      ? 'The swarm is not in use'
      : 'Skipped the check because no manager responded'
  },
}
