// Builds the operation steps that add servers to a swarm or remove them.
import { AppError, assertNever } from '../../../../shared/errors.ts'
import type { MachineFacts, Repair } from '../../../../shared/model/setup.ts'
import type { Step } from '../../../core/actions/steps.ts'
import { planOf, type PlannedStep } from '../plan.ts'
import type { SceneMachine } from '../setupDocument.ts'
import { lock } from './autolock.ts'
import { init } from './init.ts'
import { join } from './join.ts'
import { leaveOut } from './leaveOut.ts'
import { preflight } from './preflight.ts'
import { prepare } from './prepare.ts'
import { lookForLoss, takeOut } from './takeOut.ts'
import { verify } from './verify.ts'
import { asStep, type Running, type Work } from './work.ts'

/**
 * Each step first checks whether it is already done, so running all of them again resumes a stopped run.
 * @param rootAccess how the user gets root access, by server ID
 */
export function addSteps(
  running: Running,
  repairs: readonly Repair[],
  roots: ReadonlyMap<string, MachineFacts['root']>,
): Step[] {
  const workOf = ({ kind, id, machineId }: PlannedStep): Work => {
    switch (kind) {
      case 'prepare': {
        const repair = repairs.find((each) => id === `prepare:${each.id}`)
        return prepare(repair ?? missing(id), roots.get(machineId ?? '') ?? 'sudo')
      }
      case 'preflight':
        return preflight
      case 'init':
        return init
      case 'leaveOut':
        return leaveOut
      case 'join':
        return join
      case 'verify':
        return verify
      case 'lock':
        return lock
      default:
        return assertNever(kind)
    }
  }
  return planOf(running.scene, repairs, running.without).map((planned) =>
    asStep(running, planned, workOf(planned)),
  )
}

const missing = (id: string): never => {
  throw new AppError('internal', `There is no repair for ${id}.`)
}

/** Workers leave in parallel, then managers one at a time. An unreachable server does not block the others. */
export function removeSteps(running: Running): Step[] {
  const { scene, wasBegun } = running
  const look = { id: 'look', machineId: null, title: 'Check whether the swarm is in use', needs: [] }
  const inside = scene.machines.filter(({ id }) => wasBegun(id))
  const out = ({ id, name }: SceneMachine, needs: readonly string[]): Step =>
    asStep(
      running,
      { id: `out:${id}`, machineId: id, title: `Remove ${name} from the swarm`, needs },
      takeOut,
      'go on',
    )
  const workers = inside.filter(({ role }) => role === 'worker')
  const managers = inside.filter(({ role }) => role === 'manager')
  const steps = [asStep(running, look, lookForLoss), ...workers.map((machine) => out(machine, ['look']))]
  let before = ['look', ...workers.map(({ id }) => `out:${id}`)]
  // Managers leave in reverse join order.
  const inOrder = [
    ...managers.filter(({ id }) => id !== scene.first).toReversed(),
    ...managers.filter(({ id }) => id === scene.first),
  ]
  for (const machine of inOrder) {
    steps.push(out(machine, before))
    before = [`out:${machine.id}`]
  }
  return steps
}
