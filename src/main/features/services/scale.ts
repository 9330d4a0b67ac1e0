import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { staleValueError } from './updateServiceSpec.ts'
import { updateServiceAndStackFile, previewServiceAndStackFile } from './updateServiceAndStackFile.ts'
import { replicasOf, type RawSpec } from '#core/state/read/rawService.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import {
  liveTasks,
  formatTaskLocation,
  formatPublishedPorts,
  type ServiceContext,
} from './servicePreviewContext.ts'
import { estimateCapacity } from './estimateCapacity.ts'
import { summarizeSpec } from './specSummary.ts'
import { type PreviewBody, defineAction } from '#core/actions/defineAction.ts'
import { isDatabase } from '#shared/databases/databasePorts.ts'

export type ScaleAction = ActionOf<'service.scale'>

/**
 * Changes only Mode.Replicated.Replicas. Throws AppError `input.invalid` for a global service
 * or a job. Throws AppError `engine.conflict` if the current replica count no longer matches `from`.
 */
function applyScale(spec: RawSpec, { replicas, from }: ScaleAction): RawSpec {
  const current = replicasOf(spec)
  if (current === null) {
    const reason = spec.Mode.Global ? 'is global (one task on each eligible node)' : 'is a job'
    throw new AppError('input.invalid', `${spec.Name} ${reason}, so it cannot be scaled.`, {
      field: 'replicas',
      hint: 'Only replicated services can be scaled. To control where this service runs, change its constraints.',
    })
  }
  if (from !== undefined && from !== current)
    throw staleValueError(`The replica count of ${spec.Name}`, from, current)
  return { ...spec, Mode: { ...spec.Mode, Replicated: { ...spec.Mode.Replicated, Replicas: replicas } } }
}

/** Throws the same errors as `applyScale`. */
export function scalePreview(action: ScaleAction, context: ServiceContext): PreviewBody {
  applyScale(context.raw.Spec, action)
  const { name } = context.service
  const current = replicasOf(context.raw.Spec) ?? 0
  const { replicas } = action
  return {
    title:
      replicas === current
        ? `${name} is already scaled to ${current}`
        : `Scale ${name} from ${current} to ${replicas}?`,
    consequences:
      replicas === current
        ? [
            consequence(
              'idle',
              'Nothing will change.',
              `The service is already set to ${pluralize(current, 'replica')}.`,
            ),
          ]
        : replicas > current
          ? describeScaleUp(replicas - current, context)
          : describeScaleDown(current - replicas, replicas, context),
    confirm: `Scale ${name} to ${replicas}`,
    destructive: replicas < current,
    note: replicas === current ? null : `Can be undone by scaling back to ${current}.`,
  }
}

function describeScaleUp(
  added: number,
  { service, raw, nodes, services, clusterTasks }: ServiceContext,
): Consequence[] {
  const { constraints, needs } = summarizeSpec(raw.Spec)
  const { nanoCpus, memoryBytes } = needs
  const reserved = [
    ...(nanoCpus > 0 ? [pluralize((nanoCpus * added) / 1e9, 'core')] : []),
    ...(memoryBytes > 0 ? [formatPreciseBytes(memoryBytes * added)] : []),
  ]
  const reservation =
    reserved.length === 0
      ? ''
      : `${added === 1 ? 'The new task' : 'Together, the new tasks'} will reserve ${formatList(reserved)}.`
  return [
    consequence('busy', `${pluralize(added, 'more task')} will start.`, reservation),
    describeCapacity(),
    ...(isDatabase(service) && (replicasOf(raw.Spec) ?? 0) + added > 1
      ? [
          consequence(
            'warn',
            'Replicas of a database do not share data.',
            'Each replica is a separate database, and replicas that share a volume can corrupt it.',
          ),
        ]
      : []),
  ]

  function describeCapacity(): Consequence {
    const constraintsSuffix = constraints.length === 0 ? '' : ` (${formatList(constraints)})`
    const serviceToPlace = { ...service, constraints: [...constraints], needs }
    const simulatedCount = Math.min(added, MAX_SIMULATED_TASKS)
    const { placed, eligible, available, reasons } = estimateCapacity(
      serviceToPlace,
      simulatedCount,
      nodes,
      services,
      clusterTasks,
    )
    if (eligible.length === 0) {
      return consequence(
        'bad',
        'No node can run the new tasks right now.',
        `A node must be ready and active, and must meet the service’s constraints${constraintsSuffix}.`,
      )
    }
    if (placed < simulatedCount) {
      return consequence(
        'warn',
        `${pluralize(added - placed, 'task')} cannot be scheduled.`,
        `${placed === 0 ? '' : `There is capacity for only ${pluralize(placed, 'more task')}. `}${formatList(reasons, 3)}.`,
      )
    }
    return consequence(
      'ok',
      `${added === 1 ? 'The new task can be scheduled' : 'The new tasks can be scheduled'}: ${available.length} of ${pluralize(nodes.size, 'node')} ${available.length === 1 ? 'has' : 'have'} capacity${constraintsSuffix}.`,
      formatList(available.map(({ hostname }) => hostname)),
    )
  }
}

/** Simulating more tasks would take longer without improving the estimate. */
const MAX_SIMULATED_TASKS = 10_000

function describeScaleDown(
  removed: number,
  replicas: number,
  { service, tasks, nodes }: ServiceContext,
): Consequence[] {
  const live = liveTasks(tasks)
  const ports = formatPublishedPorts(service.ports)
  const locations = formatList(
    live.map((task) => formatTaskLocation(task, nodes)),
    6,
  )
  if (replicas === 0) {
    return [
      consequence(
        'bad',
        'The service will become unavailable.',
        ports.length > 0 ? `It will stop responding on ${formatList(ports)}.` : '',
      ),
      consequence('hold', `${pluralize(live.length, 'task')} will stop.`, locations),
      consequence('ok', 'The service’s settings, networks and volumes will be kept.'),
    ]
  }
  return [
    consequence(
      'hold',
      `${removed} of ${pluralize(live.length, 'task')} will stop.`,
      `Swarm first removes tasks that are not running, then tasks on the nodes that run the most replicas. Current tasks: ${locations}.`,
    ),
    consequence('ok', `${pluralize(replicas, 'task')} will keep running.`),
  ]
}

export const scale = defineAction<'service.scale'>({
  onlyService: ({ service }) => service,
  preview: (action, context) =>
    previewServiceAndStackFile(
      context,
      action,
      (spec) => applyScale(spec, action),
      (context) => scalePreview(action, context),
    ),
  run: (action, context) => {
    const { replicas, stackFile } = action
    return updateServiceAndStackFile(context, action, {
      apply: (spec) => applyScale(spec, action),
      undo: (before) => {
        const previous = replicasOf(before)
        return previous === null || previous === replicas
          ? null
          : { kind: 'service.scale', service: before.Name, replicas: previous, from: replicas, stackFile }
      },
      toRecordedAction: (before) => ({
        ...action,
        service: before.Name,
        from: replicasOf(before) ?? replicas,
      }),
    })
  },
})
