// The undo steps, which remove the servers that a run added.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import { labelMap, listOf, parseRecord, text } from '../../../core/docker/fields.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import { followDrain } from '../../../core/actions/followDrain.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { listNodes } from '../../../core/state/read/nodes.ts'
import { changeNode, removeTests, verifyLabel } from '../../nodes/index.ts'
import { setupLabel } from '../plan.ts'
import { leave } from './leave.ts'
import { nodeIdThere } from './leaveOut.ts'
import { managerEngine } from './managerEngine.ts'
import { demote, nodesPatiently, removeNode } from './nodeObject.ts'
import { machineOf, type RunContext, type Work } from './work.ts'
import { waitUntil } from '../../../core/jobs/waitUntil.ts'

/** A new swarm is dissolved, so its servers just leave. In an existing swarm, nodes are also drained and removed. */
export const takeOut: Work = {
  limitMs: 200_000,
  breakable: false,
  take: async (context) => {
    const machine = machineOf(context)
    const { scene, signal } = context
    if (scene.kind === 'new') return leave(context, machine)
    const nodeId = scene.nodeIds[machine.id] ?? (await nodeIdThere(context, machine))
    const manager = await managerEngine(context)
    const node = (await nodesPatiently(manager, signal)).find(({ id }) => id === nodeId)
    if (node !== undefined) {
      await emptyNode(context, manager, node)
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
const emptyMs = 60_000
const lookEveryMs = 300

/** A node receives tasks as soon as it joins, so they must be moved first. A node that is down has none to move. */
async function emptyNode(
  { say, signal }: Pick<RunContext, 'say' | 'signal'>,
  manager: Engine,
  { id, hostname, state }: SwarmNode,
): Promise<void> {
  if (state !== 'ready') return
  await changeNode(manager, id, ({ Spec }) => ({ ...Spec, Availability: 'drain' }), signal)
  const drain = followDrain(id)
  await waitUntil({
    read: () => drain.look(manager, new Map(), signal),
    isDone: (progress) => progress.state !== 'running',
    onWait: ({ detail }) => say(`${hostname}: ${detail}`),
    intervalMs: lookEveryMs,
    timeoutMs: emptyMs,
    signal,
  })
}

const service = z.object({ Spec: z.object({ Name: text, Labels: labelMap }) })
const patienceMs = 10_000

/**
 * Runs before any server is removed. In an existing swarm, it cleans up after the network test. For a new swarm,
 * it throws `engine.conflict` if the swarm is now in use.
 */
export const lookForLoss: Work = {
  limitMs: 60_000,
  breakable: true,
  take: async (context) => {
    const { scene, signal } = context
    if (scene.kind === 'join') {
      await removeTests(await managerEngine(context), scene.setupId, signal)
      return 'The existing nodes are not affected'
    }
    const limit = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
    let names: string[]
    let strangers: string[]
    try {
      const engine = await managerEngine({ ...context, scene, signal: limit })
      const [raw, nodes] = await Promise.all([
        engineRequest(engine, { method: 'GET', path: '/services', about: 'the services' }, limit),
        listNodes(engine, limit),
      ])
      names = listOf(raw, 'the services')
        .map((each) => parseRecord(service, each, 'a service').Spec)
        // Earlier releases could also create a sample service.
        .filter(({ Labels }) => ![Labels[verifyLabel], Labels[setupLabel]].includes(scene.setupId))
        .map(({ Name }) => Name)
      const mine = new Set(Object.values(scene.nodeIds))
      const hosts = new Set(scene.machines.map(({ name }) => name))
      strangers = nodes
        .filter(({ id, hostname }) => !mine.has(id) && !hosts.has(hostname))
        .map(({ hostname }) => hostname)
    } catch (error) {
      // If the swarm was never created or its managers are down, there is nothing to check.
      if (signal.aborted) throw error
      return 'Could not check, because no manager responded'
    }
    if (names.length > 0) throw loss(`It runs ${listed(names, 'service')} that this setup did not create`)
    if (strangers.length > 0) throw loss(`It has ${listed(strangers, 'node')} that this setup did not add`)
    return 'The swarm is not in use'
  },
}

const listed = (names: readonly string[], what: string): string =>
  `${names.length === 1 ? `a ${what}` : `${names.length} ${what}s`} (${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''})`

const loss = (why: string): AppError =>
  new AppError('engine.conflict', `The setup was not undone because the swarm is in use. ${why}.`, {
    hint: 'Remove those services or nodes first, or remove the nodes one by one on the Nodes page.',
  })
