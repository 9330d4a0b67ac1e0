// What each machine becomes: what was chosen, else what is recommended, and what that many managers survive. Pure.
import { majority } from '../../../shared/swarm/majority.ts'
import type { MachinePlan, Setup, SetupChoices } from '../../../shared/model/setup.ts'
import { formatPlural } from '../../ui/format.ts'
import type { Status } from '../../ui/status.ts'

/** What is planned for a machine; what nobody chose is as recommended. */
export const planOf = ({ choices, recommendation }: Setup, id: string): MachinePlan =>
  choices.plans[id] ?? {
    role: recommendation.managers.includes(id) ? 'manager' : 'worker',
    advertise: null,
  }

/** Ids of the managers in the order of the machines. */
export const managersOf = (setup: Setup): readonly string[] =>
  setup.choices.machines.flatMap(({ id }) => (planOf(setup, id).role === 'manager' ? [id] : []))

/** One machine's plan changed. Every role is written down, so that the others do not move with the recommendation. */
export function withPlan(setup: Setup, id: string, part: Partial<MachinePlan>): Pick<SetupChoices, 'plans'> {
  const plans = Object.fromEntries(setup.choices.machines.map((each) => [each.id, planOf(setup, each.id)]))
  return { plans: { ...plans, [id]: { ...planOf(setup, id), ...part } } }
}

/** The machine that a new swarm is made on; null where that is not known, or machines join one. */
export const founderOf = ({ steps }: Setup): string | null =>
  steps.find(({ commands }) => commands.some((line) => line.includes('swarm init')))?.machineId ?? null

export interface ManagersWords {
  readonly status: Status
  readonly title: string
  readonly sentence: string
}

/** @param existing nodes of the swarm that is joined */
export function managersWords(
  setup: Setup,
  existing: { readonly managers: number; readonly workers: number },
): ManagersWords {
  const chosen = managersOf(setup)
  const total = chosen.length + existing.managers
  const machines = setup.choices.machines.length + existing.managers + existing.workers
  const { recommendation } = setup
  const isRecommended =
    chosen.length === recommendation.managers.length &&
    chosen.every((id) => recommendation.managers.includes(id))
  if (total === 0)
    return {
      status: 'bad',
      title: 'No manager',
      sentence: 'A swarm needs at least one: choose it on the left.',
    }
  const said = (status: Status, title: string, sentence: string): ManagersWords => ({
    status,
    title,
    sentence: isRecommended && recommendation.text !== '' ? recommendation.text : sentence,
  })
  const may = total - majority(total)
  const title = may === 0 ? 'None may fail' : may === 1 ? 'One may fail' : `${may} may fail`
  if (total === 1)
    return machines < 3
      ? said('idle', 'One manager', 'While it is down, services go on, but nothing can be changed.')
      : said('warn', title, 'While the only manager is down, nothing can be changed or moved. Choose three.')
  if (total % 2 === 0)
    return said(
      'warn',
      title,
      `${total} managers survive no more than ${total - 1} do. Choose an odd number.`,
    )
  if (total > 7) return said('warn', title, 'More than 7 managers slow every change; 5 survive two failures.')
  return said(
    'ok',
    title,
    machines === total
      ? `All ${total} are managers. They run services, too.`
      : `${majority(total)} of ${formatPlural(total, 'manager')} must be up to change anything.`,
  )
}
