// Lists, inspects and removes the containers on a demo node.
import { hash } from 'node:crypto'
import {
  NODE_ID_LABEL,
  SERVICE_ID_LABEL,
  SERVICE_NAME_LABEL,
  TASK_ID_LABEL,
} from '#shared/util/dockerLabels.ts'
import { isPastRunning, type DemoNode } from '../swarmObjectSchemas.ts'
import { hash32 } from '../random.ts'
import { DockerApiError } from '../dockerApiError.ts'
import { imageId, getLeftovers, type LeftoverContainer } from '../seed/unusedImagesAndContainers.ts'
import type { Cluster } from '../swarm/cluster.ts'
import { readFilters } from './filters.ts'
import { isTrue } from './readRoutes.ts'
import type { Route } from './router.ts'
import { removeHelperContainer, inspectHelperContainer, listHelperContainers } from './helperContainers.ts'
import { volumeMountsOf, getRemovedContainerIds, listLocalTasks } from './volumeRoutes.ts'

export const hostRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/containers/json',
    handle: ({ simulation, localNode, query }) => {
      const filters = readFilters(query.get('filters'), ['volume', 'label', 'name', 'status', 'id'])
      const volumeNames = filters.values('volume')
      const all = isTrue(query.get('all'))
      // Helpers have only the fields that a search for leftovers reads.
      const helpers = all ? listHelperContainers(localNode) : []
      return {
        json: [...listContainers(simulation.cluster, localNode, all), ...helpers].filter(
          ({ Mounts, Labels }) =>
            filters.labels('label', Labels) &&
            (volumeNames === null || Mounts.some(({ Name = '' }) => volumeNames.includes(Name))),
        ),
      }
    },
  },
  {
    method: 'GET',
    path: '/containers/*/json',
    handle: ({ simulation, localNode, params }) => {
      const scratch = inspectHelperContainer(params[0] ?? '')
      if (scratch !== null) return { json: scratch }
      const found = find(simulation.cluster, localNode, params[0] ?? '')
      return {
        json: {
          ...found,
          Image: found.ImageID,
          State: {
            Status: found.State,
            Running: found.State === 'running' || found.State === 'paused',
            Paused: found.State === 'paused',
            OOMKilled: found.oomKilled,
            ...(found.isUnhealthy && { Health: unhealthy }),
            // Swarmdeck reports an out-of-memory kill only if it has this field.
            ...(simulation.cluster.isTour && {
              StartedAt: new Date(Number(found.Created) * 1000).toISOString(),
            }),
            FinishedAt: found.finishedAt,
          },
          Config: { ExposedPorts: { '8080/tcp': {} } },
          NetworkSettings: { Networks: { bridge: { IPAddress: '172.18.0.2' } } },
        },
      }
    },
  },
  {
    method: 'DELETE',
    path: '/containers/*',
    handle: ({ simulation, localNode, params }) => {
      if (removeHelperContainer(params[0] ?? '', localNode)) return { status: 204 }
      const { Id, State } = find(simulation.cluster, localNode, params[0] ?? '')
      if (State === 'running' || State === 'paused')
        throw new DockerApiError(
          409,
          `cannot remove container "${Id}": container is running: stop the container first`,
        )
      getRemovedContainerIds(simulation.cluster).add(Id)
      return { status: 204 }
    },
  },
]

/** Docker's health status after repeated failed checks. */
const unhealthy = {
  Status: 'unhealthy',
  FailingStreak: 3,
  Log: [{ ExitCode: 7, Output: 'curl: (7) Failed to connect to localhost port 8080: Connection refused' }],
}

function find(cluster: Cluster, localNode: DemoNode | undefined, id: string) {
  const found = listContainers(cluster, localNode, true).find(
    ({ Id, Names }) => Id.startsWith(id) || Names.includes(`/${id}`),
  )
  if (found) return found
  throw new DockerApiError(404, `No such container: ${id}`)
}

/** Lists the node's task containers. `all` includes stopped containers, even from old versions of a service. */
export function listContainers(
  cluster: Cluster,
  localNode: DemoNode | undefined,
  all: boolean,
): DemoContainer[] {
  const leftovers =
    !all || localNode === undefined || cluster.swarm.left ? [] : getLeftovers(cluster, localNode).containers
  return [
    ...listTaskContainers(cluster, localNode, all),
    ...leftovers.map((each) => toLeftoverContainer(cluster, each)),
  ].filter(({ Id }) => !getRemovedContainerIds(cluster).has(Id))
}

function toLeftoverContainer(
  cluster: Cluster,
  { id, service, image, startedMs, endedMs }: LeftoverContainer,
): DemoContainer {
  const name = `${service}.1.${id.slice(0, 25)}`
  return {
    Id: id,
    Names: [`/${name}`],
    Image: image,
    ImageID: imageId(image),
    Command: 'docker-entrypoint.sh',
    Created: Math.floor(startedMs / 1000),
    Ports: [],
    Labels: {
      [SERVICE_ID_LABEL]: cluster.serviceIdByName.get(service) ?? '',
      [SERVICE_NAME_LABEL]: service,
      [TASK_ID_LABEL]: id.slice(0, 25),
      'com.docker.swarm.task.name': name,
    },
    State: 'exited',
    Status: 'Exited (0)',
    SizeRw: 2_000_000 + (hash32(id, 2) % 90_000_000),
    finishedAt: cluster.clock.stamp(endedMs),
    oomKilled: false,
    isUnhealthy: false,
    HostConfig: { NetworkMode: 'default', Memory: 0 },
    NetworkSettings: { Networks: {} },
    Mounts: [],
  }
}

interface DemoContainer {
  readonly Id: string
  readonly Names: readonly string[]
  readonly Image: string
  readonly ImageID: string
  readonly State: 'running' | 'paused' | 'created' | 'exited'
  readonly SizeRw: number
  readonly Labels: Readonly<Record<string, string>>
  readonly Mounts: ReadonlyArray<{ readonly Name: string | undefined }>
  /** The exit time, or Go's zero time if the container has not exited. Docker reports it only on inspect. */
  readonly finishedAt: string
  readonly oomKilled: boolean
  readonly isUnhealthy: boolean
  readonly [more: string]: unknown
}

function listTaskContainers(
  cluster: Cluster,
  localNode: DemoNode | undefined,
  all: boolean,
): DemoContainer[] {
  return listLocalTasks(cluster, localNode)
    .filter((task) => all || task.state === 'running')
    .map((task) => {
      const service = cluster.services.get(task.serviceId)
      const name = `${service?.Spec.Name ?? task.serviceId}.${task.slotKey}.${task.id}`
      const memory = task.spec.Resources?.Limits?.MemoryBytes ?? 0
      const minutes = Math.max(1, Math.round((cluster.clock.now() - task.createdMs) / 60_000))
      const State = task.state === 'running' ? 'running' : isPastRunning(task.state) ? 'exited' : 'created'
      return {
        Id: task.containerId ?? '',
        Names: [`/${name}`],
        Image: task.spec.ContainerSpec?.Image ?? '',
        ImageID: imageId(task.spec.ContainerSpec?.Image ?? ''),
        Command: 'docker-entrypoint.sh',
        Created: Math.floor(task.createdMs / 1000),
        Ports: [],
        Labels: {
          [NODE_ID_LABEL]: task.nodeId ?? '',
          [SERVICE_ID_LABEL]: task.serviceId,
          [SERVICE_NAME_LABEL]: service?.Spec.Name ?? '',
          'com.docker.swarm.task': '',
          [TASK_ID_LABEL]: task.id,
          'com.docker.swarm.task.name': name,
        },
        State:
          State === 'running' && cluster.pausedContainerIds.has(task.containerId ?? '') ? 'paused' : State,
        Status: State === 'running' ? `Up ${minutes} minutes` : `Exited (${task.exitCode})`,
        SizeRw: 100_000 + (hash32(task.id, 2) % 9_000_000),
        finishedAt: State === 'exited' ? task.since : '0001-01-01T00:00:00Z',
        oomKilled: memory > 0 && task.err === 'task: non-zero exit (137)',
        isUnhealthy: task.err?.includes('unhealthy container') ?? false,
        HostConfig: { NetworkMode: 'default', Memory: memory },
        NetworkSettings: { Networks: {} },
        Mounts: volumeMountsOf(task).map(({ Source, Target = '' }) => ({
          Type: 'volume',
          Name: Source || hash('sha256', `${task.id}${Target}`),
          Destination: Target ?? '',
          Driver: 'local',
          RW: true,
        })),
      }
    })
}
