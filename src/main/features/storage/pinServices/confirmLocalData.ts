// A spec does not show that an external volume or a host folder is on a share. Only the node knows.
import { writtenLocalData } from '#shared/model/swarm/service.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Host } from '#core/hosts/host.ts'
import { filterLocalData } from '#core/hosts/filterLocalData.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { MAX_PARALLEL_REQUESTS, NODE_TIMEOUT_MS, type PinAction } from './pinPlan.ts'

/** Returns the names of the services that have local data. Data that cannot be inspected counts as local. */
export async function confirmLocalData(
  pins: PinAction['pins'],
  { services }: Pick<ClusterState, 'services'>,
  getHost: (nodeId: string, signal: AbortSignal) => Promise<Host>,
  signal: AbortSignal,
): Promise<string[]> {
  const deadline = withTimeout(signal, NODE_TIMEOUT_MS)
  const byName = new Map([...services.values()].map(({ name, data }) => [name, writtenLocalData(data)]))
  const confirmed: string[] = []
  const byNode = Map.groupBy(pins, ({ node }) => node)
  await forEachConcurrent([...byNode], MAX_PARALLEL_REQUESTS, async ([node, group]) => {
    const sources = [...new Set(group.flatMap(({ service }) => byName.get(service) ?? []))]
    const local = await getHost(node, deadline)
      .then((host) => filterLocalData(host, sources, deadline))
      .catch(() => sources)
    for (const { service } of group)
      if (byName.get(service)?.some((source) => local.includes(source))) confirmed.push(service)
  })
  return confirmed
}
