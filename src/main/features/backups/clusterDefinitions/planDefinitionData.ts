// Decides which data a restore of a cluster definition loads, and what it lacks. Needs no target nodes, so that
// the restore and the test of a definition share it.
import { readPreviewMark } from '#shared/apps/appPreviews.ts'
import { readCanaryRecord } from '#shared/apps/appStateLabels.ts'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import { findRestoreCandidates } from '#shared/storage/backup.ts'
import type {
  ClusterDefinition,
  SavedData,
  SavedNode,
  SavedService,
  SavedVolume,
} from '#shared/state/clusterDefinition.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import { isNetworkFileSystem } from '#shared/storage/classifyMount.ts'
import { boundFolderOf, isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { findCoverage, listOmittedPaths } from '#shared/storage/pathCoverage.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { formatList } from '#core/actions/previewText.ts'
import { labelMap } from '#core/docker/fieldSchemas.ts'
import { findPinnedNodeReference } from '#shared/swarm/lostNode.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { summarizeSpec } from '../../services/index.ts'
import { dataIdOfBackup } from '../inventory/backupIdentity.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { chooseBackup, type BackupChoice } from '../restore/chooseBackup.ts'
import { isSizeDrop } from '../maintenance/retention.ts'
import { createMountReader, type SavedMount } from './savedMounts.ts'

export interface DataProblem extends DataRisk {
  /** The name of the data or service. */
  readonly name: string
  /** False if the problem needs only a confirmation, such as the choice between two backups. */
  readonly isMissing: boolean
}

export interface PlannedData {
  readonly name: string
  /** A volume name or a host path. Null if the data cannot be restored. */
  readonly volume: string | null
  readonly savedVolume: SavedVolume | undefined
  /** The host path of a bind mount, or of a volume that binds a folder. */
  readonly hostPath: string | null
  readonly isShare: boolean
  /** True for a host path that was on a network file system. */
  readonly wasOnNetwork: boolean
  /** True for a host path that no service writes to. */
  readonly isReadOnly: boolean
  readonly from: SavedNode
  /** The services to create that use the data. */
  readonly services: readonly string[]
  /** The services that used the data when it was backed up. */
  readonly owners: readonly string[]
  /** The services that should run with this copy, if several nodes had data of the same name. */
  readonly preferredBy: readonly string[]
  readonly backup: StoredBackup | undefined
  readonly choice: BackupChoice | undefined
  readonly hasNewerBackup: boolean
  readonly problems: readonly DataProblem[]
}

interface DefinitionDataInput {
  readonly definition: ClusterDefinition
  /** The backups at the definition's destination, newest first. */
  readonly backups: readonly StoredBackup[]
  /** The names of the services to create. */
  readonly pending: readonly string[]
  /** The `backups` field of `cluster.rebuild`. */
  readonly chosen?: Readonly<Record<string, string>> | undefined
}

type MountedService = SavedService & { readonly mounts: readonly SavedMount[] }

/** Canaries and previews are not restored. */
export function isTemporary({ spec }: SavedService): boolean {
  const labels = labelMap.parse(spec['Labels'])
  return readCanaryRecord(labels) !== null || readPreviewMark(labels) !== null
}

/** The nodes that the service ran on. If it had no tasks, the node of its pin. */
function findSavedNodes({ nodeIds, spec }: SavedService, { nodes }: ClusterDefinition): string[] {
  if (nodeIds.length > 0) return nodeIds
  const pin = findPinnedNodeReference(summarizeSpec(spec))
  return nodes.flatMap(({ id, hostname }) => (id === pin || hostname === pin ? id : []))
}

export type DefinitionData = ReturnType<typeof planDefinitionData>

/** If several nodes had data with the same name, `items` lists the preferred copy first. */
export function planDefinitionData({ definition, backups, pending, chosen }: DefinitionDataInput) {
  const readMounts = createMountReader(definition)
  const services = definition.services.map((each) => ({
    ...each,
    nodeIds: findSavedNodes(each, definition),
    mounts: readMounts(each.spec),
  }))
  const created = services.filter(({ name }) => pending.includes(name))
  const context = { definition, backups, services, created, chosen }
  const planned = definition.data.flatMap((item) => planItem(item, context) ?? [])
  // If a copy from another node is one of the options for a volume, it is not restored on its own as well.
  const offered = new Set(planned.flatMap(({ choice }) => choice?.options.slice(1).map(dataIdOfBackup) ?? []))
  const distinct = planned.filter(
    ({ choice, preferredBy }) =>
      choice === undefined || choice.risk !== null || preferredBy.length > 0 || !offered.has(choice.key),
  )
  const items = [...Map.groupBy(distinct, ({ name }) => name).values()].flatMap(rankCopies)
  const savedPaths = new Map(definition.hostPaths?.map((each) => [each.path, each]))
  const realPathOf = (path: string): string => savedPaths.get(path)?.realPath ?? path
  /** `findCoverage` with the real paths in the definition. They are comparable only if they come from the same node. */
  const findSavedCoverage = (path: string, folder: string, omitted?: readonly string[]) => {
    const [inner, outer] = [savedPaths.get(path), savedPaths.get(folder)]
    const isKnown = inner !== undefined && outer !== undefined && inner.nodeId === outer.nodeId
    const resolve = (each: string) => ({ path: each, realPath: isKnown ? realPathOf(each) : each })
    return findCoverage(resolve(path), { ...resolve(folder), omitted })
  }
  const hasBackup = ({ source, path }: SavedMount): boolean => {
    // Nodes have only the expanded names of a source such as `data-{{.Task.Slot}}`.
    const prefix = source.includes('{{') ? source.slice(0, source.indexOf('{{')) : null
    return planned.some(
      ({ name, volume, hostPath, backup }) =>
        (volume ?? name) === source ||
        (prefix !== null && name.startsWith(prefix)) ||
        (path !== null &&
          hostPath !== null &&
          findSavedCoverage(path, hostPath, listOmittedPaths(hostPath, backup?.hostPath)).isCovered),
    )
  }
  const problems = created.flatMap(({ name, mounts }): DataProblem[] => {
    const unsaved = mounts
      .filter((mount) => mount.class === 'local' && !mount.isLeftOut && !hasBackup(mount))
      .filter(({ source, readOnly }) => !readOnly || !isHostPath(source))
      .map(({ source }) => source)
    if (unsaved.length === 0) return []
    const text = `The backup is missing data that ${name} uses: ${formatList(unsaved)}.`
    const detail = 'The service will have that data only if a copy is already on the node.'
    return [{ name, service: name, volumes: unsaved, text, detail, isMissing: true }]
  })
  const emptyVolumes = created
    .flatMap(({ mounts }) => mounts)
    .filter((mount) => mount.path === null && mount.class === 'local' && mount.isLeftOut)
    .flatMap((mount) => (hasBackup(mount) ? [] : mount.source))
  return {
    items,
    /** Problems that belong to no item. */
    problems,
    emptyVolumes: [...new Set(emptyVolumes)],
    realPathOf,
    findSavedCoverage,
    mounts: new Map(created.map(({ name, mounts }) => [name, mounts])),
  }
}

/**
 * Puts the copies that services were using first, and then the largest. A stopped service used none of them, so
 * it prefers any copy that is not much smaller than another.
 */
function rankCopies(copies: readonly PlannedData[]): PlannedData[] {
  const isUsed = ({ preferredBy }: PlannedData): number => Number(preferredBy.length > 0)
  const sizeOf = ({ backup }: PlannedData): number => (backup?.empty === true ? 0 : (backup?.bytes ?? -1))
  const ranked = copies.toSorted((a, b) => isUsed(b) - isUsed(a) || sizeOf(b) - sizeOf(a))
  const [first] = ranked
  if (first?.backup === undefined || isUsed(first) === 1) return ranked
  const largest = first.backup
  return ranked.map((copy) =>
    copy.backup === undefined || isSizeDrop(largest, copy.backup)
      ? copy
      : { ...copy, preferredBy: copy.services },
  )
}

const overlaps = (mount: SavedMount, path: string | null): boolean =>
  path !== null &&
  mount.path !== null &&
  mount.class !== 'system' &&
  (isInFolder(mount.path, path) || isInFolder(path, mount.path))

interface ItemContext extends Omit<DefinitionDataInput, 'pending'> {
  readonly services: readonly MountedService[]
  readonly created: readonly MountedService[]
}

/** Returns null if no service to create needs the data. */
function planItem(item: SavedData, context: ItemContext): PlannedData | null {
  const { definition, backups, chosen } = context
  const { dataId, name, services: owners } = item
  const isSameData = (each: StoredBackup): boolean =>
    each.swarmId === definition.swarmId && each.dataId === dataId
  const candidates = findRestoreCandidates(
    backups.filter((each) => isSameData(each) || each.path === item.backup),
  )
  const series = candidates.filter(isSameData)
  const referenced = candidates.find((each) => each.path === item.backup)
  const expected =
    referenced ?? series.find(({ createdAt }) => createdAt <= definition.createdAt) ?? series.at(-1)
  const from =
    definition.nodes.find(({ id }) => id === item.nodeId) ??
    definition.nodes.find(({ hostname }) => hostname === expected?.node) ??
    definition.nodes[0]
  if (from === undefined) throw new AppError('backup.damaged', 'The cluster definition lists no nodes.')
  const ownerServices = context.services.filter((each) => owners.includes(each.name))
  // Earlier releases saved no volume for a database in a bind mount.
  const volume = item.volume ?? databaseStorage(ownerServices[0]?.spec)?.dumpedVolume ?? null
  const savedVolume = definition.volumes.find((each) => each.name === volume && each.nodeId === from.id)
  const kind = savedVolume === undefined ? 'local' : volumeKind(savedVolume.driver, savedVolume.options)
  const hostPath =
    volume !== null && isHostPath(volume)
      ? volume
      : boundFolderOf(savedVolume?.driver ?? 'local', savedVolume?.options ?? {})
  const isShare =
    kind === 'nfs' ||
    kind === 'cifs' ||
    (hostPath !== null &&
      (dataId.startsWith('share:') ||
        ownerServices.some(({ mounts }) => mounts.some((each) => each.path === hostPath && each.isShare))))
  // The same host path on another node is other data.
  const findMounts = (service: MountedService): SavedMount[] =>
    isShare || hostPath === null || owners.includes(service.name) || service.nodeIds.includes(from.id)
      ? service.mounts.filter((mount) => mount.source === volume || overlaps(mount, hostPath))
      : []
  const users = context.created.filter((each) => owners.includes(each.name) || findMounts(each).length > 0)
  if ((users.length === 0 && owners.length > 0) || kind === 'tmpfs') return null
  const services = users.map((each) => each.name)
  const preferredBy = users.flatMap((each) => (each.nodeIds.includes(from.id) ? each.name : []))
  const isRestorable = volume !== null && (kind === 'local' || isShare || hostPath !== null)
  const usedHostnames = definition.nodes
    .filter(({ id }) => ownerServices.some(({ nodeIds }) => nodeIds.includes(id)))
    .map(({ hostname }) => hostname)
  const choice =
    isRestorable && expected !== undefined
      ? chooseBackup(expected, backups, {
          chosen,
          isInUse: ({ node, dataId: otherId }) =>
            usedHostnames.includes(node) ||
            // `rankCopies` decides between the copies of a stopped service.
            (preferredBy.length === 0 && definition.data.some((each) => each.dataId === otherId)),
        })
      : undefined
  const problems: DataProblem[] = []
  const report = (text: string, detail: string, isMissing = true): void =>
    void problems.push({
      name,
      service: services[0] ?? name,
      volumes: volume === null ? [] : [volume],
      text,
      detail,
      isMissing,
    })
  if (!isRestorable)
    report(
      `The data in ${name} will not be restored, because it was not in a local volume, a host folder or a share.`,
      'Restore its backup into a new volume afterward.',
      // Redis without a volume is a cache, so the backup is still complete.
      item.kind !== 'redis' || volume !== null,
    )
  else if (choice === undefined)
    report(
      `${name} has no usable backup.`,
      isShare
        ? 'Services will start with the current contents of the share.'
        : 'Services will start without this data. Choose another backup if the data is needed.',
    )
  else if (referenced === undefined)
    report(
      `The expected backup of ${name} is missing or damaged.`,
      `The backup from ${formatUtcTime(choice.backup.createdAt)} will be restored instead.`,
    )
  // Earlier releases backed up an old copy while the node of the live copy was down.
  const hasLiveCopy =
    usedHostnames.includes(from.hostname) ||
    definition.data.some(
      (each) =>
        each.name === name &&
        definition.nodes.some(({ id, hostname }) => id === each.nodeId && usedHostnames.includes(hostname)),
    )
  if (choice && item.kind === 'volume' && !isShare && usedHostnames.length > 0 && !hasLiveCopy)
    report(
      `The backup of ${name} is from ${from.hostname}, but its service was on ${formatList(usedHostnames)}.`,
      'It may be an old copy. Choose an earlier backup of the cluster.',
    )
  if (choice?.risk) report(choice.risk.text, choice.risk.detail, false)
  const mounts = context.services.flatMap(findMounts)
  return {
    name,
    volume: isRestorable ? volume : null,
    savedVolume,
    hostPath,
    isShare,
    wasOnNetwork: mounts.some(({ saved }) => isNetworkFileSystem(saved?.fileSystem)),
    isReadOnly: hostPath !== null && mounts.length > 0 && mounts.every(({ readOnly }) => readOnly),
    from,
    services,
    owners,
    preferredBy,
    backup: choice?.backup,
    choice,
    hasNewerBackup:
      referenced !== undefined && series.some(({ createdAt }) => createdAt > referenced.createdAt),
    problems,
  }
}
