// Lists the volumes and containers on a node.
import { z } from 'zod'
import type { NodeVolume } from '#shared/model/data/volume.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { maskOptions } from '#shared/storage/volumeOptions.ts'
import { getContainerProject, SERVICE_NAME_LABEL } from '#shared/util/dockerLabels.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readDiskUsage } from '#core/docker/diskUsage.ts'
import { list, parseRecord, text, numberOrZero } from '#core/docker/fieldSchemas.ts'
import { listVolumes } from '#core/docker/api/volumes.ts'
import { listContainers } from '#core/docker/api/containers.ts'
import { passwordFingerprint } from '../shares/passwordFingerprint.ts'
import { FILE_HELPER_LABEL, isPassiveFileHelper } from '#core/containers/fileHelpers.ts'

const stringMap = z
  .record(z.string(), z.string())
  .nullish()
  .transform((value) => value ?? {})
const volumeRecord = z.object({
  Name: z.string().min(1),
  Driver: text,
  Mountpoint: text,
  CreatedAt: z.string().nullish(),
  Labels: stringMap,
  Options: stringMap,
  UsageData: z.object({ Size: z.number().nullish() }).nullish(),
  ClusterVolume: z.object({ ID: z.string() }).nullish(),
})
const containerRecord = z.object({
  Id: z.string(),
  Names: list(z.string()),
  Image: text,
  ImageID: text,
  State: text,
  Labels: stringMap,
  SizeRw: numberOrZero,
  NetworkSettings: z
    .object({ Networks: z.record(z.string(), z.object({ NetworkID: text }).nullable()).nullish() })
    .nullish(),
  Mounts: list(
    z.object({ Type: text, Name: text, Source: text, Destination: text, RW: z.boolean().nullish() }),
  ),
  Ports: list(z.object({ PublicPort: numberOrZero, Type: text })),
})

export type EngineVolume = Omit<NodeVolume, 'nodeId' | 'hostname'> & {
  readonly name: string
  /** A hash of the passwords in the volume's options, for comparing them. It never leaves the main process. */
  readonly passwordMark: string
  /**
   * The ID of a cluster (CSI) volume. Every manager lists these volumes. Null for a volume that belongs to
   * one node.
   */
  readonly clusterId: string | null
}

export interface EngineContainer {
  readonly id: string
  readonly name: string
  /** Null for a standalone container. */
  readonly service: string | null
  /** The container's Compose project, if it has one. */
  readonly project?: string
  /** Omitted for a task. */
  readonly labels?: Readonly<Record<string, string>>
  readonly running: boolean
  /** True if the container's state is `exited` or `dead`. */
  readonly ended: boolean
  /** The image reference that the container was created with. `imageId` is the resolved image ID. */
  readonly image: string
  readonly imageId: string
  /** The size of the writable layer, or 0 if sizes were not requested. */
  readonly sizeBytes: number
  /** The names and IDs of the container's networks. For a stopped container, lists the networks it would join. */
  readonly networks: readonly string[]
  /** The names of the volumes that the container mounts. */
  readonly volumes: readonly string[]
  /** The mount path of each anonymous volume, by volume name. Omitted if the container has no anonymous volumes. */
  readonly anonymousTargets?: ReadonlyMap<string, string>
  /** Only for a standalone container: the paths at which it can write to each volume. */
  readonly writtenVolumes?: ReadonlyArray<{ readonly name: string; readonly target: string }>
  /** Omitted if the container has no bind mounts. */
  readonly binds?: ReadonlyArray<{
    readonly source: string
    readonly target: string
    readonly readOnly: boolean
  }>
  /** Ports that are published on the node, such as `80/tcp`. */
  readonly ports: readonly string[]
}

/** Lists all containers on the node, including stopped containers. */
export async function listNodeContainers(
  engine: Engine,
  signal: AbortSignal,
  includeSizes = false,
): Promise<EngineContainer[]> {
  const response = await listContainers(engine, signal, { all: true, size: includeSizes })
  return response.flatMap((each) => {
    if (isPassiveFileHelper(each)) return []
    const container = parseRecord(containerRecord, each, 'a container')
    const { Id, Names, State, Labels, Mounts, Ports, NetworkSettings } = container
    const anonymous = Mounts.filter(({ Name }) => /^[0-9a-f]{64}$/.test(Name))
    const binds = Mounts.filter(({ Type }) => Type === 'bind').map(({ Source, Destination, RW }) => ({
      source: Source,
      target: Destination,
      readOnly: RW === false,
    }))
    const writtenVolumes = Mounts.flatMap(({ Name, Destination, RW }) =>
      Name === '' || RW === false ? [] : { name: Name, target: Destination },
    )
    const project = getContainerProject(Labels)
    return {
      ...(project !== undefined && { project }),
      ...(!(SERVICE_NAME_LABEL in Labels) && { labels: Labels, writtenVolumes }),
      ...(binds.length > 0 && { binds }),
      ...(anonymous.length === 0
        ? {}
        : { anonymousTargets: new Map(anonymous.map(({ Name, Destination }) => [Name, Destination])) }),
      id: Id,
      name: (Names[0] ?? Id.slice(0, 12)).replace(/^\//, ''),
      service: Labels[SERVICE_NAME_LABEL] ?? null,
      running: State === 'running',
      ended: State === 'exited' || State === 'dead',
      image: container.Image,
      imageId: container.ImageID,
      sizeBytes: container.SizeRw,
      networks: Object.entries(NetworkSettings?.Networks ?? {}).flatMap(([name, network]) => [
        name,
        network?.NetworkID ?? '',
      ]),
      volumes: Mounts.flatMap((mount) => (mount.Type === 'volume' && mount.Name !== '' ? [mount.Name] : [])),
      // Skip ports that are exposed but not published.
      ports: Ports.flatMap(({ PublicPort, Type }) => (PublicPort === 0 ? [] : [`${PublicPort}/${Type}`])),
    }
  })
}

/**
 * @param includeSizes if true, also measures the volumes. This is slow, because Docker scans every file.
 * @param containers the node's containers. Pass this to avoid a second request if they are already being listed.
 */
export async function listNodeVolumes(
  engine: Engine,
  includeSizes: boolean,
  signal: AbortSignal,
  containers: Promise<readonly EngineContainer[]> = listNodeContainers(engine, signal),
): Promise<EngineVolume[]> {
  const [volumes, allContainers, usage] = await Promise.all([
    listVolumes(engine, signal),
    containers,
    includeSizes ? readDiskUsage(engine, ['volume'], signal) : null,
  ])
  const users = usersByVolume(allContainers)
  const sizeOf = new Map(
    parseVolumes(usage?.volumes ?? []).flatMap(({ Name, UsageData }) =>
      typeof UsageData?.Size === 'number' && UsageData.Size >= 0 ? [[Name, UsageData.Size] as const] : [],
    ),
  )
  return parseVolumes(volumes).map((each) => ({
    name: each.Name,
    driver: each.Driver === '' ? 'local' : each.Driver,
    options: maskOptions(each.Options),
    passwordMark: passwordFingerprint(each.Options),
    clusterId: each.ClusterVolume?.ID ?? null,
    labels: each.Labels,
    mountpoint: each.Mountpoint,
    // Omit the creation time of a mounted share, because some Docker versions report its modification time instead.
    createdAt: isShare(each) && users.has(each.Name) ? null : (each.CreatedAt ?? null),
    sizeBytes: sizeOf.get(each.Name) ?? null,
    users: users.get(each.Name) ?? [],
  }))
}

const isShare = ({ Driver, Options }: z.infer<typeof volumeRecord>): boolean =>
  ['nfs', 'cifs'].includes(volumeKind(Driver, Options))

const parseVolumes = (response: readonly unknown[]): Array<z.infer<typeof volumeRecord>> =>
  response
    .map((each) => parseRecord(volumeRecord, each, 'a volume'))
    .filter(({ Labels }) => !(FILE_HELPER_LABEL in Labels))

function usersByVolume(containers: readonly EngineContainer[]): ReadonlyMap<string, NodeVolume['users']> {
  const users = new Map<string, Array<NodeVolume['users'][number]>>()
  for (const { id, name, service, running, volumes, anonymousTargets } of containers) {
    for (const volume of volumes) {
      const volumeUsers = users.get(volume) ?? []
      users.set(volume, volumeUsers)
      const target = anonymousTargets?.get(volume)
      volumeUsers.push({ container: id, name, service, running, ...(target === undefined ? {} : { target }) })
    }
  }
  return users
}
