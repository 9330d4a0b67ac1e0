// Creates the swarm on its first manager.
import { initSwarm, leaveSwarm, readStanding } from '../../../core/docker/membership.ts'
import { poolsOf, setupLabel } from '../plan.ts'
import { isHalfMade, isOurs, isOursToClear, otherSwarm, refuseLocked } from './sameSwarm.ts'
import { engineOf, machineOf, type RunContext, type Work } from './work.ts'

/** The swarm is labeled with the setup ID, so it can be recognized if the /swarm/init response is lost. */
export const init: Work = {
  limitMs: 90_000,
  breakable: false,
  sendsIn: true,
  already: async (context) => {
    const engine = await engineOf(context, machineOf(context))
    const standing = await readStanding(engine, context.signal)
    if (standing.state !== 'active' || !standing.manager || !isOurs(standing, context.scene)) return null
    await remember(context, standing)
    return 'The swarm already exists'
  },
  take: async (context) => {
    const machine = machineOf(context)
    const { options, setupId } = context.scene
    const engine = await engineOf(context, machine)
    const before = await readStanding(engine, context.signal)
    if (before.state !== 'inactive') {
      refuseLocked(machine.name, before)
      const ours =
        context.begunBefore &&
        (before.state === 'active'
          ? await isHalfMade(engine, before, context.signal)
          : isOursToClear(before, context.scene))
      if (!ours) throw otherSwarm(machine.name, before)
      context.say('Cleaning up after the previous attempt')
      await leaveSwarm(engine, { force: true }, context.signal)
    }
    context.say('Creating the swarm')
    // A partial undo may have left the previous swarm's key.
    context.tools.unlockKeys.forget()
    const pools = poolsOf(options)
    await initSwarm(
      engine,
      {
        advertiseAddr: machine.address,
        defaultAddrPool: pools,
        subnetSize: pools.length === 0 ? undefined : options.subnetSize,
        dataPathPort: options.dataPathPort,
        // Turned on after all managers have joined. See autolock.ts.
        autolock: false,
        labels: { [setupLabel]: setupId },
      },
      context.signal,
    )
    await remember(context, await readStanding(engine, context.signal))
    return `Created the swarm with ${machine.name} as its first manager`
  },
}

async function remember(
  context: RunContext,
  { swarmId, nodeId }: { readonly swarmId: string | null; readonly nodeId: string | null },
): Promise<void> {
  const machine = machineOf(context)
  if (nodeId === null) return
  const { nodeIds, managers } = context.scene
  context.learn({
    swarmId,
    nodeIds: { ...nodeIds, [machine.id]: nodeId },
    managers: [...new Set([...managers, nodeId])],
  })
  await context.tools.remember(machine, nodeId)
}
