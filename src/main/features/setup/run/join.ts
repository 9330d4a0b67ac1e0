// Joins a server as a manager or worker and waits until it is ready.
import { AppError } from '../../../../shared/errors.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { joinSwarm, leaveSwarm, readStanding, type Standing } from '../../../core/docker/membership.ts'
import { changeNode } from '../../nodes/index.ts'
import type { SceneMachine, RunScene } from '../setupDocument.ts'
import { findWayIn, type WayIn } from './wayIn.ts'
import { managerEngine } from './managerEngine.ts'
import { removeNode, nodesPatiently, setRole, untilNodes } from './nodeObject.ts'
import { isOurs, isOursToClear, otherSwarm, refuseLocked } from './sameSwarm.ts'
import { type RunContext, engineOf, machineOf, type Work } from './work.ts'
import { waitUntil } from '../../../core/jobs/waitUntil.ts'

/** Matches the Docker CLI. The daemon responds after 20 s and keeps trying in the background. */
const joinMs = 60_000
const readyMs = 30_000
/** A restarted daemon rejoins its swarm automatically once enough managers respond. */
const comeUpMs = 20_000
/** Managers can take this long to reconnect after a network partition. */
const leaderlessMs = 150_000
const lookEveryMs = 300

/** Joins with a freshly read token, then polls until the node is ready and all managers are reachable. */
export const join: Work = {
  limitMs: joinMs + readyMs + comeUpMs + leaderlessMs,
  breakable: false,
  sendsIn: true,
  already: async (context) => {
    const machine = machineOf(context)
    const standing = await readStanding(await engineOf(context, machine), context.signal)
    if (standing.state !== 'active' || standing.nodeId === null || !isOurs(standing, context.scene))
      return null
    remember(context, machine, standing.nodeId)
    const nodes = await nodesPatiently(await managerEngine(context), context.signal)
    const node = nodes.find(({ id }) => id === standing.nodeId)
    if (node?.role !== machine.role || isEmptied(context, node) || !countsOn(context.scene, nodes, node))
      return null
    await context.tools.remember(machine, node.id)
    return `${machine.name} is already in the swarm`
  },
  take: async (context) => {
    const machine = machineOf(context)
    const engine = await engineOf(context, machine)
    const manager = await managerEngine(context, machine.id)
    const before = await comeUp(context, machine, engine)
    const isIn = before.state === 'active' && before.nodeId !== null
    if (isIn && !isOurs(before, context.scene)) throw otherSwarm(machine.name, before)
    // The server may have a node ID that the swarm no longer lists, for example if it was down during an undo.
    const listed = isIn ? await nodesPatiently(manager, context.signal) : []
    let nodeId = listed.find(({ id }) => id === before.nodeId)?.id ?? null
    let remark = ''
    if (nodeId === null) {
      refuseLocked(machine.name, before)
      // Do this before cleaning up, because a manager that is already a Raft member must not leave without quorum.
      const wayIn = await findWayIn(context, machine, manager)
      const stale = await clear(context, machine, engine)
      nodeId = await enter(context, machine, engine, wayIn)
      remark = wayIn.remark
      if (stale !== null && stale !== nodeId) await removeNode(manager, stale, context.signal)
    }
    remember(context, machine, nodeId)
    await settle(context, machine, manager, nodeId)
    await context.tools.remember(machine, nodeId)
    return `${machine.name} joined as a ${machine.role}${remark}`
  },
}

/** Cleans up an interrupted join. Returns the stale node ID, which the caller removes from the swarm. */
async function clear(context: RunContext, machine: SceneMachine, engine: Engine): Promise<string | null> {
  const standing = await readStanding(engine, context.signal)
  if (standing.state === 'inactive') return null
  if (!context.begunBefore || !isOursToClear(standing, context.scene))
    throw otherSwarm(machine.name, standing)
  context.say('Cleaning up after the previous attempt')
  await leaveSwarm(engine, { force: true }, context.signal)
  return standing.nodeId
}

async function enter(
  context: RunContext,
  machine: SceneMachine,
  engine: Engine,
  { token, remoteAddrs }: WayIn,
): Promise<string> {
  context.say(`Joining at ${remoteAddrs.join(', ')}`)
  const { doors } = context.scene
  if (!remoteAddrs.every((each) => doors.includes(each)))
    context.learn({ doors: [...new Set([...doors, ...remoteAddrs])] })
  try {
    return await joinSwarm(
      engine,
      { remoteAddrs, joinToken: token, advertiseAddr: machine.address, limitMs: joinMs },
      context.signal,
    )
  } catch (error) {
    // A previous process may have sent the same request just before it was killed.
    const isTwice = context.begunBefore && error instanceof AppError && error.code === 'swarm.already'
    const standing = isTwice ? await comeUp(context, machine, engine) : null
    if (standing?.state !== 'active' || standing.nodeId === null || !isOurs(standing, context.scene))
      throw error
    return standing.nodeId
  }
}

/** A manager whose join was interrupted may already be a Raft member, so give it time to recover. */
async function comeUp(context: RunContext, machine: SceneMachine, engine: Engine): Promise<Standing> {
  return waitUntil({
    read: () => readStanding(engine, context.signal),
    isDone: ({ state, nodeId }) => {
      const stuck = state === 'pending' || state === 'error'
      const mayCount = context.begunBefore && machine.role === 'manager' && nodeId !== null
      return !stuck || !mayCount
    },
    onWait: () => context.say('Waiting for the server to rejoin'),
    intervalMs: lookEveryMs,
    timeoutMs: comeUpMs,
    signal: context.signal,
  })
}

async function settle(
  context: RunContext,
  machine: SceneMachine,
  manager: Engine,
  nodeId: string,
): Promise<void> {
  const node = (await nodesPatiently(manager, context.signal)).find(({ id }) => id === nodeId)
  if (node !== undefined && node.role !== machine.role) {
    context.say(`Changing the role to ${machine.role}`)
    await setRole(manager, nodeId, machine.role, context.signal)
  }
  if (node !== undefined && isEmptied(context, node)) {
    context.say('Setting availability to active')
    await changeNode(manager, nodeId, ({ Spec }) => ({ ...Spec, Availability: 'active' }), context.signal)
  }
  context.say(
    machine.role === 'manager'
      ? 'Waiting for all managers to be reachable'
      : 'Waiting for the node to be ready',
  )
  await untilNodes(
    manager,
    (nodes) => {
      const found = nodes.find(({ id }) => id === nodeId)
      return found !== undefined && found.role === machine.role && countsOn(context.scene, nodes, found)
        ? true
        : null
    },
    {
      withinMs: readyMs,
      waiting: (nodes) => missing(machine, nodes, nodeId),
      hint: `Check that ${machine.name} and the managers can reach each other on 2377/tcp and 7946, then try again.`,
    },
    context.signal,
  )
}

/** An interrupted undo can leave the node drained. See removeMachine.ts. */
const isEmptied = ({ scene, begunBefore }: RunContext, { availability }: SwarmNode): boolean =>
  scene.kind === 'join' && begunBefore && availability === 'drain'

/** In a new swarm, every manager must be reachable before the next one joins. */
function countsOn({ kind }: RunScene, nodes: readonly SwarmNode[], node: SwarmNode): boolean {
  if (node.state !== 'ready') return false
  if (node.role === 'worker') return true
  const reachable = ({ manager }: SwarmNode): boolean => manager?.reachability === 'reachable'
  // In an existing swarm, another manager may have been down for a long time.
  return (
    reachable(node) && (kind === 'join' || nodes.every((each) => each.manager === null || reachable(each)))
  )
}

function missing(machine: SceneMachine, nodes: readonly SwarmNode[], nodeId: string): string {
  const node = nodes.find(({ id }) => id === nodeId)
  if (node === undefined) return `${machine.name} joined, but the swarm did not list it`
  if (node.state !== 'ready') return `${machine.name} joined, but was ${node.state}`
  const away = nodes.filter(({ manager }) => manager !== null && manager.reachability !== 'reachable')
  return `${away.map(({ hostname }) => hostname).join(', ') || machine.name} could not be reached by the other managers`
}

function remember(context: RunContext, { id, role }: SceneMachine, nodeId: string): void {
  const { nodeIds, managers } = context.scene
  context.learn({
    nodeIds: { ...nodeIds, [id]: nodeId },
    managers: role === 'manager' ? [...new Set([...managers, nodeId])] : managers,
  })
}
