// Generates the Compose file for the workloads. It represents a file that is maintained outside Swarmdeck.
import { stringify } from 'yaml'
import type { Location } from './lab.ts'
import { mapWorkloads, STACK, volumeName, type WorkloadName, workloadNames, workloads } from './workloads.ts'

export const initialLocations: Readonly<Record<WorkloadName, Location>> = mapWorkloads((workload) => ({
  node: workload === 'db' ? 'node3' : 'node2',
  volume: volumeName(workload, 'data'),
}))

/**
 * `revision` supplies a container label for each workload. Change the label to make a deploy restart that
 * workload.
 */
export function stackFile(
  locations: Readonly<Record<WorkloadName, Location>>,
  revision: (workload: WorkloadName) => string,
): string {
  const volumeKey = (workload: WorkloadName): string => locations[workload].volume.slice(STACK.length + 1)
  const services = mapWorkloads((workload) => {
    const { image, folder, environment } = workloads[workload]
    const constraints = [`node.hostname==${locations[workload].node}`]
    return {
      image,
      ...(workload === 'db' ? {} : { command: ['sh', '-c', 'trap exit TERM; sleep 1000000 & wait'] }),
      environment,
      labels: { revision: revision(workload) },
      volumes: [`${volumeKey(workload)}:${folder}`],
      deploy: {
        restart_policy: { delay: '1s' },
        update_config: { monitor: '1s' },
        ...(workload === 'floating' ? {} : { placement: { constraints } }),
      },
    }
  })
  const volumes = Object.fromEntries(workloadNames.map((workload) => [volumeKey(workload), {}]))
  return stringify({ services, volumes }, { aliasDuplicateObjects: false })
}
