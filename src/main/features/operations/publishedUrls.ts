// Lists the URLs at which the deployed services can be reached.
import type { Action } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { publishedPortUrl } from '#shared/network/publishedPortUrl.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { findNodesWithoutMesh } from '#core/state/health/routingMesh.ts'
import { isDatabasePort } from '#shared/databases/databasePorts.ts'
import { findRouteUrls } from '#core/state/findRouteUrls.ts'

const DEPLOY_ACTIONS: ReadonlySet<Action['kind']> = new Set<Action['kind']>([
  'service.create',
  'service.edit',
  'stack.deploy',
  'stack.deployNewest',
  'stack.restore',
])

/** Returns entries such as `http://10.20.0.12:8080 (node2)`. */
export function listPublishedUrls(
  { action, target }: Pick<Operation, 'action' | 'target'>,
  state: ClusterState,
): string[] {
  if (!DEPLOY_ACTIONS.has(action.kind)) return []
  const deployed = [...state.services.values()].filter(({ id, name, stack }) =>
    target.kind === 'stack' ? stack === target.name : id === target.id || name === target.name,
  )
  const nodesWithoutMesh = new Set(findNodesWithoutMesh(state))
  const nodes = [...state.nodes.values()]
  const meshNodes = nodes.filter(({ hostname }) => !nodesWithoutMesh.has(hostname))
  const portUrls = deployed.flatMap(({ id, name, ports, image, labels }) => {
    const running = [...state.tasks.values()].filter(
      (task) => task.serviceId === id && task.phase === 'running',
    )
    const runsOn = new Set(running.flatMap(({ nodeId }) => nodeId ?? []))
    return ports.flatMap((port) => {
      if (isDatabasePort({ image, labels }, port.target)) return []
      const address = publishedPortUrl(port, port.mode === 'host' ? nodes : meshNodes, runsOn)
      return address === null
        ? []
        : `${address.url} (${deployed.length === 1 ? '' : `${name}, `}${address.node})`
    })
  })
  return [...findRouteUrls(deployed, state), ...portUrls]
}
