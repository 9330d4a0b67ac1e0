// Joins a server as a manager or worker and waits until it is ready.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Engine } from '#core/docker/engine.ts'
import {
  joinSwarm,
  leaveSwarm,
  readMembership,
  type SwarmMembership,
} from '#core/docker/membership/swarmMembership.ts'
import { changeNode } from '../../nodes/index.ts'
import type { MachineSpec, RunSpec } from '../setupDocument.ts'
import { readJoinParams, type JoinParams } from './joinParams.ts'
import { selectManager } from './selectManager.ts'
import { removeNode, listNodesWithRetry, setRole, waitForNodes } from './nodeOperations.ts'
import { isInTargetSwarm, canForceLeave, otherSwarmError, assertUnlocked } from './swarmOwnership.ts'
import { type RunContext, engineOf, machineOf, type StepHandler } from './stepHandler.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'

/**
 * The same timeout as in the Docker CLI. The daemon returns from a join request after at most 20 s, but it
 * keeps trying to join in the background.
 */
const JOIN_TIMEOUT_MS = 60_000
const READY_TIMEOUT_MS = 30_000
/** How long to wait for a restarted daemon to rejoin its swarm. It rejoins once enough managers respond. */
const REJOIN_TIMEOUT_MS = 20_000
/** Managers can take this long to reconnect after a network partition. */
const LEADER_TIMEOUT_MS = 150_000
const POLL_INTERVAL_MS = 300

/** Joins with a freshly read token, then polls until the node is ready and all managers are reachable. */
export const join: StepHandler = {
  timeoutMs: JOIN_TIMEOUT_MS + 2 * READY_TIMEOUT_MS + REJOIN_TIMEOUT_MS + LEADER_TIMEOUT_MS,
  cancelable: false,
  joinsMachine: true,
  checkDone: async (context) => {
    const machine = machineOf(context)
    const membership = await readMembership(await engineOf(context, machine), context.signal)
    if (
      membership.state !== 'active' ||
      membership.nodeId === null ||
      !isInTargetSwarm(membership, context.spec)
    )
      return null
    recordNode(context, machine, membership.nodeId)
    const nodes = await listNodesWithRetry(await selectManager(context), context.signal)
    const node = nodes.find(({ id }) => id === membership.nodeId)
    if (
      node?.role !== machine.role ||
      wasDrainedByUndo(context, node) ||
      !isFullyJoined(context.spec, nodes, node)
    )
      return null
    await context.tools.saveNodeConnection(machine, node.id)
    return `${machine.name} is already in the swarm`
  },
  run: async (context) => {
    const machine = machineOf(context)
    const engine = await engineOf(context, machine)
    const manager = await selectManager(context, machine.id)
    const before = await waitForPendingJoin(context, machine, engine)
    const isMember = before.state === 'active' && before.nodeId !== null
    if (isMember && !isInTargetSwarm(before, context.spec)) throw otherSwarmError(machine.name, before)
    // The server may have a node ID that the swarm no longer lists. For example, it may have been down while
    // the setup was undone.
    const listedNodes = isMember ? await listNodesWithRetry(manager, context.signal) : []
    let nodeId = listedNodes.find(({ id }) => id === before.nodeId)?.id ?? null
    let messageSuffix = ''
    if (nodeId === null) {
      assertUnlocked(machine.name, before)
      // Call `readJoinParams` first, because it throws if the swarm has lost quorum. A partially joined
      // manager must not leave the swarm in that state.
      const joinParams = await readJoinParams(context, machine, manager)
      const staleNodeId = await leavePartialJoin(context, machine, engine)
      nodeId = await sendJoin(context, machine, engine, joinParams)
      messageSuffix = joinParams.messageSuffix
      if (staleNodeId !== null && staleNodeId !== nodeId)
        await removeNode(manager, staleNodeId, context.signal)
    }
    recordNode(context, machine, nodeId)
    await waitUntilReady(context, machine, manager, nodeId)
    await context.tools.saveNodeConnection(machine, nodeId)
    await waitForOldEntry(context, machine, manager, nodeId)
    return `${machine.name} joined as a ${machine.role}${messageSuffix}`
  },
}

/** Cleans up an interrupted join. Returns the stale node ID, which the caller removes from the swarm. */
async function leavePartialJoin(
  context: RunContext,
  machine: MachineSpec,
  engine: Engine,
): Promise<string | null> {
  const membership = await readMembership(engine, context.signal)
  if (membership.state === 'inactive') return null
  if (!context.isRetry || !canForceLeave(membership, context.spec))
    throw otherSwarmError(machine.name, membership)
  context.report('Cleaning up after the previous attempt')
  await leaveSwarm(engine, { force: true }, context.signal)
  return membership.nodeId
}

async function sendJoin(
  context: RunContext,
  machine: MachineSpec,
  engine: Engine,
  { token, remoteAddrs }: JoinParams,
): Promise<string> {
  context.report(`Joining the swarm through ${remoteAddrs.join(', ')}`)
  const { joinAddresses } = context.spec
  if (!remoteAddrs.every((each) => joinAddresses.includes(each)))
    context.updateSpec({ joinAddresses: [...new Set([...joinAddresses, ...remoteAddrs])] })
  try {
    return await joinSwarm(
      engine,
      { remoteAddrs, joinToken: token, advertiseAddr: machine.address, limitMs: JOIN_TIMEOUT_MS },
      context.signal,
    )
  } catch (error) {
    // Swarmdeck may have sent the same request just before it was killed. Check whether that join succeeded.
    const isDuplicate = context.isRetry && error instanceof AppError && error.code === 'swarm.already'
    const membership = isDuplicate ? await waitForPendingJoin(context, machine, engine) : null
    if (
      membership?.state !== 'active' ||
      membership.nodeId === null ||
      !isInTargetSwarm(membership, context.spec)
    )
      throw error
    return membership.nodeId
  }
}

/**
 * Waits for a manager's interrupted join to finish. Forcing the manager to leave right away would be risky,
 * because it may already count toward the quorum.
 */
async function waitForPendingJoin(
  context: RunContext,
  machine: MachineSpec,
  engine: Engine,
): Promise<SwarmMembership> {
  return waitUntil({
    read: () => readMembership(engine, context.signal),
    isDone: ({ state, nodeId }) => {
      const stuck = state === 'pending' || state === 'error'
      const mayBeRaftMember = context.isRetry && machine.role === 'manager' && nodeId !== null
      return !stuck || !mayBeRaftMember
    },
    onWait: () => context.report('Waiting for the server to rejoin'),
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: REJOIN_TIMEOUT_MS,
    signal: context.signal,
  })
}

async function waitUntilReady(
  context: RunContext,
  machine: MachineSpec,
  manager: Engine,
  nodeId: string,
): Promise<void> {
  const node = (await listNodesWithRetry(manager, context.signal)).find(({ id }) => id === nodeId)
  if (node !== undefined && node.role !== machine.role) {
    context.report(`Changing the role to ${machine.role}`)
    await setRole(manager, nodeId, machine.role, context.signal)
  }
  if (node !== undefined && wasDrainedByUndo(context, node)) {
    context.report('Setting availability to active')
    await changeNode(manager, nodeId, ({ Spec }) => ({ ...Spec, Availability: 'active' }), context.signal)
  }
  context.report(
    machine.role === 'manager'
      ? 'Waiting for all managers to be reachable'
      : 'Waiting for the node to be ready',
  )
  await waitForNodes(
    manager,
    (nodes) => {
      const found = nodes.find(({ id }) => id === nodeId)
      return found !== undefined && found.role === machine.role && isFullyJoined(context.spec, nodes, found)
        ? true
        : null
    },
    {
      timeoutMs: READY_TIMEOUT_MS,
      describeTimeout: (nodes) => describeNotReady(machine, nodes, nodeId),
      hint: `Check that ${machine.name} and the managers can reach each other on 2377/tcp and 7946, then try again.`,
    },
    context.signal,
  )
}

/** The old entry of a server that has just left stays ready for a few heartbeats, and would fail the network test. */
async function waitForOldEntry(
  { signal, report }: RunContext,
  machine: MachineSpec,
  manager: Engine,
  nodeId: string,
): Promise<void> {
  await waitUntil({
    read: () => listNodesWithRetry(manager, signal),
    isDone: (nodes) =>
      !nodes.some(
        ({ id, state, hostname, address }) =>
          id !== nodeId && state === 'ready' && hostname === machine.name && address === machine.address,
      ),
    onWait: () => report('Waiting until the server’s old entry is down'),
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: READY_TIMEOUT_MS,
    signal,
  })
}

/** Undoing a setup drains a node before removing it, so an interrupted undo can leave the node drained. */
const wasDrainedByUndo = ({ spec, isRetry }: RunContext, { availability }: SwarmNode): boolean =>
  spec.kind === 'join' && isRetry && availability === 'drain'

/** In a new swarm, every manager must be reachable before the next one joins. */
function isFullyJoined({ kind }: RunSpec, nodes: readonly SwarmNode[], node: SwarmNode): boolean {
  if (node.state !== 'ready') return false
  if (node.role === 'worker') return true
  const reachable = ({ manager }: SwarmNode): boolean => manager?.reachability === 'reachable'
  // In an existing swarm, wait only for this manager, because another manager may have been down all along.
  return (
    reachable(node) && (kind === 'join' || nodes.every((each) => each.manager === null || reachable(each)))
  )
}

function describeNotReady(machine: MachineSpec, nodes: readonly SwarmNode[], nodeId: string): string {
  const node = nodes.find(({ id }) => id === nodeId)
  if (node === undefined) return `${machine.name} joined, but the swarm did not list it`
  if (node.state !== 'ready') return `${machine.name} joined, but its status was “${node.state}”`
  const unreachable = nodes.filter(({ manager }) => manager !== null && manager.reachability !== 'reachable')
  return `${unreachable.map(({ hostname }) => hostname).join(', ') || machine.name} could not be reached by the other managers`
}

function recordNode(context: RunContext, { id, role }: MachineSpec, nodeId: string): void {
  const { nodeIds, managers } = context.spec
  context.updateSpec({
    nodeIds: { ...nodeIds, [id]: nodeId },
    managers: role === 'manager' ? [...new Set([...managers, nodeId])] : managers,
  })
}
