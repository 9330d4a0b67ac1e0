// A run as steps for the engine of all actions: taking machines into a swarm, and out of it again.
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
 * Each looks first whether it is done: taking them all again goes on where a run stopped.
 * @param roots by machine, how its login becomes root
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

/** Workers leave side by side, then managers one after the other, the first one last. A dead one holds up nobody. */
export function removeSteps(running: Running): Step[] {
  const { scene, wasBegun } = running
  const look = { id: 'look', machineId: null, title: 'Look what runs there', needs: [] }
  const inside = scene.machines.filter(({ id }) => wasBegun(id))
  const out = ({ id, name }: SceneMachine, needs: readonly string[]): Step =>
    asStep(
      running,
      { id: `out:${id}`, machineId: id, title: `Take ${name} out of the swarm`, needs },
      takeOut,
      'go on',
    )
  const workers = inside.filter(({ role }) => role === 'worker')
  const managers = inside.filter(({ role }) => role === 'manager')
  const steps = [asStep(running, look, lookForLoss), ...workers.map((machine) => out(machine, ['look']))]
  let before = ['look', ...workers.map(({ id }) => `out:${id}`)]
  // The one that came last goes first.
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
