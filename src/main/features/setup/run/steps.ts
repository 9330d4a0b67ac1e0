// Builds the operation steps that add servers to a swarm or remove them.
import { AppError, assertNever } from '#shared/errors.ts'
import type { MachineFacts, Repair } from '#shared/model/setup/setup.ts'
import type { Step } from '#core/actions/steps.ts'
import { planSteps, type PlannedStep } from '../plan.ts'
import type { MachineSpec } from '../setupDocument.ts'
import { lock } from './autolock.ts'
import { addSwarmRules, allowServers, removePortRules, restrictPorts } from './firewall.ts'
import { init } from './initSwarm.ts'
import { join } from './join.ts'
import { skipMachine } from './skipMachine.ts'
import { preflight } from './preflight.ts'
import { createRepairStep } from './repairStep.ts'
import { checkSwarmUsage, removeMachine } from './removeMachine.ts'
import { verify } from './verifyNetwork.ts'
import { toStep, type RunState, type StepHandler } from './stepHandler.ts'

/**
 * Each step skips work that is already done, so a stopped setup can be resumed by running all steps again.
 * @param rootAccess how the user gets root access, by server ID
 */
export function buildAddSteps(
  run: RunState,
  repairs: readonly Repair[],
  rootAccess: ReadonlyMap<string, MachineFacts['root']>,
): Step[] {
  const handlerFor = ({ kind, id, machineId }: PlannedStep): StepHandler => {
    switch (kind) {
      case 'prepare': {
        const repair = repairs.find((each) => id === `prepare:${each.id}`)
        return createRepairStep(repair ?? throwMissingRepair(id), rootAccess.get(machineId ?? '') ?? 'sudo')
      }
      case 'preflight':
        return preflight
      case 'init':
        return init
      case 'leaveOut':
        return skipMachine
      case 'join':
        return join
      case 'verify':
        return verify
      case 'firewall':
        return addSwarmRules
      case 'allow':
        return allowServers
      case 'restrict':
        return restrictPorts
      case 'lock':
        return lock
      default:
        return assertNever(kind)
    }
  }
  return planSteps(run.spec, repairs, run.skippedIds).map((planned) =>
    toStep(run, planned, handlerFor(planned)),
  )
}

const throwMissingRepair = (id: string): never => {
  throw new AppError('internal', `No fix is defined for the step “${id}”.`)
}

/** Workers leave in parallel, then managers one at a time. An unreachable server does not block the others. */
export function buildRemoveSteps(run: RunState): Step[] {
  const { spec, wasStarted } = run
  const usageStep = { id: 'look', machineId: null, title: 'Check whether the swarm is in use', needs: [] }
  const started = spec.machines.filter(({ id }) => wasStarted(id))
  const removalStep = ({ id, name }: MachineSpec, needs: readonly string[]): Step =>
    toStep(
      run,
      { id: `out:${id}`, machineId: id, title: `Remove ${name} from the swarm`, needs },
      removeMachine,
      'continue',
    )
  const workers = started.filter(({ role }) => role === 'worker')
  const managers = started.filter(({ role }) => role === 'manager')
  const steps = [
    toStep(run, usageStep, checkSwarmUsage),
    ...workers.map((machine) => removalStep(machine, ['look'])),
  ]
  let dependencyIds = ['look', ...workers.map(({ id }) => `out:${id}`)]
  // Managers leave in reverse join order.
  const orderedManagers = [
    ...managers.filter(({ id }) => id !== spec.first).toReversed(),
    ...managers.filter(({ id }) => id === spec.first),
  ]
  for (const machine of orderedManagers) {
    steps.push(removalStep(machine, dependencyIds))
    dependencyIds = [`out:${machine.id}`]
  }
  if (spec.firewall !== undefined) {
    const title = 'Remove the swarm firewall rules for these servers'
    steps.push(toStep(run, { id: 'rules', machineId: null, title, needs: dependencyIds }, removePortRules))
  }
  return steps
}
