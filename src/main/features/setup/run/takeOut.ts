// Taking machines out of the swarm again that a run took in.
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

/** One of a new swarm only leaves: the swarm goes as a whole. Else its tasks move on first, and the others forget it. */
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
      // Also of a machine that does not answer any more: the swarm shall not wait for it.
      if (node !== undefined) {
        await removeNode(manager, node.id, signal)
        await context.tools.forget(node.id)
      }
    }
  },
}

/** Undoing is not kept for ever by a task that does not stop, or has no other place. */
const emptyMs = 60_000
const lookEveryMs = 300

/** A node that joined takes tasks at once: they move on first. POST /nodes/{id}/update, then GET /tasks until none runs there, for a minute at most. One that is down has nothing to move. */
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
 * Before machines are taken out: what the test of the network left goes, and a new swarm that somebody uses by now is not undone.
 * GET /services and GET /nodes on a manager. Errors: `engine.conflict`.
 */
export const lookForLoss: Work = {
  limitMs: 60_000,
  breakable: true,
  take: async (context) => {
    const { scene, signal } = context
    if (scene.kind === 'join') {
      await removeTests(await managerEngine(context), scene.setupId, signal)
      return 'Its other nodes stay as they are'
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
        // Earlier releases also made a first service on request.
        .filter(({ Labels }) => ![Labels[verifyLabel], Labels[setupLabel]].includes(scene.setupId))
        .map(({ Name }) => Name)
      const mine = new Set(Object.values(scene.nodeIds))
      const hosts = new Set(scene.machines.map(({ name }) => name))
      strangers = nodes
        .filter(({ id, hostname }) => !mine.has(id) && !hosts.has(hostname))
        .map(({ hostname }) => hostname)
    } catch (error) {
      // A swarm that never got this far, or whose managers are gone, has nothing to lose that could be seen.
      if (signal.aborted) throw error
      return 'No manager tells what runs there'
    }
    if (names.length > 0) throw loss(`It runs ${listed(names, 'service')} that this set-up did not make`)
    if (strangers.length > 0) throw loss(`It has ${listed(strangers, 'node')} that this set-up did not join`)
    return 'Nothing runs there'
  },
}

const listed = (names: readonly string[], what: string): string =>
  `${names.length === 1 ? `a ${what}` : `${names.length} ${what}s`} (${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''})`

const loss = (why: string): AppError =>
  new AppError('engine.conflict', `The swarm was not undone. ${why}.`, {
    hint: 'Remove what is there first, or let the nodes leave on the Nodes page one by one.',
  })
