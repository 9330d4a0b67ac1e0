// The final check before the swarm changes: Docker responds on every server, and none is in another swarm.
import { AppError } from '../../../../shared/errors.ts'
import { errorMessage } from '../../../../shared/util/errorMessage.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { readStanding, type Standing } from '../../../core/docker/membership.ts'
import { listNodes } from '../../../core/state/read/nodes.ts'
import { oldAddressOf, refuseOldAddress } from '../../nodes/index.ts'
import type { SceneMachine } from '../setupDocument.ts'
import { unlocked } from './autolock.ts'
import { isHalfMade, isOurs, isOursToClear, otherSwarm } from './sameSwarm.ts'
import { aboutMachine, engineOf, type RunContext, type Work } from './work.ts'

export const preflight: Work = {
  limitMs: 100_000,
  breakable: true,
  take: async (context) => {
    if (context.scene.kind === 'join') await lookAtSwarm(context)
    const machines = context.scene.machines.filter(({ id }) => !context.without.has(id))
    const looks = await Promise.allSettled(machines.map((machine) => look(context, machine)))
    const failures = looks.flatMap((each): unknown[] => (each.status === 'rejected' ? [each.reason] : []))
    if (failures.length > 0) throw together(failures, machines.length)
    const answers = looks.map((each) => (each.status === 'fulfilled' ? each.value : null))
    refuseTwins(
      machines.flatMap((machine, index) => {
        const standing = answers[index] ?? null
        return standing === null ? [] : [{ machine, standing }]
      }),
    )
    const silent = machines.filter((_, index) => answers[index] === null).map(({ name }) => name)
    if (silent.length > 0) {
      return `${machines.length - silent.length} of ${machines.length} servers responded; ${silent.join(', ')} ${silent.length === 1 ? 'is' : 'are'} not responding`
    }
    return machines.length === 1 ? 'The server responded' : `All ${machines.length} servers responded`
  },
}

/**
 * On a resumed run, returns null for an unreachable server so that it does not block the others. Its join step
 * or the network test fails later, and the user can then skip it.
 */
async function look(context: RunContext, machine: SceneMachine): Promise<Standing | null> {
  const { scene, wasBegun } = context
  const isBegun = wasBegun(machine.id)
  let standing: Standing
  let engine: Engine
  try {
    engine = await engineOf(context, machine)
    standing = await readStanding(engine, context.signal)
  } catch (error) {
    if (scene.machines.some(({ id }) => wasBegun(id)) && !context.signal.aborted) return null
    throw aboutMachine(machine.name, error)
  }
  if (standing.state === 'locked') standing = await unlocked(context, machine, standing)
  const ours = isOurs(standing, scene)
  const halfWay =
    standing.state === 'pending' || standing.state === 'error'
      ? isBegun && isOursToClear(standing, scene)
      : !ours && isBegun && scene.first === machine.id && (await isHalfMade(engine, standing, context.signal))
  if (standing.state !== 'inactive' && !ours && !halfWay) throw otherSwarm(machine.name, standing)
  if (ours && standing.nodeId !== null) {
    context.learn({ nodeIds: { ...context.scene.nodeIds, [machine.id]: standing.nodeId } })
  }
  return standing
}

/** Verifies that the swarm has a leader, and records its managers. */
async function lookAtSwarm(context: RunContext): Promise<void> {
  const engine: Engine = await context.tools.connectedEngine(context.signal)
  const standing = await readStanding(engine, context.signal)
  if (context.scene.swarmId !== null && standing.swarmId !== context.scene.swarmId) {
    throw new AppError(
      'engine.conflict',
      'The connection points to a different swarm than when this setup started.',
      {
        hint: 'Start a new setup for the current swarm.',
      },
    )
  }
  const nodes = await listNodes(engine, context.signal)
  if (context.scene.machines.some(({ role }) => role === 'manager')) {
    const own = nodes.find(({ id }) => id === standing.nodeId)
    const old = own === undefined ? null : oldAddressOf(own, standing.nodeAddress)
    refuseOldAddress(old === null ? [] : [old])
  }
  context.learn({
    swarmId: standing.swarmId,
    managers: nodes.filter(({ role }) => role === 'manager').map(({ id }) => id),
  })
}

/** A daemon that is listed under two addresses would try to join itself. */
function refuseTwins(looks: ReadonlyArray<{ machine: SceneMachine; standing: Standing }>): void {
  const seen = new Map<string, string>()
  for (const { machine, standing } of looks) {
    if (standing.engineId === '') continue
    const key = `${standing.engineId} ${standing.name}`
    const twin = seen.get(key)
    if (twin !== undefined) {
      throw new AppError(
        'engine.conflict',
        `${machine.address} and ${twin} point to the same Docker host (${standing.name}).`,
        {
          hint: 'Remove one of them from the setup.',
        },
      )
    }
    seen.set(key, machine.address)
  }
}

function together(failures: readonly unknown[], machines: number): unknown {
  const [first] = failures
  if (failures.length === 1 || !(first instanceof AppError)) return first
  const said = failures.map(errorMessage)
  return new AppError(
    first.code,
    `${failures.length} of ${machines} servers are not ready. ${said.join(' ')}`,
    {
      hint: first.hint,
      cause: first,
    },
  )
}
