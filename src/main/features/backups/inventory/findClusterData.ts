// Classifies a cluster's data as databases to dump, volumes to copy as files, or unsupported mounts.
import type { ClusterData, UnsupportedMount } from '#shared/storage/backup.ts'
import type { DatabaseKind } from '#shared/model/data/databaseStorage.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { NodeReadStatus, NodeVolume, Volume } from '#shared/model/data/volume.ts'
import { baseImageOf } from '#shared/databases/databaseStorage.ts'
import { readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { isScratch } from '#core/containers/scratchContainers.ts'
import { backupLabel } from '../databases/databaseImages.ts'
import { shareOf } from '#shared/storage/shareLocation.ts'
import type { DataInstance, DataVolume } from './hostPathData.ts'
import { isSystemPath } from '#shared/storage/classifyMount.ts'
import { cleanPath } from '#shared/storage/hostPaths.ts'
import { nodeReference } from '#shared/swarm/nodeIdentity.ts'

export interface DataSnapshot {
  /** Unreachable nodes are listed with their error. Their volumes may be missing from `data`. */
  readonly nodes: readonly NodeReadStatus[]
  readonly data: readonly ClusterData[]
  /** The copies that `data` omits, because their services have the current data on another node. */
  readonly oldCopies?: ReadonlyArray<{ readonly name: string; readonly node: string }>
  readonly unsupported: readonly UnsupportedMount[]
  readonly ended: boolean
}

/** A mount in a service's spec that is not a named volume. */
export interface OtherMount {
  readonly serviceId: string
  readonly type: string
  readonly source: string
  readonly target: string
}

export type SwarmObjects = Pick<ClusterState, 'services' | 'tasks' | 'nodes'>

export const isExcluded = ({ labels }: Pick<Service, 'labels'>): boolean => labels[backupLabel] === 'false'

/** Returns databases, then volumes, each sorted by name. */
export function findData(state: SwarmObjects, volumes: readonly DataVolume[]): ClusterData[] {
  const databases = [...state.services.values()].flatMap((service) =>
    service.database?.dumped === true ? [databaseData(service, service.database.kind, state, volumes)] : [],
  )
  const files = volumes.flatMap((volume) =>
    isAnonymous(volume)
      ? []
      : volumeData(withoutDumped({ ...volume, on: volume.on.filter(needsOwnBackup) }, state), state),
  )
  return [...databases.toSorted(byName), ...files.toSorted(byName)]
}

/**
 * Backups skip anonymous volumes, because each new task gets a fresh volume. A volume does not count as
 * anonymous if a service mounts it by name.
 */
const isAnonymous = ({ anonymous, services }: Volume): boolean => anonymous && services.length === 0

const needsOwnBackup = (on: DataInstance): boolean => on.class !== 'system' && on.isCovered !== true

const byName = (a: ClusterData, b: ClusterData): number =>
  a.name.localeCompare(b.name) || (a.node ?? '').localeCompare(b.node ?? '')

function databaseData(
  service: Service,
  kind: DatabaseKind,
  { tasks, nodes }: SwarmObjects,
  volumes: readonly DataVolume[],
): ClusterData {
  const running = [...tasks.values()].find(
    ({ serviceId, phase }) => serviceId === service.id && phase === 'running',
  )
  const node = running?.nodeId ?? null
  const volume = volumes.find(({ name }) => name === service.database?.mount?.source)
  const on = volume?.on.find(({ nodeId }) => nodeId === node)
  return {
    source: { kind: 'database', service: service.name },
    kind,
    name: service.name,
    services: [service.name],
    stack: service.stack,
    node: node === null ? null : (nodes.get(node)?.hostname ?? node),
    image: service.image,
    version: parseImage(baseImageOf(service.image, service.labels)).tag,
    sizeBytes: on?.sizeBytes ?? null,
    // A database that is added again may reuse its volume. An upgrade or a restore keeps the service.
    ...(on?.createdAt &&
      readDatabaseRecord(service.labels) && {
        createdAt:
          Date.parse(on.createdAt) < Date.parse(service.createdAt) ? on.createdAt : service.createdAt,
      }),
    ...(on?.missingMount && { missingMount: on.missingMount }),
    excluded: isExcluded(service),
  }
}

export const servicesOf = (volume: Volume, { services }: SwarmObjects): Service[] => [
  ...new Set(volume.services.flatMap(({ id }) => services.get(id) ?? [])),
]

export const isRunningOn = ({ users }: NodeVolume): boolean =>
  users.some((user) => user.running && !isScratch(user))

/** A shared host folder is identified by its path, because each node may reach the file server under another name. */
export const shareAt = ({ driver, options, hostPath, class: kind }: DataInstance): string | null =>
  hostPath !== undefined && kind === 'shared' ? hostPath : shareOf(driver, options)

/**
 * Leaves out data that a database dump already covers. Local volumes with the same name on other nodes hold
 * different data, so they are still backed up if a running container uses them.
 */
function withoutDumped(volume: DataVolume, state: SwarmObjects): DataVolume {
  const databases = servicesOf(volume, state).filter(({ database }) => database?.dumpedVolume === volume.name)
  if (databases.length === 0) return volume
  const hasDatabase = ({ users }: NodeVolume): boolean =>
    users.some(({ service, running }) => running && databases.some(({ name }) => name === service))
  const on = volume.on.filter((each) => isRunningOn(each) && !hasDatabase(each) && shareAt(each) === null)
  return { ...volume, on }
}

/** Returns one entry for each live copy of the volume, or a single entry for a network share. */
export function volumeData(volume: DataVolume, state: SwarmObjects): ClusterData[] {
  const running = volume.on.filter(isRunningOn)
  // The data that a running service has left has its own status. See `matchLeftData`.
  const left = servicesOf(volume, state).flatMap(({ withoutData }) => (running.length > 0 ? withoutData : []))
  const idle = volume.on.filter(
    (each) =>
      !running.includes(each) &&
      volume.liveNodes?.includes(each.nodeId) &&
      !left.some(({ node }) => node === each.nodeId),
  )
  return [...running, ...idle].filter(isFirstOfShare).map((each) => describeVolume(volume, each, state))
}

/** The nodes that have the same data as `on`, and have its share or disk mounted. */
export const findReaders = (volume: DataVolume, on: DataInstance): DataInstance[] =>
  (shareAt(on) === null ? [on] : volume.on).filter(
    (each) => shareAt(each) === shareAt(on) && each.missingMount === undefined,
  )

export function describeVolume(volume: DataVolume, on: DataInstance, state: SwarmObjects): ClusterData {
  const { name, stack } = volume
  const users = servicesOf(volume, state)
  const node = state.nodes.get(on.nodeId)
  return {
    source: { kind: 'volume', volume: name, node: node ? nodeReference(node, state.nodes) : on.nodeId },
    kind: 'volume',
    name,
    services: users.map((service) => service.name),
    stack,
    node: on.hostname,
    image: users[0]?.image ?? on.containers?.[0]?.image ?? null,
    version: null,
    sizeBytes: on.sizeBytes,
    excluded: isExcluded(on) || on.class === 'disposable' || (users.length > 0 && users.every(isExcluded)),
    share: shareAt(on),
    ...(on.hostPath !== undefined && { hostPath: on.hostPath }),
    ...(on.containers && { containers: on.containers.map((each) => each.name) }),
    ...(on.databaseContainers && { databaseContainers: on.databaseContainers }),
    ...(on.isFile === true && { isFile: true }),
    ...(on.missingMount && findReaders(volume, on).length === 0 && { missingMount: on.missingMount }),
  }
}

/**
 * A `filter` callback that keeps only the first volume of each network share, because a share has the same
 * files on every node. Volumes that are not shares are always kept.
 */
function isFirstOfShare(volume: NodeVolume, index: number, all: readonly NodeVolume[]): boolean {
  const share = shareAt(volume)
  return share === null || all.findIndex((each) => shareAt(each) === share) === index
}

const UNSUPPORTED_KINDS: Readonly<Record<string, UnsupportedMount['kind']>> = {
  bind: 'bind',
  volume: 'anonymous',
  cluster: 'cluster',
}

/**
 * Lists the mounts that cannot be backed up, sorted by service and path. Anonymous volumes that an image
 * declares are not in the service spec, so they are found through running containers.
 */
export function findUnsupported(
  { services }: SwarmObjects,
  volumes: readonly Volume[],
  mounts: readonly OtherMount[],
): UnsupportedMount[] {
  const ids = new Map([...services.values()].map(({ id, name }) => [name, id]))
  const declared = volumes
    .filter(isAnonymous)
    .flatMap(({ on }) => on.flatMap(({ users }) => users))
    .flatMap(({ service, running, target }): OtherMount[] =>
      running && service !== null && target !== undefined
        ? [{ serviceId: ids.get(service) ?? '', type: 'volume', source: '', target }]
        : [],
    )
  const found = new Map<string, UnsupportedMount>()
  for (const { serviceId, type, source, target } of [...declared, ...mounts]) {
    const service = services.get(serviceId)
    const kind = UNSUPPORTED_KINDS[type]
    const path = target.replace(/(?<=.)\/+$/, '')
    if (service === undefined || kind === undefined || isDumped(service, path)) continue
    // Only bind mounts with a template cannot be backed up, because their path differs between tasks.
    if (kind === 'bind' && (!source.includes('{{') || isSystemPath(cleanPath(source)))) continue
    const { name, stack } = service
    const mount = { service: name, stack, kind, source: source || null, target: path }
    found.set(`${name} ${path}`, { ...mount, excluded: isExcluded(service) })
  }
  return [...found].sort(([a], [b]) => a.localeCompare(b)).map(([, mount]) => mount)
}

/** The image declares this volume. Only a config server uses it, as its data folder. */
const MONGODB_CONFIG_FOLDER = '/data/configdb'

/**
 * Whether a database dump covers the mount's data. Returns false for a service with several replicas, because
 * only one task is dumped.
 */
const isDumped = ({ database, mode }: Service, target: string): boolean =>
  database?.dumped === true &&
  (database.mountAt === target || (database.kind === 'mongodb' && target === MONGODB_CONFIG_FOLDER)) &&
  mode.kind === 'replicated' &&
  mode.replicas <= 1

export const describeMount = ({ service, kind, source, target }: UnsupportedMount): string =>
  `${service} at ${target} (${{ bind: `bind mount of ${source}`, anonymous: 'anonymous volume', cluster: `cluster volume ${source}` }[kind]})`

/** Finds the shares of services whose Docker volume is on no node, as after a prune or the loss of a node. */
export const findUnmountedShares = (state: SwarmObjects, volumes: readonly Volume[]) =>
  volumes.flatMap((volume) => {
    const { name, stack, kind, on } = volume
    // Nodes list only the expanded form of a templated name, such as one with {{.Task.Slot}}.
    if (on.length > 0 || (kind !== 'nfs' && kind !== 'cifs') || name.includes('{{')) return []
    const users = servicesOf(volume, state)
    const user = users.find((each) => !isExcluded(each))
    if (user === undefined) return []
    return {
      // Any node can read a share.
      source: { kind: 'volume', volume: name, node: state.nodes.keys().next().value ?? '' },
      kind: 'volume',
      name,
      services: users.map((each) => each.name),
      stack: stack ?? user.stack,
      node: null,
      image: user.image,
      version: null,
      sizeBytes: null,
      excluded: false,
      share: volume.services.map(({ options }) => shareOf('local', options)).find(Boolean) ?? null,
      missingMount: {
        message: `The shared volume ${name} was not found on any reachable node.`,
        hint: `Start ${user.name}, or exclude it with the service label swarmdeck.backup=false.`,
      },
    } satisfies ClusterData
  })
