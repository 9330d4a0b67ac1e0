// Computes the backup status of each volume and database. The status shows whether a backup exists, whether
// it is recent, and whether it is known to be restorable.
import {
  includesType,
  isDamaged,
  isLeftOut,
  matchesSource,
  type ClusterData,
  type DataSource,
} from '#shared/storage/backup.ts'
import {
  isOldBackup,
  OLD_BACKUP_TEXT,
  type DataWithBackups,
  type BackupSummary,
} from '#shared/storage/backupOverview.ts'
import { volumeNames } from '#shared/model/swarm/service.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { formatList, pluralize } from '#core/actions/previewText.ts'
import { parseImage } from '#core/docker/imageReference.ts'
import { clusterTime, type ClusterState } from '#core/state/clusterState.ts'
import type { StoredBackup } from '../backupTypes.ts'
import type { DataSnapshot, SwarmObjects } from './findClusterData.ts'
import {
  belongsTo,
  dataIdOf,
  dataIdOfBackup,
  isLegacy,
  originOf,
  seriesIdOf,
  type Swarm,
} from './backupIdentity.ts'
import {
  isSizeDrop,
  findDropsFromOtherNodes,
  findProtectedBackups,
  findSizeDrops,
} from '../maintenance/retention.ts'
import { findCurrentTest } from '../maintenance/testSchedule.ts'
import { cleanSource } from '#shared/storage/hostPaths.ts'
import { matchLeftData } from './leftData.ts'
import { isPinned } from '#shared/swarm/dataPin.ts'

export interface BackupRule {
  readonly name: string
  /** If the list is empty, the rule backs up everything except data that is excluded from backups. */
  readonly sources: readonly DataSource[]
  /** If `sources` is empty, the rule backs up only this stack's data. */
  readonly stack?: string | undefined
  /** If `sources` is empty, the rule covers bind mounts only if this is true. */
  readonly hostFolders?: boolean | undefined
  readonly containerFolders?: boolean | undefined
  readonly exclude?: readonly string[] | undefined
  /** The last two scheduled times, most recent first. Empty if the rule has no schedule. */
  readonly due: readonly Date[]
  /** The error of the last run, or null if it did not fail. */
  readonly failed: string | null
}

type Cluster = SwarmObjects & Pick<ClusterState, 'dataFacts'> & Partial<Pick<ClusterState, 'info'>>
type Status = Pick<DataWithBackups, 'state' | 'why' | 'isUnscheduled' | 'isScheduled'>

/**
 * Lists each volume and database with its backups, followed by backups whose source is no longer in use.
 * @param others the swarms of the other saved connections. Backups that belong to these swarms are left out,
 * but backups from unknown swarms are included.
 * @param backups the backups of all swarms, newest first
 */
export function getBackupStatuses(
  swarm: Swarm,
  others: readonly Swarm[],
  {
    data,
    nodes,
    oldCopies = [],
    ended = true,
  }: Pick<DataSnapshot, 'data' | 'nodes' | 'oldCopies'> & { readonly ended?: boolean },
  backups: readonly StoredBackup[],
  rules: readonly BackupRule[],
  state: Cluster | null = null,
): DataWithBackups[] {
  const ownBackups = backups.filter((backup) => belongsTo(backup, swarm))
  const backupsByDataId = Map.groupBy(ownBackups, dataIdOfBackup)
  const backupsByName = Map.groupBy(ownBackups, ({ name }) => name)
  const usedIds = new Set(data.map(dataIdOf))
  const unknownSwarmBackups = Map.groupBy(
    backups.filter((backup) => ![swarm, ...others].some((each) => belongsTo(backup, each))),
    seriesIdOf,
  )
  // A node cannot list its volumes while one of its network shares is unresponsive. The node itself is still
  // up, so it does not count as lost.
  const hungNodes = new Set(
    nodes.flatMap(({ hostname, error }) => (error?.code === 'volume.mountFailed' ? hostname : [])),
  )
  const unreachable = new Set(nodes.flatMap(({ hostname, error }) => (error === null ? [] : hostname)))
  const hostnames = new Set(nodes.map(({ hostname }) => hostname))
  // A node is lost if it is unreachable or has left the swarm. The node list is empty until the first scan
  // finishes, so an empty list does not mean that the node has left.
  const isLost = (node: string): boolean =>
    (unreachable.has(node) &&
      !hungNodes.has(node) &&
      !nodes.some(({ hostname, error }) => hostname === node && error === null)) ||
    (hostnames.size > 0 && !hostnames.has(node))
  const present = data.map((each): DataWithBackups => {
    const dataId = dataIdOf(each)
    const series = backupsByDataId.get(dataId) ?? []
    const inScope = rules.filter(({ sources, stack = each.stack, ...rule }) =>
      sources.length === 0
        ? stack === each.stack && includesType(rule, each)
        : sources.some((source) => matchesSource(source, each)),
    )
    const matchingRules = inScope.filter(
      ({ sources, exclude = [] }) =>
        sources.length > 0 || !isLeftOut({ ...each, excluded: false }, exclude.map(cleanSource)),
    )
    const isDeclined =
      each.containers !== undefined && rules.some(({ containerFolders }) => containerFolders === false)
    const excluded = each.excluded || ((inScope.length > 0 || isDeclined) && matchingRules.length === 0)
    const current = series.filter(
      ({ createdAt }) =>
        each.createdAt === undefined ||
        clusterTime(state?.info ?? null, Date.parse(createdAt)) >= Date.parse(each.createdAt),
    )
    const ownStatus =
      getLostDatabaseStatus(each, current, isLost, state) ??
      computeStatus({ ...each, excluded }, current, matchingRules, findFileBackup(each, ownBackups))
    const status =
      ownStatus.state === 'backedUp' || ownStatus.isUnscheduled === true
        ? (findDropAcrossNodes(series, backupsByName.get(each.name) ?? [], (backup) =>
            usedIds.has(dataIdOfBackup(backup)),
          ) ?? ownStatus)
        : ownStatus
    // The node cannot report the type of a path that was deleted.
    const wasFile = series[0]?.hostPath?.isFile === true && { isFile: true }
    return { ...each, ...wasFile, ...status, dataId, cluster: null, ...summarize(series) }
  })
  for (const { dataId } of present) backupsByDataId.delete(dataId)
  const absent = [...backupsByDataId.values(), ...unknownSwarmBackups.values()].flatMap(
    (series): DataWithBackups[] => {
      const [newest] = series
      if (newest === undefined) return []
      const { kind, node, service, image, bytes, swarmId, mounts = [] } = newest
      const origin = originOf(newest)
      const isOwn = belongsTo(newest, swarm)
      const isUnreachable = isOwn && kind === 'volume' && origin.share === null && unreachable.has(node)
      // A node that has not responded yet may still report this data.
      if (isOwn && !isUnreachable && !ended) return []
      const left = isOwn ? matchLeftData(newest, state) : null
      const status: Status = isUnreachable
        ? {
            state: 'unreached',
            why: hungNodes.has(node)
              ? `${node} cannot list its volumes, because a share is not responding.`
              : `${node} cannot be reached. If the node is lost, restore this volume on another node.`,
          }
        : left?.isSubstitute === false
          ? {
              state: 'outOfDate',
              why: `${left.service} left this data on ${node}. Return the service to it, or restore this backup.`,
            }
          : { state: 'unused', why: isOwn ? (findBackupProblems(series)[0]?.why ?? null) : null }
      const isOld =
        isOwn &&
        status.state === 'unused' &&
        oldCopies.some((each) => each.name === newest.name && each.node === node)
      return [
        {
          ...origin,
          ...status,
          ...(isOld && { isOld }),
          dataId: dataIdOfBackup(newest),
          kind,
          services: [...new Set([service ?? [], ...mounts.map((mount) => mount.service)].flat())],
          stack: null,
          node,
          image,
          version: null,
          sizeBytes: bytes,
          excluded: false,
          ...(newest.hostPath && { hostPath: newest.hostPath.path, isFile: newest.hostPath.isFile }),
          cluster: isOwn ? null : newest.cluster,
          ...(isOwn || swarmId === undefined ? {} : { otherSwarmId: swarmId }),
          ...summarize(series),
        },
      ]
    },
  )
  return [...present, ...absent]
}

/**
 * Returns a warning if the database runs on a lost node (unreachable or removed), or was last backed up on
 * one.
 */
function getLostDatabaseStatus(
  data: ClusterData,
  series: readonly StoredBackup[],
  isLost: (node: string) => boolean,
  state: Cluster | null,
): Status | null {
  const [newest] = series
  if (data.kind === 'volume' || newest === undefined) return null
  const node = data.node ?? newest.node
  if (isLost(node))
    return {
      state: 'unreached',
      why: `${node} cannot be reached. If the node is lost, restore this database on another node.`,
    }
  if (!isLost(newest.node)) return null
  const service = [...(state?.services.values() ?? [])].find(({ name }) => name === data.name)
  const wasRestored = state?.dataFacts?.moves.some(
    ({ at, services, target }) =>
      at > newest.createdAt &&
      services.includes(data.name) &&
      target.reference === node &&
      target.volume === service?.database?.dumpedVolume,
  )
  if (wasRestored === true) return null
  // A restore by another installation shows only as a pin. Restoring again would discard the new writes.
  const wasPlaced =
    state !== null && service?.withoutData.length === 0 && isPinned(service.constraints, state.nodes)
  const advice = wasPlaced ? '' : ' If the service started without its data, restore the backup.'
  return {
    state: 'outOfDate',
    why: `The database now runs on ${node}, but was last backed up on ${newest.node}, which cannot be reached.${advice}`,
  }
}

/** Returns a warning if the volume is much smaller than the one that its service left on another node. */
export function findDropAcrossNodes(
  backups: readonly StoredBackup[],
  sameName: readonly StoredBackup[],
  isUsed: (backup: StoredBackup) => boolean,
): BackupProblem | null {
  const [drop] = groupByDestination(backups).flatMap((series) =>
    findDropsFromOtherNodes(
      series,
      sameName.filter(({ destination }) => destination === series[0]?.destination),
      isUsed,
    ),
  )
  if (drop === undefined) return null
  const { full, small } = drop
  return {
    state: 'undersized',
    why: `This volume ${describeSmallSize(small)}, but had ${formatPreciseBytes(full.bytes)} on ${full.node}. If the service started without its data, restore the backup from ${full.node}. Otherwise, click “Size is OK”.`,
  }
}

const describeSmallSize = ({ empty, bytes }: StoredBackup): string =>
  empty === true ? 'was empty' : `was only ${formatPreciseBytes(bytes)}`

const groupByDestination = (backups: readonly StoredBackup[]): StoredBackup[][] => [
  ...Map.groupBy(backups, ({ destination }) => destination).values(),
]

export interface BackupProblem {
  readonly state: 'damaged' | 'untrusted' | 'undersized'
  readonly why: string
  /** True if the data still counts as backed up, because only older backups are affected. */
  readonly isOlder?: boolean
  /** True if the alert about a service without its data has reported the cause. */
  readonly isReported?: boolean
}

/**
 * Lists the problems with the backups of one volume or database, worst first. Each problem also raises an
 * alert.
 */
export function findBackupProblems(backups: readonly StoredBackup[]): BackupProblem[] {
  const problems: BackupProblem[] = []
  const [newest] = backups
  if (newest?.fileProblem !== undefined) {
    const problem = newest.fileProblem === 'missing' ? 'is missing' : 'has the wrong size'
    problems.push({
      state: 'damaged',
      why: `The newest backup file in ${newest.destination} ${problem}. Back up again.`,
    })
  } else if (newest?.tested?.inferred === true)
    problems.push({
      state: 'damaged',
      why: `The repository of the newest backup in ${newest.destination} is damaged. Back up again, or test its backups to find an intact one.`,
    })
  else if (newest?.inconsistent === true)
    problems.push({
      state: 'damaged',
      why: 'A SQLite database in the newest backup may be corrupt. That backup’s result names the file and the cause.',
    })
  const tested = backups.find(
    (backup) => backup.tested !== undefined && backup.tested.inferred !== true,
  )?.tested
  if (tested?.passed === false)
    problems.push({
      state: 'untrusted',
      why: `The last test or restore failed. ${tested.detail} Test a newer backup.`,
    })
  const damaged = problems.length === 0 ? backups.filter(isDamaged) : []
  const [drop] = groupByDestination(backups).flatMap(findSizeDrops)
  if (drop !== undefined) {
    const { full, small, cause } = drop
    const why = `One backup ${describeSmallSize(small)}, down from ${formatPreciseBytes(full.bytes)}. The last full-size backup will be kept until you remove it or click “Size is OK”.`
    problems.push({ state: 'undersized', why, ...(cause && { isReported: true }) })
  }
  if (damaged[0] !== undefined)
    problems.push({
      state: 'damaged',
      why: `${pluralize(damaged.length, 'older backup is', 'older backups are')} damaged. Check that nothing deletes or changes files in ${damaged[0].destination}, such as a lifecycle rule. Then remove the damaged backups.`,
      isOlder: true,
    })
  return problems
}

/**
 * Whether a service uses the data of these backups. False until the cluster state has synced. The state has no
 * standalone containers, so a volume that only they used always counts as in use.
 */
export function isInUse(
  [newest]: readonly StoredBackup[],
  state: Pick<ClusterState, 'services'> | null,
): boolean {
  if (newest === undefined) return false
  const { kind, name, service, mounts = [] } = newest
  if (service === null && mounts.length === 0) return true
  return [...(state?.services.values() ?? [])].some(({ name: serviceName, data }) =>
    kind === 'volume'
      ? [...data.written, ...volumeNames(data), ...(data.readOnlyPaths ?? [])].includes(name)
      : serviceName === name,
  )
}

/** A stopped database cannot be dumped, so its rule backs up its files instead. */
const findFileBackup = ({ kind, name, node }: ClusterData, backups: readonly StoredBackup[]) =>
  kind === 'volume' || node !== null ? undefined : backups.find(({ service }) => service === name)

function computeStatus(
  { excluded, node, share, missingMount, containers }: ClusterData,
  backups: readonly StoredBackup[],
  rules: readonly BackupRule[],
  fileBackup: StoredBackup | undefined,
): Status {
  const [newest] = backups
  if (missingMount !== undefined && !excluded)
    return {
      state: newest === undefined ? 'none' : 'outOfDate',
      why: `${missingMount.message} ${missingMount.hint}`,
    }
  if (newest === undefined) {
    if (excluded) return { state: 'excluded', why: null }
    const failed = rules.find((rule) => rule.failed !== null)
    if (failed !== undefined) return { state: 'none', why: `“${failed.name}” failed: ${failed.failed}` }
    const [rule] = rules
    if (rule !== undefined)
      return {
        state: 'none',
        why: `The rule “${rule.name}” will back up this data on its next run.`,
        ...(rules.some(({ due }) => due.length > 0) && { isScheduled: true }),
      }
    if (containers !== undefined)
      return {
        state: 'none',
        why: `No rule covers this data of the standalone ${containers.length === 1 ? 'container' : 'containers'} ${formatList(containers)}.`,
      }
    if (typeof share === 'string')
      return {
        state: 'none',
        why: `The only copy is on the share ${share}. If the file server fails, the data is lost.`,
      }
    return {
      state: 'none',
      why:
        node === null
          ? 'This data has no backup.'
          : `This data exists only on ${node}. If that node’s disk fails, the data is lost.`,
    }
  }
  const [problem] = findBackupProblems(backups)
  if (problem !== undefined && problem.isOlder !== true) return { state: problem.state, why: problem.why }
  if (newest.withoutData === true && !excluded)
    return {
      state: 'outOfDate',
      why: 'The newest backup was made while the service ran without its data. The earlier backups are kept.',
    }
  const backedUp: Status = { state: 'backedUp', why: problem?.why ?? null }
  if (excluded) return backedUp
  const { createdAt } = fileBackup ?? newest
  if (isOldBackup(createdAt) && rules.every(({ due }) => due.length === 0))
    return { state: 'outOfDate', why: OLD_BACKUP_TEXT, isUnscheduled: true }
  const newestBackupMs = Date.parse(createdAt)
  const overdueRule = rules.find(({ due: [latest, previous], failed }) => {
    // The latest scheduled run may still be in progress, so a backup from the run before it is recent enough.
    // Once the latest run has failed, that backup is out of date.
    const requiredSince = failed === null ? previous : latest
    return requiredSince !== undefined && newestBackupMs < requiredSince.getTime()
  })
  if (overdueRule === undefined) return backedUp
  return {
    state: 'outOfDate',
    why:
      overdueRule.failed === null
        ? `The rule “${overdueRule.name}” has not backed up this data on schedule.`
        : `“${overdueRule.name}” failed: ${overdueRule.failed}`,
  }
}

function summarize(backups: readonly StoredBackup[]): Pick<DataWithBackups, 'copies' | 'lastTest'> {
  const lastTest = findCurrentTest(backups)
  const protectedBackups = new Set(
    groupByDestination(backups).flatMap((series) => [...findProtectedBackups(series)]),
  )
  const drops = groupByDestination(backups).flatMap(findSizeDrops)
  const copies = backups.map((backup): BackupSummary => {
    const { createdAt, node, bytes, storedBytes, encrypted, destination, path } = backup
    const { tested, earlierTest, empty, fileProblem, image, baseImage } = backup
    const undersized = drops.some(
      ({ full, small }) => createdAt >= small.createdAt && isSizeDrop(full, backup),
    )
    return {
      createdAt,
      node,
      bytes,
      storedBytes,
      encrypted,
      destination,
      path,
      ...(backup.kind !== 'volume' && image !== null && { version: parseImage(baseImage ?? image).tag }),
      origin: isLegacy(backup) ? 'legacy' : backup.ruleId === undefined ? 'manual' : 'rule',
      ...(backup.restic === undefined ? {} : { incremental: true }),
      ...(tested === undefined ? {} : { tested }),
      ...(earlierTest !== undefined && earlierTest.at === lastTest?.at ? { earlierTest } : {}),
      ...(empty === undefined ? {} : { empty }),
      ...(backup.inconsistent === true && { inconsistent: true }),
      ...(backup.withoutData === true && { withoutData: true }),
      ...(fileProblem === undefined ? {} : { fileProblem }),
      ...(undersized ? { undersized } : {}),
      ...(protectedBackups.has(backup) ? { protected: true } : {}),
    }
  })
  return { copies, ...(lastTest && { lastTest }) }
}
