// Groups the volumes of all nodes by name. Each group lists the differences between nodes, the services
// that use the volume and any mount failures.
import type { FailedMount, NodeVolume, Volume, VolumeFailure } from '#shared/model/data/volume.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { parseMountFailure, withoutMountPasswords } from '#core/state/health/mountFailure.ts'
import { stackOf } from '#core/docker/fieldSchemas.ts'
import type { EngineVolume } from './nodeVolumes.ts'
import type { MountingService, ServiceMounts } from '../mounts/serviceMounts.ts'

type VolumeOnNode = EngineVolume & Pick<NodeVolume, 'nodeId' | 'hostname'>

/** Includes volumes that a service mounts but no node has yet. Sorted by name, with anonymous volumes last. */
export function groupVolumes(
  found: readonly VolumeOnNode[],
  mounts: ServiceMounts,
  state: Pick<ClusterState, 'tasks' | 'services' | 'nodes' | 'shares'>,
): Volume[] {
  const instances = Map.groupBy(found.filter(isFirstOccurrence), ({ name }) => name)
  const failures = findMountFailures(mounts, state)
  const spaces = new Map(
    (state.shares ?? []).flatMap(({ volumes, totalBytes, freeBytes }) =>
      totalBytes === null ? [] : volumes.map((name) => [name, { space: { totalBytes, freeBytes } }] as const),
    ),
  )
  const problems = new Map(
    (state.shares ?? []).flatMap(({ volumes, problem, isStale }) =>
      problem === null
        ? []
        : volumes.map((name) => [name, { shareProblem: problem, ...(isStale && { isStale }) }] as const),
    ),
  )
  return [...new Set([...instances.keys(), ...mounts.keys()])]
    .map((name) =>
      toVolume(name, instances.get(name) ?? [], mounts.get(name) ?? [], failures.get(name) ?? []),
    )
    .map((volume) => ({ ...volume, ...spaces.get(volume.name), ...problems.get(volume.name) }))
    .sort((a, b) => Number(a.anonymous) - Number(b.anonymous) || a.name.localeCompare(b.name))
}

/** Every manager lists the same cluster volume, so keep only its first occurrence. */
const isFirstOccurrence = (
  { clusterId }: VolumeOnNode,
  index: number,
  all: readonly VolumeOnNode[],
): boolean => clusterId === null || all.findIndex((each) => each.clusterId === clusterId) === index

function toVolume(
  name: string,
  instances: readonly VolumeOnNode[],
  services: readonly MountingService[],
  failures: VolumeFailure[],
): Volume {
  const [first] = instances
  const driver = first?.driver ?? 'local'
  const options = first?.options ?? services[0]?.options ?? {}
  const stacks = new Set(instances.map(({ labels }) => stackOf(labels)).filter((stack) => stack !== null))
  return {
    name,
    anonymous: /^[0-9a-f]{64}$/.test(name),
    stack: [...stacks][0] ?? findCommonStack(services),
    kind: volumeKind(driver, options),
    on: instances.toSorted((a, b) => a.hostname.localeCompare(b.hostname)),
    services: [...services],
    differs: findDifferences(instances),
    drifted: [
      ...new Set(
        services
          .filter(({ options: requested }) => Object.keys(requested).length > 0)
          .flatMap((service) =>
            instances.flatMap((volume) => findDifferences([volume, { ...service, driver: volume.driver }])),
          ),
      ),
    ],
    failures,
  }
}

/** An unlabeled volume belongs to a stack if only that stack's services mount it. */
function findCommonStack([first, ...others]: readonly MountingService[]): string | null {
  return first !== undefined && others.every(({ stack }) => stack === first.stack) ? first.stack : null
}

/** Returns the differing option keys, plus `driver` and `password` if those differ. */
function findDifferences(
  all: readonly Pick<EngineVolume, 'driver' | 'options' | 'passwordMark'>[],
): string[] {
  const keys = new Set(all.flatMap(({ options }) => Object.keys(options)))
  const isMixed = (values: readonly (string | undefined)[]): boolean => new Set(values).size > 1
  const differs = [
    ...(isMixed(all.map(({ driver }) => driver)) ? ['driver'] : []),
    ...[...keys].filter((key) => isMixed(all.map(({ options }) => options[key]))).sort(),
    ...(isMixed(all.map(({ passwordMark }) => passwordMark)) ? ['password'] : []),
  ]
  return [...new Set(differs)]
}

/**
 * Returns the tasks' mount failures by volume name. A Docker error that names no volume is included only if
 * the service has exactly one volume.
 */
export function findMountFailures(
  mounts: ServiceMounts,
  { tasks, services, nodes }: Pick<ClusterState, 'tasks' | 'services' | 'nodes'>,
): ReadonlyMap<string, VolumeFailure[]> {
  const found = new Map<string, VolumeFailure[]>()
  for (const task of tasks.values()) {
    if (task.phase !== 'failed' || task.error === null) continue
    const failure = parseMountFailure(task.error)
    if (failure === null) continue
    const mounted = [...mounts].filter(([, users]) => users.some(({ id }) => id === task.serviceId))
    const name = failure.volume ?? (mounted.length === 1 ? mounted[0]?.[0] : undefined)
    if (name === undefined) continue
    const list = found.get(name) ?? []
    found.set(name, list)
    list.push({
      service: services.get(task.serviceId)?.name ?? task.serviceId,
      hostname: task.nodeId === null ? null : (nodes.get(task.nodeId)?.hostname ?? null),
      at: task.since,
      plain: failure.cause.charAt(0).toUpperCase() + failure.cause.slice(1),
      engine: withoutMountPasswords(task.error),
    })
  }
  return found
}

/** Returns the mount failures of a stack's services, newest first. */
export function failedMountsOf(
  stack: string,
  mounts: ServiceMounts,
  state: Pick<ClusterState, 'tasks' | 'services' | 'nodes'>,
): FailedMount[] {
  const stackServices = new Set(
    [...state.services.values()].filter((each) => each.stack === stack).map(({ name }) => name),
  )
  return [...findMountFailures(mounts, state)]
    .flatMap(([volume, failures]) => failures.map((failure) => ({ ...failure, volume })))
    .filter(({ service }) => stackServices.has(service))
    .sort((a, b) => Date.parse(b.at) - Date.parse(a.at))
}
