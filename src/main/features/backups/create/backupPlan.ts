// Plans a backup without side effects. Lists the data to read, the unreadable data and the excluded data.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError, type AppErrorData } from '#shared/errors.ts'
import {
  includesType,
  isLeftOut,
  type ClusterData,
  type DataSource,
  type UnsupportedMount,
} from '#shared/storage/backup.ts'
import { type Service, localData } from '#shared/model/swarm/service.ts'
import type { NodeReadStatus, Volume } from '#shared/model/data/volume.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { StoredBackup } from '../backupTypes.ts'
import {
  findReaders,
  describeVolume,
  findData,
  findUnmountedShares,
  findUnsupported,
  isExcluded,
  isRunningOn,
  servicesOf,
  shareAt,
  volumeData,
  type OtherMount,
  type SwarmObjects,
} from '../inventory/findClusterData.ts'
import { dataIdOf, dataIdOfBackup } from '../inventory/backupIdentity.ts'
import type { DataInstance, DataVolume } from '../inventory/hostPathData.ts'
import { findOmittedPaths } from '../inventory/nestedPaths.ts'
import { cleanSource, isHostPath } from '#shared/storage/hostPaths.ts'
import { isStopped } from '#shared/model/swarm/stoppedService.ts'
import { missingMountError } from '#core/state/health/missingMounts.ts'
import { resolveNode } from '#shared/swarm/nodeIdentity.ts'
import { matchLeftData } from '../inventory/leftData.ts'

export type BackupAction = ActionOf<'backup.create'>

type EarlierBackup = Pick<StoredBackup, 'dataId' | 'kind' | 'name' | 'node' | 'volume' | 'service'>

export interface Inventory {
  readonly state: SwarmObjects
  readonly nodes: readonly NodeReadStatus[]
  /** Includes bind mounts. */
  readonly volumes: readonly DataVolume[]
  /** The host paths that only standalone containers write to. */
  readonly containerMounts?: readonly DataVolume[]
  readonly mounts: readonly OtherMount[]
}

/** A service or standalone container whose image does not identify it as a database. */
export interface UnknownDatabase {
  readonly name: string
  /** The value of the label that would make a backup dump it, if there is one. */
  readonly kind: string | null
}

export interface VolumeItem {
  readonly kind: 'volume'
  readonly data: ClusterData
  readonly volume: Volume
  /** Nodes that can read the volume, in order of preference. Only a network share has more than one. */
  readonly readers: readonly [DataInstance, ...DataInstance[]]
  /** Where running containers have this data mounted, as pairs of volume name and node. */
  readonly uses: ReadonlyArray<{ readonly volume: string; readonly on: DataInstance }>
  /** The services that the backup may stop. For a bind mount, these are only the services that write to it. */
  readonly services: readonly Service[]
  /**
   * The running databases that store their files in this volume. They are paused during the backup even if
   * other services keep running.
   */
  readonly databases: readonly Service[]
  readonly unknownDatabases?: readonly UnknownDatabase[]
  /** True if no service or container uses the volume on this node. */
  readonly isUnused: boolean
  /** The paths inside a host folder whose data the backup omits. */
  readonly omitted?: readonly string[]
  /** An error to report if the service has moved to another volume that this backup does not include. */
  readonly abandoned?: AppError
}

export type BackupItem =
  | { readonly kind: 'database'; readonly data: ClusterData; readonly service: Service }
  | VolumeItem
  /** Data that cannot be read. If `nodeId` is set, the item represents all volumes on that node. */
  | {
      readonly kind: 'missing'
      readonly name: string
      readonly nodeId?: string
      /** The hostname of the node that had the live copy. Backups from other nodes are of old copies. */
      readonly lostOn?: string
      readonly error: AppError
    }

export interface BackupPlan {
  readonly items: readonly BackupItem[]
  /** The names of the volumes, databases and mounts that a label or the action's `exclude` leaves out. */
  readonly excluded: readonly string[]
  /** The bind mounts of the services that the action does not ask for. */
  readonly skippedPaths: readonly string[]
  /** The folders of standalone containers that a backup of all data does not ask for. */
  readonly skippedContainerPaths?: readonly string[]
  readonly unsupported: readonly UnsupportedMount[]
  /** Hostnames of down nodes that were skipped because they hold no service data. */
  readonly skippedNodes: readonly string[]
}

interface Context extends Inventory {
  readonly all: readonly ClusterData[]
  /** True if services are paused or stopped during the backup, which makes database files safe to copy. */
  readonly isQuiesced: boolean
}

/**
 * Data that is deleted or unreachable does not cause an error. The plan lists it as a `missing` item and
 * still backs up the remaining data.
 */
export function planBackup(
  inventory: Inventory,
  {
    sources,
    stack,
    meanwhile,
    reportedServices = [],
    hostFolders = true,
    containerFolders,
    exclude: requested = [],
  }: Pick<
    BackupAction,
    'sources' | 'stack' | 'meanwhile' | 'reportedServices' | 'hostFolders' | 'containerFolders' | 'exclude'
  >,
  earlierBackups: readonly EarlierBackup[] = [],
): BackupPlan {
  const { state, volumes, containerMounts = [], mounts } = inventory
  const context = {
    ...inventory,
    all: findData(state, [...volumes, ...containerMounts]),
    isQuiesced: meanwhile !== 'run',
  }
  const unsupported = findUnsupported(state, volumes, mounts)
  const exclude = requested.map(cleanSource)
  const withOmitted = (item: BackupItem): BackupItem => {
    const omitted = item.kind === 'volume' ? findOmittedPaths(item.readers[0], exclude, volumes) : []
    return item.kind === 'volume' && omitted.length > 0 ? { ...item, omitted } : item
  }
  const listPaths = (all: readonly ClusterData[]): string[] => [
    ...new Set(all.flatMap((each) => (isHostPath(each.name) && !isLeftOut(each, exclude) ? each.name : []))),
  ]
  if (sources.length > 0) {
    const items = withoutDuplicates(sources.flatMap((source) => itemsOf(source, context)))
    const services = new Set(items.flatMap((item) => (item.kind === 'missing' ? [] : item.data.services)))
    const reported = [...state.services.values()].filter(({ name }) => reportedServices.includes(name))
    return {
      items: [
        ...items.map((item) => markAbandoned(withOmitted(item), items, state, earlierBackups)),
        ...checkUnreadNodes(reported, false, context).failed,
        ...planLostVolumes(reported, context),
      ],
      excluded: [],
      skippedPaths: listPaths(
        context.all.filter(
          (each) =>
            each.services.some((name) => services.has(name) || reportedServices.includes(name)) &&
            !items.some((item) => nameOf(item) === each.name),
        ),
      ),
      unsupported: unsupported.filter(
        ({ service, excluded }) => reportedServices.includes(service) || (services.has(service) && !excluded),
      ),
      skippedNodes: [],
    }
  }
  const isInScope = (each: { readonly stack: string | null }): boolean =>
    stack === undefined || each.stack === stack
  const services = [...state.services.values()].filter((each) => isInScope(each) && !isExcluded(each))
  // Also include every volume that the stack's services mount, even if the volume belongs to another stack or
  // to no stack.
  const names = new Set([...state.services.values()].filter(isInScope).map(({ name }) => name))
  const data = context.all.filter((each) => isInScope(each) || each.services.some((name) => names.has(name)))
  const unsupportedInScope = unsupported.filter(isInScope)
  const { failed, skippedNodes } = checkUnreadNodes(services, stack === undefined, context)
  // A stopped service does not create its share's volume, so every retry would fail too.
  const idleShares = findUnmountedShares(state, volumes).filter(
    (share) =>
      services.some(({ name }) => share.services.includes(name)) &&
      state.services.values().every((each) => !share.services.includes(each.name) || isScaledToZero(each)),
  )
  const skipped = [...exclude, ...idleShares.map(({ name }) => name)]
  const items = withoutDuplicates([
    ...data.flatMap((each) =>
      isLeftOut(each, exclude) || !includesType({ hostFolders, containerFolders }, each)
        ? []
        : itemsOf(each.source, context),
    ),
    ...(failed.length > 0
      ? failed
      : planUnmountedShares(services, context).filter((item) => !skipped.includes(nameOf(item)))),
    ...planLostVolumes(services, context).filter((item) => !exclude.includes(nameOf(item))),
  ]).map(withOmitted)
  const containerPaths = listPaths(data.filter(({ containers }) => containers !== undefined))
  return {
    items,
    skippedPaths: hostFolders ? [] : listPaths(data.filter(({ containers }) => containers === undefined)),
    ...(containerFolders === undefined &&
      containerPaths.length > 0 && { skippedContainerPaths: containerPaths }),
    excluded: [
      ...(containerFolders === false ? containerPaths : []),
      ...new Set(data.flatMap((each) => (isLeftOut(each, exclude) ? each.name : []))),
      ...idleShares.map((share) => `${share.name} (until ${share.services.join(' or ')} starts)`),
      ...listWritersOfDumped(services, items, context),
      ...unsupportedInScope.flatMap(({ service, target, excluded }) =>
        excluded ? `${service} at ${target}` : [],
      ),
    ],
    unsupported: unsupportedInScope.filter(({ excluded }) => !excluded),
    skippedNodes,
  }
}

const isScaledToZero = (service: Service): boolean =>
  isStopped(service) || (service.mode.kind === 'replicated' && service.mode.replicas === 0)

/** Lists other services that write to a dumped database's volume. Only the dump is saved, so their files are not. */
const listWritersOfDumped = (
  services: readonly Service[],
  items: readonly BackupItem[],
  { state, volumes }: Context,
): string[] =>
  volumes.flatMap((volume) => {
    const databases = servicesOf(volume, state).filter(
      ({ database }) => database?.dumpedVolume === volume.name,
    )
    if (databases.length === 0 || items.some((item) => item.kind === 'volume' && item.volume === volume))
      return []
    return volume.services.flatMap(({ id, name, target, readOnly }) =>
      !readOnly && services.some((each) => each.id === id && !databases.includes(each))
        ? `${name} at ${target}`
        : [],
    )
  })

export const nameOf = (item: BackupItem | undefined): string =>
  item === undefined ? '' : item.kind === 'missing' ? item.name : item.data.name

/** Merges items that refer to the same data, such as a network share that is mounted on two nodes. */
function withoutDuplicates(items: readonly BackupItem[]): BackupItem[] {
  const groups = Map.groupBy(items, (item) => (item.kind === 'missing' ? item : dataIdOf(item.data)))
  return [...groups.values()].flatMap(([first, ...others]) =>
    first === undefined ? [] : others.reduce(mergeUsers, first),
  )
}

/**
 * Merges two backup items whose volumes point to the same network share. The backup then pauses or stops the
 * services that use either volume.
 */
function mergeUsers(item: BackupItem, other: BackupItem): BackupItem {
  if (item.kind !== 'volume' || other.kind !== 'volume') return item
  const services = [...new Set([...item.services, ...other.services])]
  return {
    ...item,
    data: { ...item.data, services: services.map(({ name }) => name) },
    services,
    databases: [...new Set([...item.databases, ...other.databases])],
    isUnused: item.isUnused && other.isUnused,
    uses: [...item.uses, ...other.uses.filter(({ on }) => !item.uses.some((use) => use.on === on))],
  }
}

const missingItem = (name: string, error: AppError): BackupItem => ({ kind: 'missing', name, error })

function itemsOf(source: DataSource, context: Context): BackupItem[] {
  const items =
    source.kind === 'database' ? databaseItems(source.service, context) : [planVolume(source, context)]
  return items.map((item) =>
    item.kind !== 'missing' && item.data.missingMount !== undefined
      ? missingItem(item.data.name, missingMountError(item.data.missingMount))
      : item,
  )
}

/** Plans a database dump. If the database is stopped or cannot be dumped, its volumes are backed up instead. */
function databaseItems(reference: string, { state, volumes, all }: Context): BackupItem[] {
  const failed = (code: 'engine.notFound' | 'engine.conflict', text: string, hint: string): BackupItem[] => [
    missingItem(reference, new AppError(code, text, { hint })),
  ]
  const service = [...state.services.values()].find(({ id, name }) => id === reference || name === reference)
  if (service === undefined)
    return failed(
      'engine.notFound',
      `The service ${reference} no longer exists.`,
      'Deploy the service again, or remove it from the backup.',
    )
  const { database } = service
  if (database === undefined)
    return failed(
      'engine.conflict',
      `${service.name} does not run a database that Swarmdeck recognizes.`,
      'Back up its volumes, or set the service label “swarmdeck.backup” to the database type, such as postgres.',
    )
  const data = all.find((each) => each.source.kind === 'database' && each.name === service.name)
  if (data !== undefined && data.node !== null) return [{ kind: 'database', data, service }]
  const files = volumes
    .filter(
      (volume) =>
        servicesOf(volume, state).includes(service) &&
        holdsFilesOf(service, volume) &&
        volume.on.every((on) => on.class !== 'system'),
    )
    .flatMap((volume) =>
      volumeData(volume, state).flatMap(({ node }) =>
        volume.on.flatMap((on) => (on.hostname === node ? volumeItem(volume, on, state) : [])),
      ),
    )
  // A stopped database without a volume, such as a cache, has no data.
  if (files.length > 0 || (isStopped(service) && database.mount === null)) return files
  return database.dumped
    ? failed(
        'engine.conflict',
        `${service.name} is not running, so its database cannot be dumped.`,
        'Start the service or bring its node back online, then run the backup again.',
      )
    : failed(
        'engine.conflict',
        `The database of ${service.name} cannot be dumped, and no volume with the database files was found. ${database.whyNotDumped}`,
        `Mount a named volume at ${database.mountAt}, and check that its node is reachable.`,
      )
}

/**
 * Whether the volume holds the database's files. If Swarmdeck cannot dump the database, every volume of the
 * service is assumed to hold database files.
 */
const holdsFilesOf = ({ database }: Service, volume: Volume): boolean =>
  database !== undefined && (!database.dumped || database.mount?.source === volume.name)

function volumeItem(volume: DataVolume, on: DataInstance, state: SwarmObjects): VolumeItem {
  const share = shareAt(on)
  const matchingVolumes = share === null ? [on] : volume.on.filter((each) => shareAt(each) === share)
  const mounted = findReaders(volume, on)
  // Prefer nodes where a running task already has the share mounted.
  const [reader = on, ...others] = [
    ...new Set([...matchingVolumes.filter(isRunningOn), on, ...matchingVolumes]),
  ].filter((each) => mounted.includes(each))
  const services = servicesOf(volume, state).filter(
    ({ id }) => !isHostPath(volume.name) || volume.services.some((each) => each.id === id && !each.readOnly),
  )
  const users = matchingVolumes.flatMap((each) => each.users)
  return {
    kind: 'volume',
    data: describeVolume(volume, reader, state),
    volume,
    readers: [reader, ...others],
    uses: matchingVolumes.filter(isRunningOn).map((each) => ({ volume: volume.name, on: each })),
    services,
    databases: services.filter(
      (each) =>
        holdsFilesOf(each, volume) && users.some(({ service, running }) => running && service === each.name),
    ),
    isUnused: !volumeData(volume, state).some((each) =>
      share === null ? each.node === on.hostname : each.share === share,
    ),
  }
}

function planVolume(
  { volume: source, node: reference }: Extract<DataSource, { kind: 'volume' }>,
  { state, nodes, volumes, containerMounts = [], all, isQuiesced }: Context,
): BackupItem {
  const name = cleanSource(source)
  const id = resolveNode(reference, state.nodes)?.id
  const node = nodes.find(({ nodeId }) => nodeId === id)
  const folder = containerMounts.find((each) => each.name === name)
  const volume = folder?.on.some(({ nodeId }) => nodeId === id)
    ? folder
    : (volumes.find((each) => each.name === name) ?? folder)
  const on = volume?.on.find(({ nodeId }) => nodeId === node?.nodeId) ?? anyReaderOfShare(volume)
  if (volume === undefined || on === undefined) {
    const [unmounted] = volume
      ? planUnmountedShares(servicesOf(volume, state), { state, volumes: [volume] })
      : []
    if (unmounted !== undefined) return unmounted
    if (node === undefined)
      return missingItem(name, volumeNotFoundError(name, reference, 'The node is no longer in the swarm.'))
    return missingItem(
      name,
      node.error === null
        ? volumeNotFoundError(name, node.hostname)
        : unreadableNodeError(node, node.error, state),
    )
  }
  const item = volumeItem(volume, on, state)
  const service = item.databases.find(({ database }) => database?.dumpedVolume === name)
  const data = all.find((each) => each.source.kind === 'database' && each.name === service?.name)
  return service === undefined || data === undefined || data.node === null || isQuiesced
    ? item
    : { kind: 'database', data, service }
}

/** If the volume points to the same network share on all its nodes, returns one of those nodes. */
function anyReaderOfShare(volume: DataVolume | undefined): DataInstance | undefined {
  const shares = new Set(volume?.on.map(shareAt))
  return shares.size === 1 && !shares.has(null) ? volume?.on[0] : undefined
}

function markAbandoned(
  item: BackupItem,
  items: readonly BackupItem[],
  state: SwarmObjects,
  earlierBackups: readonly EarlierBackup[],
): BackupItem {
  if (item.kind !== 'volume' || !item.isUnused) return item
  const { name, node } = item.data
  if (matchLeftData({ kind: 'volume', name, node: node ?? '' }, state) !== null) return item
  const current = items.flatMap((each) =>
    each.kind === 'missing' || (each.kind === 'volume' && each.isUnused) ? [] : each.data.services,
  )
  const previousBackups = earlierBackups.filter((backup) => dataIdOfBackup(backup) === dataIdOf(item.data))
  const names = new Set([...item.data.services, ...previousBackups.map(({ service }) => service)])
  const moved = [...state.services.values()].flatMap((service) =>
    names.has(service.name) && !current.includes(service.name) ? service.name : [],
  )
  if (moved.length === 0) return item
  const message = `The volume ${name} on ${node} is no longer used by ${formatList(moved)}, so its data is out of date.`
  const hint =
    'Back up the volume that the service uses now. For a scheduled backup, change the volume in its rule on the Automation page.'
  return { ...item, abandoned: new AppError('engine.conflict', message, { hint }) }
}

/**
 * Handles nodes whose volumes could not be listed. Such a node is a failure if it may hold service data. A
 * backup of all data also covers standalone containers, so it fails for every such node that is still up.
 */
function checkUnreadNodes(
  services: readonly Service[],
  isAllData: boolean,
  context: Context,
): { readonly failed: BackupItem[]; readonly skippedNodes: string[] } {
  const failed: BackupItem[] = []
  const skippedNodes: string[] = []
  const liveNodes = new Set(listLocalVolumes(services, context).flatMap((volume) => volume.liveNodes ?? []))
  for (const node of context.nodes) {
    if (node.error === null) continue
    const isDown = context.state.nodes.get(node.nodeId)?.state === 'down'
    if ((isAllData && !isDown) || liveNodes.has(node.nodeId))
      failed.push({
        kind: 'missing',
        name: `volumes of ${node.hostname}`,
        nodeId: node.nodeId,
        error: unreadableNodeError(node, node.error, context.state),
      })
    else if (isAllData) skippedNodes.push(node.hostname)
  }
  return { failed, skippedNodes }
}

/** The local volumes and host paths of the services, apart from those that a label excludes. */
function listLocalVolumes(services: readonly Service[], { volumes }: Context): DataVolume[] {
  const names = new Set(services.flatMap(({ data }) => localData(data)))
  return volumes.filter(
    ({ name, on }) => names.has(name) && !on.some((each) => isExcluded(each) || each.class === 'shared'),
  )
}

/** Reports the volumes of which only old copies remain. `checkUnreadNodes` covers the unreachable nodes. */
const planLostVolumes = (services: readonly Service[], context: Context): BackupItem[] =>
  listLocalVolumes(services, context).flatMap(({ name, on, liveNodes = [] }): BackupItem[] => {
    const [nodeId] = liveNodes
    const isUnread = context.nodes.some((node) => node.error !== null && liveNodes.includes(node.nodeId))
    if (nodeId === undefined || isUnread || on.length === 0 || !on.every(({ isOld }) => isOld)) return []
    const hostname = context.state.nodes.get(nodeId)?.hostname ?? nodeId
    const message = `The current data of ${name} was on ${hostname}, but only an old copy on ${formatList(on.map((each) => each.hostname))} remains.`
    const hint = 'Restore a backup. To use the old copy instead, pin the service to its node and start it.'
    return [
      { kind: 'missing', name, lostOn: hostname, error: new AppError('engine.notFound', message, { hint }) },
    ]
  })

const planUnmountedShares = (
  services: readonly Service[],
  { state, volumes }: Pick<Context, 'state' | 'volumes'>,
): BackupItem[] =>
  findUnmountedShares(state, volumes)
    .filter((share) => services.some(({ name }) => share.services.includes(name)))
    .map(({ name, missingMount: { message, hint } }) =>
      missingItem(name, new AppError('engine.notFound', message, { hint })),
    )

const volumeNotFoundError = (volume: string, node: string, why = ''): AppError =>
  isHostPath(volume)
    ? new AppError('engine.notFound', `No service keeps data in ${volume} on ${node}.${why && ` ${why}`}`, {
        hint: 'Choose a path that a service or standalone container mounts, and the node that runs it.',
      })
    : new AppError(
        'engine.notFound',
        `The volume ${volume} no longer exists on ${node}.${why && ` ${why}`}`,
        {
          hint: 'Exclude the volume from the backup, or choose the node that now has the volume.',
        },
      )

function unreadableNodeError(
  { nodeId, hostname }: NodeReadStatus,
  error: AppErrorData,
  { nodes }: SwarmObjects,
): AppError {
  if (error.code === 'volume.mountFailed') return AppError.fromData(error)
  return nodes.get(nodeId)?.state === 'down'
    ? new AppError('engine.conflict', `${hostname} is down, so its volumes cannot be read.`, {
        hint: 'Bring the node back online. If the node is lost, restore its data on another node, then remove the lost node from the swarm.',
      })
    : new AppError('engine.conflict', `The volumes on ${hostname} cannot be read: ${error.message}`, {
        hint: error.hint,
      })
}
