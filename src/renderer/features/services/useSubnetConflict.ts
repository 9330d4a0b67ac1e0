// A node rejects a task if one of the service's networks overlaps with a local network on that node.
// Docker's error does not name either network, so this hook finds the local network.
import { useQuery } from '@tanstack/react-query'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { isPoolOverlapError, overlap } from '#shared/network/addresses.ts'
import type { PlacementRemedy } from '#shared/state/explainPlacement.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'

/**
 * Returns a suggested fix, or undefined if there is no subnet conflict. If the node's networks cannot be read,
 * the suggestion does not name the overlapping networks.
 */
export function useSubnetConflict(
  service: Service,
  tasks: readonly Task[] | null,
): PlacementRemedy | undefined {
  const client = useClient()
  const { connection, networks, nodesById } = useCluster()
  const rejectedTask = isPoolOverlapError(service.reason?.engine ?? '')
    ? tasks
        ?.toSorted((a, b) => b.since.localeCompare(a.since))
        .find(({ error }) => isPoolOverlapError(error ?? ''))
    : undefined
  const nodeId = rejectedTask?.nodeId ?? ''
  const { data: localNetworks = [] } = useQuery({
    queryKey: ['c', connection.id, 'localNetworks', nodeId],
    queryFn: ({ signal }) => client.networks.local({ connectionId: connection.id, nodeId }, { signal }),
    enabled: nodeId !== '',
    retry: false,
  })
  const node = nodesById.get(nodeId)
  if (node === undefined) return undefined
  const usesIngress = service.ports.some(({ mode }) => mode === 'ingress')
  const [conflict] = networks
    .filter(({ id, ingress }) => (ingress ? usesIngress : service.networks.includes(id)))
    .flatMap(({ name, subnets }) =>
      localNetworks
        .filter((local) => local.subnets.some((used) => subnets.some((subnet) => overlap(used, subnet))))
        .map(
          (local) =>
            `${name} (${subnets.join(', ')}) overlaps the local network ${local.name} (${local.subnets.join(', ')}) on ${node.hostname}. Recreate either network with a different subnet. If the local network is unused, run this command on that node: ${shellLine(['docker', 'network', 'rm', local.name])}`,
        ),
    )
  return {
    title: 'Resolve the subnet conflict',
    detail: conflict ?? service.reason?.remedy ?? '',
    button: { label: `Open ${node.hostname}`, does: { open: 'node', name: nodeId } },
  }
}
