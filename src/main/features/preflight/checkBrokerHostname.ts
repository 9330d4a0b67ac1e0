import { hasQueueVolume } from '../../../shared/databases/rabbitMq.ts'
import { replicaCount } from '../services/index.ts'
import { forEachService, warning } from './check.ts'

const FIXED_FOLDER_VARIABLE = /^RABBITMQ_(NODENAME=.*@|MNESIA_DIR=)./
/** Docker's default host name is the start of the container's ID. */
const SHORT_ID_LENGTH = 12

/** This is only a warning, because the queues may be empty. */
export const checkBrokerHostname = forEachService(async (service, { readRunningTasks }) => {
  const { name, before, after, restarts } = service
  if (before === null || !restarts || !hasQueueVolume(before) || !hasQueueVolume(after)) return null
  if (replicaCount(before) !== 1 || replicaCount(after) !== 1) return null
  const { Hostname, Env } = after.TaskTemplate?.ContainerSpec ?? {}
  if (Env?.some((each) => FIXED_FOLDER_VARIABLE.test(each))) return null
  const current =
    before.TaskTemplate?.ContainerSpec?.Hostname ||
    (await readRunningTasks(service))[0]?.containerId.slice(0, SHORT_ID_LENGTH)
  if (!current || current === Hostname) return null
  return warning(
    'plan.queuesLost',
    name,
    `${name} will start without its queues and users, because RabbitMQ stores them under its host name, ${current}.`,
    `To keep them, set the service’s hostname to "${current}".`,
  )
})
