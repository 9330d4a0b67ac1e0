// Describes the effects of a rolling update for previews.
import { isJob } from '../../../shared/model/service.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import { obstaclesBeside } from '../../../shared/swarm/placement.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { liveTasks, portsInWords, type ServiceScene } from './scene.ts'
import type { ChangePolicy } from './specFacts.ts'

export function replacement(scene: ServiceScene, policy: ChangePolicy): Consequence[] {
  const { service, tasks } = scene
  const count = liveTasks(tasks).length
  if (isJob(service)) {
    return [consequence('busy', 'The job runs again from the start.')]
  }
  if (count === 0) return [consequence('idle', 'No tasks are running, so nothing restarts.')]
  const startFirst = policy.order === 'start-first'
  return [
    consequence(
      'busy',
      `${counted(count, 'task')} ${count === 1 ? 'restarts' : 'restart'}${pace(count, policy)}.`,
      order(),
    ),
    ...(leavesGap(count, policy)
      ? [consequence('warn', 'The service is unavailable during the update.', gapDetail())]
      : []),
    ...(startFirst ? noRoom(scene) : []),
    onFailure(policy),
  ]

  function order(): string {
    return startFirst
      ? 'Each new task starts before the old one stops, so there must be capacity for both.'
      : 'Each old task stops before the new one starts.'
  }
  function gapDetail(): string {
    const ports = portsInWords(service.ports)
    const where = ports.length === 0 ? '' : ` on ${listed(ports)}`
    return `All old tasks stop before the first new task starts. The service does not respond${where} until then.`
  }
}

function noRoom({ service, clusterTasks, services, nodes }: ServiceScene): Consequence[] {
  const refused = obstaclesBeside(service, clusterTasks, services, [...nodes.values()])
  if (refused === null) return []
  return [
    consequence(
      'bad',
      `The update cannot finish: no node can run a new task while the old one is running.`,
      `${listed(refused.map(({ why }) => why))}. Set the update order to stop-first (docker service update --update-order stop-first ${service.name}).`,
    ),
  ]
}

/** For example, `, one at a time; about 40 s`. */
export function pace(count: number, policy: ChangePolicy): string {
  const step = stepOf(count, policy)
  const batches =
    step === count ? (count === 1 ? '' : ', all at once') : `, ${step === 1 ? 'one' : step} at a time`
  return `${batches}; ${roughly(Math.ceil(count / step), policy)}`
}

/** True if all old tasks stop before any new task starts. */
export const leavesGap = (count: number, policy: ChangePolicy): boolean =>
  policy.order !== 'start-first' && stepOf(count, policy) === count

const stepOf = (count: number, { parallelism }: ChangePolicy): number =>
  parallelism === 0 ? count : Math.min(parallelism, count)

function onFailure({ onFailure: action }: ChangePolicy): Consequence {
  switch (action) {
    case 'pause':
      return consequence(
        'ok',
        'If new tasks fail, the update pauses.',
        'Tasks that have not been replaced keep running until you resume or roll back.',
      )
    case 'rollback':
      return consequence('ok', 'If new tasks fail, Docker rolls back automatically.')
    case 'continue':
      return consequence(
        'warn',
        'If new tasks fail, the update continues anyway.',
        'The service’s failure action is set to continue.',
      )
    default:
      throw new AppError('internal', 'Unknown failure action.')
  }
}

/** An estimate of the time to stop and start a task. Only the delay and monitor periods are known exactly. */
const secondsPerStep = 8

function roughly(steps: number, { delayNs, monitorNs }: ChangePolicy): string {
  const seconds = steps * secondsPerStep + ((steps - 1) * delayNs + monitorNs) / 1e9
  if (seconds < 90) return `about ${Math.max(10, Math.round(seconds / 10) * 10)} s`
  if (seconds < 90 * 60) return `about ${Math.round(seconds / 60)} min`
  return `about ${Math.round(seconds / 3600)} h`
}
