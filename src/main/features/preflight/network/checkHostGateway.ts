// Under Compose, `host-gateway` is the project's only server. In a swarm, it is whichever node runs the task.
import { findEligibleNodes } from '../../services/index.ts'
import { forEachService, warning } from '../check.ts'

const DESKTOP_NAME = 'host.docker.internal'

export const checkHostGateway = forEachService(({ name, after }, { nodes }) => {
  const { Hosts, Env, Args } = after.TaskTemplate?.ContainerSpec ?? {}
  const hosts = (Hosts ?? []).map((line) => line.split(/\s+/))
  const gateway = hosts.find(([address]) => address === 'host-gateway')?.[1]
  const isUndefined =
    [...(Env ?? []), ...(Args ?? [])].some((each) => each.includes(DESKTOP_NAME)) &&
    !hosts.flat().includes(DESKTOP_NAME)
  // A global service is meant to reach its own node.
  if (!isUndefined && (gateway === undefined || after.Mode?.Global)) return null
  if (findEligibleNodes(name, after, [...nodes.values()]).length < 2) return null
  return warning(
    'plan.hostGateway',
    name,
    isUndefined
      ? `${name} uses ${DESKTOP_NAME}, which Docker Engine does not define.`
      : `${name} can run on several nodes, and ${gateway} is whichever node runs the task.`,
    isUndefined
      ? 'Use the server’s address instead.'
      : 'Pin the service to the server that it must reach, or use that server’s address.',
  )
})
