import type { Consequence } from '#shared/state/operation.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { Load } from '#shared/swarm/placement.ts'
import { spreadOf } from '#shared/swarm/unbalancedServices.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { consequence, forService, pluralize, formatList } from '#core/actions/previewText.ts'
import { causesDowntime, formatPace, type SpecSummary } from '../../services/index.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'

export type RebalanceAction = ActionOf<'cluster.rebalance'>

export interface RebalanceContext {
  /** The requested services that still exist. */
  readonly services: readonly Service[]
  readonly nodes: readonly SwarmNode[]
  /** Unfinished tasks, by service ID. */
  readonly tasks: ReadonlyMap<string, readonly Task[]>
  /** Resources reserved by the tasks of all services, by node ID. */
  readonly loads: ReadonlyMap<string, Load>
  readonly facts: ReadonlyMap<string, SpecSummary>
}

export function rebalancePreview(
  { services: requested }: RebalanceAction,
  context: RebalanceContext,
): PreviewBody {
  const { services } = context
  const missingCount = requested.length - services.length
  const [only] = services
  const name = services.length === 1 && only !== undefined ? only.name : pluralize(services.length, 'service')
  return {
    title: `Rebalance ${name}?`,
    intro:
      services.length > 1
        ? 'The services will be restarted one at a time so that Docker redistributes their tasks.'
        : 'The service will be restarted so that Docker redistributes its tasks.',
    consequences: [
      ...services.flatMap((each) => describeRestart(each, context).map((one) => forService(each.name, one))),
      ...(missingCount > 0
        ? [
            consequence(
              'idle',
              `${pluralize(missingCount, 'service')} no longer ${missingCount === 1 ? 'exists' : 'exist'}.`,
            ),
          ]
        : []),
    ],
    commands: rebalanceCommands(services.map((each) => each.name)),
    confirm: `Rebalance ${name}`,
    note: services.length > 1 ? 'You can stop the rebalance after any service.' : null,
  }
}

export const rebalanceCommands = (services: readonly string[]): string[] =>
  services.map((each) => shellLine(['docker', 'service', 'update', '--force', each]))

function describeRestart(service: Service, { nodes, tasks, loads, facts }: RebalanceContext): Consequence[] {
  const { name } = service
  const activeTasks = (tasks.get(service.id) ?? []).filter(
    ({ phase }) => phase === 'running' || phase === 'starting',
  )
  const skipReason = getSkipReason(service)
  if (skipReason !== null) return [consequence('idle', `${name} will be skipped.`, skipReason)]
  if (activeTasks.length === 0) return [consequence('idle', `${name} has no running tasks.`)]
  const spec = facts.get(service.id)
  const { spread, moves } = spreadOf(service, nodes, activeTasks, loads)
  const distribution = formatList(
    spread.map((each) => `${each.tasks === 0 ? 'none' : each.tasks} on ${each.node.hostname}`),
    6,
  )
  const count = `${pluralize(activeTasks.length, 'task')} of ${name} will restart`
  const volumes = service.data.localVolumes
  return [
    consequence(
      'busy',
      `${count}${spec === undefined ? '' : formatPace(activeTasks.length, spec.update)}.`,
      moves === 0
        ? `Already balanced: ${distribution}.`
        : `Current tasks: ${distribution}. About ${pluralize(moves, 'task')} will move.`,
    ),
    ...(spec !== undefined && causesDowntime(activeTasks.length, spec.update)
      ? [
          {
            brief: 'Will be unavailable during the restart.',
            ...consequence(
              'warn',
              `${name} will be unavailable during the restart.`,
              'Its old tasks will stop before a new task is running.',
            ),
          },
        ]
      : []),
    ...(moves > 0 && volumes.length > 0
      ? [
          {
            brief: 'Local volumes will not move.',
            ...consequence(
              'warn',
              `Local volumes used by ${name} will not move.`,
              `Tasks that move to another node will start with no data in ${formatList(volumes)}.`,
            ),
          },
        ]
      : []),
  ]
}

/** Explains why restarting the service would not rebalance it, or returns null if a restart might help. */
export function getSkipReason({
  mode,
  health,
  spreadOver,
}: Pick<Service, 'mode' | 'health' | 'spreadOver'>): string | null {
  if (mode.kind === 'global') return 'Global services already run one task on every eligible node.'
  if (mode.kind !== 'replicated') return 'Jobs cannot be rebalanced.'
  if (spreadOver.length > 0)
    return `The service’s placement preference spreads tasks by ${formatList(spreadOver)} instead of by node.`
  if (health === 'updating' || health === 'rollingBack') return 'The service is being updated.'
  if (health === 'crashLooping') return 'The service is crash looping.'
  return health === 'paused' ? 'The service’s update is paused.' : null
}
