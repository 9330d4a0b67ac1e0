// Creates the swarm on its first manager.
import { initSwarm, leaveSwarm, readMembership } from '#core/docker/membership/swarmMembership.ts'
import { poolsOf, setupLabel } from '../plan.ts'
import {
  isPartiallyCreated,
  isInTargetSwarm,
  canForceLeave,
  otherSwarmError,
  assertUnlocked,
} from './swarmOwnership.ts'
import { engineOf, machineOf, type RunContext, type StepHandler } from './stepHandler.ts'

/** The swarm is labeled with the setup ID, so it can be recognized if the /swarm/init response is lost. */
export const init: StepHandler = {
  timeoutMs: 90_000,
  cancelable: false,
  joinsMachine: true,
  checkDone: async (context) => {
    const engine = await engineOf(context, machineOf(context))
    const membership = await readMembership(engine, context.signal)
    if (membership.state !== 'active' || !membership.manager || !isInTargetSwarm(membership, context.spec))
      return null
    await recordFirstManager(context, membership)
    return 'The swarm already exists'
  },
  run: async (context) => {
    const machine = machineOf(context)
    const { options, setupId } = context.spec
    const engine = await engineOf(context, machine)
    const before = await readMembership(engine, context.signal)
    if (before.state !== 'inactive') {
      assertUnlocked(machine.name, before)
      const isFromPreviousAttempt =
        context.isRetry &&
        (before.state === 'active'
          ? await isPartiallyCreated(engine, before, context.signal)
          : canForceLeave(before, context.spec))
      if (!isFromPreviousAttempt) throw otherSwarmError(machine.name, before)
      context.report('Cleaning up after the previous attempt')
      await leaveSwarm(engine, { force: true }, context.signal)
    }
    context.report('Creating the swarm')
    // If this setup was only partly undone, the previous swarm's unlock key may still be stored.
    context.tools.unlockKeys.forget()
    const pools = poolsOf(options)
    await initSwarm(
      engine,
      {
        advertiseAddr: machine.address,
        defaultAddrPool: pools,
        subnetSize: pools.length === 0 ? undefined : options.subnetSize,
        dataPathPort: options.dataPathPort,
        // Autolock is turned on after all managers have joined. See autolock.ts.
        autolock: false,
        labels: { [setupLabel]: setupId },
      },
      context.signal,
    )
    await recordFirstManager(context, await readMembership(engine, context.signal))
    return `Created the swarm with ${machine.name} as its first manager`
  },
}

async function recordFirstManager(
  context: RunContext,
  { swarmId, nodeId }: { readonly swarmId: string | null; readonly nodeId: string | null },
): Promise<void> {
  const machine = machineOf(context)
  if (nodeId === null) return
  const { nodeIds, managers } = context.spec
  context.updateSpec({
    // A manager without quorum does not report the swarm's ID.
    swarmId: swarmId ?? context.spec.swarmId,
    nodeIds: { ...nodeIds, [machine.id]: nodeId },
    managers: [...new Set([...managers, nodeId])],
  })
  await context.tools.saveNodeConnection(machine, nodeId)
}
