// Describes the effects of a rolling update for previews.
import { isJob } from '#shared/model/swarm/service.ts'
import { AppError } from '#shared/errors.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { isLive, formatPublishedPorts, type ServiceContext } from './servicePreviewContext.ts'
import type { ChangePolicy } from './specSummary.ts'
import { isIdle, readReplicas, type Replica } from '#core/state/health/replicas.ts'

/** An update also starts the replicas that have finished, or that Swarm has given up on. */
const findUpdatedReplicas = ({ service, tasks }: ServiceContext): Replica[] =>
  readReplicas(service, tasks, Date.now()).filter(
    (replica) =>
      replica.tasks.some(isLive) ||
      isIdle(replica) ||
      (replica.newest.phase !== 'ended' &&
        replica.newest.desiredState === 'shutdown' &&
        service.mode.kind !== 'global'),
  )

export const countRestarts = (context: ServiceContext): number => findUpdatedReplicas(context).length

export function describeRollingUpdate(context: ServiceContext, policy: ChangePolicy): Consequence[] {
  const { service, tasks } = context
  if (isJob(service)) return [consequence('busy', 'The job will run again from the start.')]
  const replicas = findUpdatedReplicas(context)
  const count = replicas.length
  if (count === 0) return [consequence('idle', 'No tasks are running, so nothing will restart.')]
  if (replicas.every(isIdle)) return [consequence('busy', 'The service will run again now.')]
  const startFirst = policy.order === 'start-first'
  return [
    consequence(
      'busy',
      `${pluralize(count, 'task')} will restart${formatPace(count, policy)}.`,
      describeOrder(),
    ),
    ...(causesDowntime(count, policy) && tasks.some(({ phase }) => phase === 'running')
      ? [consequence('warn', 'The service will be unavailable during the update.', describeDowntime())]
      : []),
    describeFailureAction(policy),
  ]

  function describeOrder(): string {
    return startFirst
      ? 'Each new task will start before the old one stops, so there must be capacity for both.'
      : 'Each old task will stop before the new one starts.'
  }
  function describeDowntime(): string {
    const ports = formatPublishedPorts(service.ports)
    return ports.length === 0 ? '' : `It will not respond on ${formatList(ports)}.`
  }
}

/** Formats an update's batch size and duration as the end of a sentence: `, one at a time; about 40 s`. */
export function formatPace(count: number, policy: ChangePolicy): string {
  const batchSize = getBatchSize(count, policy)
  const batches =
    batchSize === count
      ? count === 1
        ? ''
        : ', all at once'
      : `, ${batchSize === 1 ? 'one' : batchSize} at a time`
  return `${batches}; ${estimateDuration(Math.ceil(count / batchSize), policy)}`
}

/** True if all old tasks stop before any new task starts. */
export const causesDowntime = (count: number, policy: ChangePolicy): boolean =>
  policy.order !== 'start-first' && getBatchSize(count, policy) === count

const getBatchSize = (count: number, { parallelism }: ChangePolicy): number =>
  parallelism === 0 ? count : Math.min(parallelism, count)

function describeFailureAction({ onFailure: action }: ChangePolicy): Consequence {
  switch (action) {
    case 'pause':
      return consequence(
        'ok',
        'If new tasks fail, the update will pause.',
        'Tasks that have not been replaced will keep running until you resume or roll back.',
      )
    case 'rollback':
      return consequence('ok', 'If new tasks fail, Docker will roll back automatically.')
    case 'continue':
      return consequence('warn', 'If new tasks fail, the update will continue anyway.')
    default:
      throw new AppError('internal', 'Unknown failure action.')
  }
}

/** A rough estimate of the time to stop and start a task, excluding the update delay and monitor period. */
const SECONDS_PER_BATCH = 8

function estimateDuration(batchCount: number, { delayNs, monitorNs }: ChangePolicy): string {
  const seconds = batchCount * SECONDS_PER_BATCH + ((batchCount - 1) * delayNs + monitorNs) / 1e9
  if (seconds < 90) return `about ${Math.max(10, Math.round(seconds / 10) * 10)} s`
  if (seconds < 90 * 60) return `about ${Math.round(seconds / 60)} min`
  return `about ${Math.round(seconds / 3600)} h`
}
