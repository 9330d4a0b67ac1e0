import { hasQueueVolume, hostnameOf, toDefaultHostname } from '#shared/databases/rabbitMq.ts'
import { replicaCount } from '../../services/index.ts'
import { forEachService, warning } from '../check.ts'
import { stopsTasks } from './checkDatabases.ts'

const FIXED_FOLDER_VARIABLE = /^RABBITMQ_(NODENAME=.*@|MNESIA_DIR=)./

/**
 * Makes a service update keep RabbitMQ's host name. If the name will change anyway, as in a drain, this only warns,
 * because the queues may be empty.
 */
export const checkBrokerHostname = forEachService(async (service, facts) => {
  const { name, before, after, stopsFirst } = service
  if (before === null || !hasQueueVolume(before) || !hasQueueVolume(after) || replicaCount(before) !== 1)
    return null
  if (after.TaskTemplate?.ContainerSpec?.Env?.some((each) => FIXED_FOLDER_VARIABLE.test(each))) return null
  const [own, next] = [hostnameOf(before), hostnameOf(after)]
  if (own !== undefined && own === next) return null
  const [task] = await facts.readRunningTasks(service)
  const current = own ?? (task && toDefaultHostname(task.containerId))
  if (!current) return null
  const stops = await stopsTasks(service, facts)
  const isDirectStop = facts.nodes !== facts.state.nodes || (stopsFirst === true && !facts.managesData)
  const cause = `because RabbitMQ stores them under its host name, ${current}.`
  const hint = `Set “hostname: "${current}"” on the service.`
  if (next === current || (next === undefined && (stops || own) && !isDirectStop)) {
    const message = `${name} keeps the host name ${current}, under which RabbitMQ stores its queues and users.`
    return { ...warning('plan.hostnameKept', name, message, hint), severity: 'note', hostname: current }
  }
  const message = `${name} will start without its queues and users${stops ? '' : ' after a crash'}, ${cause}`
  return warning('plan.queuesLost', name, message, hint)
})
