// Resolves each server's role and describes the resulting fault tolerance.
import { majority } from '#shared/swarm/majority.ts'
import type { MachinePlan, Setup, SetupChoices } from '#shared/model/setup/setup.ts'
import { formatPlural } from '#ui/format.ts'
import type { Status } from '#ui/status/status.ts'

/** Returns a server's role and advertise address, including a choice that is not saved yet. */
export function planOf({ choices, recommendation, roles }: Setup, id: string): MachinePlan {
  const [chosen, planned] = [choices.plans[id], roles?.[id]]
  const role = planned?.isFixed === true ? planned.role : (chosen ?? planned)?.role
  return {
    role: role ?? (recommendation.managers.includes(id) ? 'manager' : 'worker'),
    advertise: chosen?.advertise ?? null,
  }
}

/** A new swarm needs another manager: one that has joined, or one that can create the swarm. */
export function canSkip(setup: Setup, id: string): boolean {
  const { kind, choices, inside } = setup
  if (kind === 'join') return choices.machines.length > 1
  return managersOf(setup).some((each) => each !== id && (inside.length === 0 || inside.includes(each)))
}

/** Returns the IDs of the servers that will become managers, in the order of the server list. */
export const managersOf = (setup: Setup): readonly string[] =>
  setup.choices.machines.flatMap(({ id }) => (planOf(setup, id).role === 'manager' ? [id] : []))

/**
 * Updates the role or address of one server. The current roles of all other servers are saved too, so that they
 * stay the same if the recommended roles change.
 */
export function withPlan(setup: Setup, id: string, patch: Partial<MachinePlan>): Pick<SetupChoices, 'plans'> {
  const plans = Object.fromEntries(setup.choices.machines.map((each) => [each.id, planOf(setup, each.id)]))
  return { plans: { ...plans, [id]: { ...planOf(setup, id), ...patch } } }
}

/**
 * Returns the ID of the server that will run `docker swarm init`. Returns null if the steps have not been
 * planned yet or the swarm already exists.
 */
export const findFirstManager = ({ steps }: Setup): string | null =>
  steps.find(({ commands }) => commands.some((line) => line.includes('swarm init')))?.machineId ?? null

export interface ManagerSummary {
  readonly status: Status
  readonly title: string
  readonly description: string
}

/** @param existing The number of managers and workers that are already in the swarm. */
export function summarizeManagers(
  setup: Setup,
  existing: { readonly managers: number; readonly workers: number },
): ManagerSummary {
  const managerIds = managersOf(setup)
  const managerCount = managerIds.length + existing.managers
  const nodeCount = setup.choices.machines.length + existing.managers + existing.workers
  const { recommendation } = setup
  const isRecommended =
    managerIds.length === recommendation.managers.length &&
    managerIds.every((id) => recommendation.managers.includes(id))
  if (managerCount === 0)
    return {
      status: 'bad',
      title: 'No manager',
      description: 'A swarm needs at least one manager. Choose one in the server list.',
    }
  const summary = (status: Status, title: string, sentence: string): ManagerSummary => ({
    status,
    title,
    description: isRecommended && recommendation.text !== '' ? recommendation.text : sentence,
  })
  const tolerated = managerCount - majority(managerCount)
  const title =
    tolerated === 0
      ? 'No fault tolerance'
      : tolerated === 1
        ? 'Tolerates 1 manager failure'
        : `Tolerates ${tolerated} manager failures`
  if (managerCount === 1)
    return nodeCount < 3
      ? summary(
          'idle',
          'One manager',
          'If the manager goes down, services keep running but you cannot change anything.',
        )
      : summary(
          'warn',
          title,
          'If the only manager goes down, nothing can be changed or rescheduled. Choose three managers.',
        )
  if (managerCount % 2 === 0)
    return summary(
      'warn',
      title,
      `Fault tolerance is the same with ${managerCount} managers as with ${managerCount - 1}. Choose an odd number.`,
    )
  if (managerCount > 7)
    return summary(
      'warn',
      title,
      'Having more than 7 managers slows down every change. Five managers are enough to tolerate two failures.',
    )
  return summary(
    'ok',
    title,
    nodeCount === managerCount
      ? `All ${managerCount} servers are managers. They also run services.`
      : `Changes need a majority (quorum): ${majority(managerCount)} of ${formatPlural(managerCount, 'manager')} must be up.`,
  )
}
