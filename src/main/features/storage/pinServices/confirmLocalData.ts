// A spec does not show that an external volume or a host folder is on a share. Only the node knows.
import { writtenLocalData } from '../../../../shared/model/swarm/service.ts'
import { classifyMount, hostPathOf, type MountFacts } from '../../../../shared/storage/classifyMount.ts'
import { isHostPath } from '../../../../shared/storage/hostPaths.ts'
import { withTimeout } from '../../../../shared/util/withTimeout.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { inspectHostPaths } from '../../../core/hosts/inspectHostPaths.ts'
import { forEachConcurrent } from '../../../core/jobs/forEachConcurrent.ts'
import type { ClusterState } from '../../../core/state/clusterState.ts'
import { inspectVolume } from '../volumeApi.ts'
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
      .then((host) => filterLocal(sources, host, deadline))
      .catch(() => sources)
    for (const { service } of group)
      if (byName.get(service)?.some((source) => local.includes(source))) confirmed.push(service)
  })
  return confirmed
}

async function filterLocal(sources: readonly string[], host: Host, signal: AbortSignal): Promise<string[]> {
  const engine = await host.engine(signal)
  const mounts: MountFacts[] = []
  await forEachConcurrent(sources, MAX_PARALLEL_REQUESTS, async (source) => {
    const type = isHostPath(source) ? 'bind' : 'volume'
    const volume = type === 'bind' ? null : await inspectVolume(engine, source, signal)
    mounts.push({ type, source, target: '', driver: volume?.Driver, options: volume?.Options })
  })
  const paths = await inspectHostPaths(
    host,
    mounts.flatMap((mount) => hostPathOf(mount) ?? []),
    signal,
  )
  // A single file is usually configuration that was mounted without `:ro`.
  return mounts
    .filter(({ source }) => paths.get(source)?.kind !== 'file')
    .filter((mount) => classifyMount(mount, {}, paths.get(hostPathOf(mount) ?? '')) === 'local')
    .map(({ source }) => source)
}
