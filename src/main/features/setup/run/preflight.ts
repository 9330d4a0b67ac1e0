// Runs the final check before the setup changes the swarm. Docker must respond on every server, and no
// server may be in another swarm.
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { compareRaftAddress, assertNoStaleAddress } from '../../nodes/index.ts'
import type { MachineSpec } from '../setupDocument.ts'
import { unlockMachine } from './autolock.ts'
import { isPartiallyCreated, isInTargetSwarm, canForceLeave, otherSwarmError } from './swarmOwnership.ts'
import { withMachineName, engineOf, type RunContext, type StepHandler } from './stepHandler.ts'

export const preflight: StepHandler = {
  timeoutMs: 100_000,
  cancelable: true,
  run: async (context) => {
    if (context.spec.kind === 'join') await checkExistingSwarm(context)
    const machines = context.spec.machines.filter(({ id }) => !context.skippedIds.has(id))
    const results = await Promise.allSettled(machines.map((machine) => checkMachine(context, machine)))
    const failures = results.flatMap((each): unknown[] => (each.status === 'rejected' ? [each.reason] : []))
    if (failures.length > 0) throw combineErrors(failures, machines.length)
    const memberships = results.map((each) => (each.status === 'fulfilled' ? each.value : null))
    assertDistinctEngines(
      machines.flatMap((machine, index) => {
        const membership = memberships[index] ?? null
        return membership === null ? [] : [{ machine, membership }]
      }),
    )
    const unreachable = machines.filter((_, index) => memberships[index] === null).map(({ name }) => name)
    if (unreachable.length > 0) {
      return `${machines.length - unreachable.length} of ${machines.length} servers responded; ${unreachable.join(', ')} ${unreachable.length === 1 ? 'is' : 'are'} not responding`
    }
    return machines.length === 1
      ? 'The server responded'
      : machines.length === 2
        ? 'Both servers responded'
        : `All ${machines.length} servers responded`
  },
}

/**
 * Returns the server's swarm membership. Throws if the server is in another swarm or is unreachable.
 *
 * If the setup is being resumed, returns null for an unreachable server, so that the other servers can
 * continue. That server then fails in a later step, where the user can skip it.
 */
async function checkMachine(context: RunContext, machine: MachineSpec): Promise<SwarmMembership | null> {
  const { spec, wasStarted } = context
  const isStarted = wasStarted(machine.id)
  let membership: SwarmMembership
  let engine: Engine
  try {
    engine = await engineOf(context, machine)
    membership = await readMembership(engine, context.signal)
  } catch (error) {
    if (spec.machines.some(({ id }) => wasStarted(id)) && !context.signal.aborted) return null
    throw withMachineName(machine.name, error)
  }
  if (membership.state === 'locked') membership = await unlockMachine(context, machine, membership)
  const isInSwarm = isInTargetSwarm(membership, spec)
  const isPartial =
    membership.state === 'pending' || membership.state === 'error'
      ? isStarted && canForceLeave(membership, spec)
      : !isInSwarm &&
        isStarted &&
        spec.first === machine.id &&
        (await isPartiallyCreated(engine, membership, context.signal))
  if (membership.state !== 'inactive' && !isInSwarm && !isPartial)
    throw otherSwarmError(machine.name, membership)
  if (isInSwarm && membership.nodeId !== null) {
    context.updateSpec({ nodeIds: { ...context.spec.nodeIds, [machine.id]: membership.nodeId } })
  }
  return membership
}

/** Verifies that the connection still points to the same swarm, and records the node IDs of its managers. */
async function checkExistingSwarm(context: RunContext): Promise<void> {
  const engine: Engine = await context.tools.connectedEngine(context.signal)
  const membership = await readMembership(engine, context.signal)
  if (context.spec.swarmId !== null && membership.swarmId !== context.spec.swarmId) {
    throw new AppError(
      'engine.conflict',
      'The connection now points to a different swarm than when this setup started.',
      {
        hint: 'Start a new setup for the current swarm.',
      },
    )
  }
  const nodes = await listNodes(engine, context.signal)
  if (context.spec.machines.some(({ role }) => role === 'manager')) {
    const connectedNode = nodes.find(({ id }) => id === membership.nodeId)
    const staleAddress =
      connectedNode === undefined ? null : compareRaftAddress(connectedNode, membership.nodeAddress)
    assertNoStaleAddress(staleAddress === null ? [] : [staleAddress])
  }
  context.updateSpec({
    swarmId: membership.swarmId,
    managers: nodes.filter(({ role }) => role === 'manager').map(({ id }) => id),
  })
}

/** Throws if one Docker host is listed under two addresses, because it would try to join itself. */
function assertDistinctEngines(
  results: ReadonlyArray<{ machine: MachineSpec; membership: SwarmMembership }>,
): void {
  const addressByEngine = new Map<string, string>()
  for (const { machine, membership } of results) {
    if (membership.engineId === '') continue
    const key = `${membership.engineId} ${membership.name}`
    const duplicate = addressByEngine.get(key)
    if (duplicate !== undefined) {
      throw new AppError(
        'engine.conflict',
        `${machine.address} and ${duplicate} point to the same Docker host (${membership.name}).`,
        {
          hint: 'Remove one of the two entries from the setup.',
        },
      )
    }
    addressByEngine.set(key, machine.address)
  }
}

function combineErrors(failures: readonly unknown[], machines: number): unknown {
  const [first] = failures
  if (failures.length === 1 || !(first instanceof AppError)) return first
  const messages = failures.map(errorMessage)
  return new AppError(
    first.code,
    `${failures.length} of ${machines} servers are not ready. ${messages.join(' ')}`,
    {
      hint: first.hint,
      cause: first,
    },
  )
}
