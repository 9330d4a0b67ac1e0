// Generates the Compose file for the workloads. It represents a file that is maintained outside Swarmdeck.
import { stringify } from 'yaml'
import type { Location } from './lab.ts'
import {
  HOST_FOLDER,
  mapWorkloads,
  STACK,
  unpinnedWorkloads,
  volumeName,
  type WorkloadName,
  workloadNames,
  workloads,
} from './workloads.ts'

export const initialLocations: Readonly<Record<WorkloadName, Location>> = mapWorkloads((workload) => ({
  node: workload === 'db' ? 'node3' : 'node2',
  volume: workload === 'bind' ? HOST_FOLDER : volumeName(workload, 'data'),
}))

interface ServiceEntry extends Location {
  readonly workload: WorkloadName
  /** A container label. Change it to make a deploy restart the workload. */
  readonly revision: string
  readonly isPinned: boolean
}

export const stackFile = (
  locations: Readonly<Record<WorkloadName, Location>>,
  revision: (workload: WorkloadName) => string,
): string =>
  composeFile(
    workloadNames.map((workload) => ({
      ...locations[workload],
      workload,
      revision: revision(workload),
      isPinned: !unpinnedWorkloads.includes(workload),
    })),
  )

const mountSource = (volume: string): string =>
  volume === HOST_FOLDER ? volume : volume.slice(STACK.length + 1)

export function composeFile(entries: readonly ServiceEntry[]): string {
  const services = Object.fromEntries(entries.map((entry) => [entry.workload, describeService(entry)]))
  const volumes = Object.fromEntries(
    entries.filter(({ volume }) => volume !== HOST_FOLDER).map(({ volume }) => [mountSource(volume), {}]),
  )
  return stringify({ services, volumes }, { aliasDuplicateObjects: false })
}

function describeService({ workload, node, volume, revision, isPinned }: ServiceEntry): object {
  const { image, folder, environment, sqliteMode } = workloads[workload]
  const command =
    sqliteMode === undefined
      ? ['sh', '-c', 'trap exit TERM; sleep 1000000 & wait']
      : ['write-sqlite', `${folder}/app.db`, sqliteMode, '4']
  return {
    image,
    ...(workload === 'db' ? {} : { command }),
    environment,
    labels: { revision },
    volumes: [`${mountSource(volume)}:${folder}`],
    deploy: {
      restart_policy: { delay: '1s' },
      update_config: { monitor: '1s' },
      ...(isPinned && { placement: { constraints: [`node.hostname==${node}`] } }),
    },
  }
}
