// Decides which data backups belong to a cluster definition.
import { isUsable } from '#shared/storage/backup.ts'
import type { ClusterDefinition, SavedData } from '#shared/state/clusterDefinition.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { dataIdOf, dataIdOfBackup } from '../inventory/backupIdentity.ts'
import type { BackupPlan } from '../create/backupPlan.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { describeMount } from '../inventory/findClusterData.ts'
import { missingGap, noteGap } from './missingDataWarnings.ts'

interface LinkInput {
  readonly plan: BackupPlan
  /** The services that the cluster definition includes. */
  readonly services: readonly Service[]
  readonly nodes: readonly Pick<SwarmNode, 'id' | 'hostname'>[]
  /** The paths of the backups that this run has written. */
  readonly written: ReadonlySet<string>
  /** The swarm's backups at the destination, newest first. */
  readonly backups: readonly StoredBackup[]
}

/**
 * Chooses which backup of each volume and database the cluster definition refers to. If an item failed in
 * this run, it is reported as missing and its previous backup is used.
 */
export function findDataBackupsForDefinition({
  plan,
  services,
  nodes,
  written,
  backups,
}: LinkInput): Pick<ClusterDefinition, 'data' | 'gaps'> {
  const byDataId = Map.groupBy(backups.filter(isUsable), dataIdOfBackup)
  const nodeIdOf = (hostname: string | null): string | null =>
    nodes.find((each) => each.hostname === hostname)?.id ?? null
  const volumeOf = (service: Service | undefined): string | null => service?.database?.dumpedVolume ?? null
  const data: SavedData[] = []
  const gaps = [
    ...plan.excluded.map((name) =>
      noteGap(
        'data',
        name,
        `${name} is excluded from backups.`,
        'Its data cannot be restored from this backup.',
      ),
    ),
    ...plan.skippedPaths.map((path) =>
      missingGap('mount', path, `${path} is not backed up.`, 'Include host folders in the backup.'),
    ),
    // An anonymous volume gets only a note and does not count as missing. Its data is lost whenever a task is
    // replaced, so a rebuilt cluster does not need it.
    ...plan.unsupported.map((mount) =>
      (mount.kind === 'anonymous' ? noteGap : missingGap)(
        'mount',
        mount.service,
        `${describeMount(mount)} is not backed up.`,
        'Move the data to a named volume, or copy it separately.',
      ),
    ),
  ]
  for (const item of plan.items) {
    if (item.kind === 'missing') {
      gaps.push(missingGap('data', item.name, item.error.message, item.error.hint))
      continue
    }
    // The service needs the copy of its files. See `addFileCopies`.
    if (item.kind === 'database' && item.service.database?.dumped === false) continue
    // A rebuild does not create standalone containers, so it must not write to their folders.
    if (item.data.containers !== undefined) continue
    const { kind, name } = item.data
    const dataId = dataIdOf(item.data)
    const series = byDataId.get(dataId) ?? []
    const backup = series.find(({ path }) => written.has(path)) ?? series[0]
    const location =
      item.kind === 'volume'
        ? { volume: name, nodeId: item.readers[0].nodeId }
        : { volume: volumeOf(item.service), nodeId: nodeIdOf(item.data.node) }
    data.push({ dataId, kind, name, services: item.data.services, ...location, backup: backup?.path ?? null })
    if (backup !== undefined && written.has(backup.path)) continue
    const hint =
      backup === undefined
        ? 'There is no earlier backup.'
        : `The last backup is from ${formatUtcTime(backup.createdAt)}.`
    gaps.push(missingGap('data', name, `The backup of ${name} failed.`, hint))
  }
  // The volumes of an unreachable node are not in the backup plan, so look for them in earlier backups.
  const missingItems = plan.items.filter((item) => item.kind === 'missing')
  for (const [dataId, [backup]] of byDataId) {
    if (backup === undefined || data.some((each) => each.dataId === dataId)) continue
    const { kind, name, node, path } = backup
    const nodeId = nodeIdOf(node)
    if (
      !missingItems.some(
        (item) =>
          (item.name === name && (item.lostOn ?? node) === node) ||
          (kind === 'volume' && item.nodeId === nodeId),
      )
    )
      continue
    const users = services.filter(
      (each) => each.name === backup.service || each.data.localVolumes.includes(name),
    )
    const volume = kind === 'volume' ? name : volumeOf(users[0])
    if (users.length > 0)
      data.push({
        dataId,
        kind,
        name,
        services: users.map((each) => each.name),
        volume,
        nodeId,
        backup: path,
      })
  }
  return { data, gaps }
}
