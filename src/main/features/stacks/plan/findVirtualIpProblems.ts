// Warns about services that would be unreachable by name. A service name resolves to a virtual IP, and a
// node can forward traffic to that IP only if it has the ip_vs kernel module.
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { findNodesWithoutMesh } from '#core/state/health/routingMesh.ts'
import { findEligibleNodes } from '../../services/index.ts'
import { runsOnce } from '../model/readStartOrder.ts'
import type { DesiredService } from '../model/desiredObjects.ts'

type PlannedService = Pick<DesiredService, 'name' | 'spec'>

const listNetworks = ({ spec }: PlannedService): string[] =>
  (spec.TaskTemplate?.Networks ?? []).map((each) => each.Target ?? '')

const usesIngress = ({ spec }: PlannedService): boolean =>
  (spec.EndpointSpec?.Ports ?? []).some((port) => port.PublishMode !== 'host')

export function findVirtualIpProblems(
  services: readonly PlannedService[],
  stack: string,
  state: ClusterState,
): PlanFinding[] {
  const hostnames = findNodesWithoutMesh(state)
  if (hostnames.length === 0) return []
  const nodes = [...state.nodes.values()].filter(({ hostname }) => hostnames.includes(hostname))
  const clients = services.filter(({ name, spec }) => findEligibleNodes(name, spec, nodes).length > 0)
  const unreachable = services.filter((service) => {
    if (service.spec.EndpointSpec?.Mode === 'dnsrr' || runsOnce(service.spec)) return false
    const networks = listNetworks(service)
    return clients.some(
      (client) => client !== service && listNetworks(client).some((each) => networks.includes(each)),
    )
  })
  if (unreachable.length === 0) return []
  const toKey = ({ name }: PlannedService): string => name.slice(stack.length + 1)
  const portNote = unreachable.some(usesIngress) ? ' With dnsrr, ports must be published in host mode.' : ''
  return [
    {
      severity: 'warning',
      code: 'plan.noVirtualIp',
      message: `Containers on ${formatList(hostnames)} cannot reach ${formatList(unreachable.map(toKey))} by name, because the ip_vs kernel module is missing.`,
      hint: `Install the module, or set “deploy.endpoint_mode: dnsrr” so that the service name resolves directly to the service’s containers.${portNote}`,
      item: null,
      place: null,
      dnsrrServices: unreachable.filter((service) => !usesIngress(service)).map(toKey),
    },
  ]
}
