// Default values for the restore dialog.
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { isUsable } from '#shared/storage/backup.ts'
import type { DataWithBackups, BackupSummary } from '#shared/storage/backupOverview.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { findLastGoodBackup } from './backupLabels.ts'

interface RestoreDefaults {
  readonly backup: BackupSummary | undefined
  /** The hostname of the node to restore to. */
  readonly node: string | undefined
  readonly move: boolean
  readonly isInPlace: boolean
  /** True if the services bind-mount the data, so they cannot be switched to a volume. */
  readonly isBindMount: boolean
}

export function initialRestoreOptions(
  data: Pick<
    DataWithBackups,
    | 'name'
    | 'kind'
    | 'hostPath'
    | 'isFile'
    | 'copies'
    | 'node'
    | 'state'
    | 'share'
    | 'cluster'
    | 'containers'
    | 'isOld'
  >,
  dependentServices: readonly Service[],
  nodes: readonly SwarmNode[],
): RestoreDefaults {
  const { copies, state } = data
  const backup = findLastGoodBackup(data) ?? copies.find(isUsable) ?? copies[0]
  const originalHostname = data.node ?? backup?.node
  const constraints = dependentServices.flatMap((service) => service.constraints)
  // Criteria for choosing the target node, most important first. Workers rank above managers, because the
  // restore adds a placement constraint that keeps the service on the chosen node.
  const rank = (node: SwarmNode): readonly number[] => [
    Number(node.availability === 'active'),
    Number(node.hostname === originalHostname),
    constraints.filter((constraint) => meetsConstraints(node, [constraint])).length,
    Number(node.role === 'worker'),
    node.memoryBytes,
  ]
  const [best] = nodes
    .filter(
      (node) => node.state === 'ready' && !(state === 'unreached' && node.hostname === originalHostname),
    )
    .map((node) => ({ node, rank: rank(node) }))
    .toSorted((a, b) => b.rank.map((value, index) => value - (a.rank[index] ?? 0)).find(Boolean) ?? 0)
  // A service also counts as down if Swarm rescheduled it to another node, where its volume is empty.
  const isDown = dependentServices.every(
    ({ desired, running, withoutData }) => desired > 0 && (running === 0 || withoutData.length > 0),
  )
  // Do not switch the services to the restored volume by default if their data is on a network share or the
  // backup comes from another swarm or an old copy.
  const isUsedHere = dependentServices.length > 0 && data.cluster === null && data.isOld !== true
  const isBindMount =
    isHostPath(data.name) ||
    (data.kind !== 'volume' &&
      dependentServices.some(({ database }) => isHostPath(database?.dumpedVolume ?? '')))
  const isOnHost = isBindMount || data.hostPath !== undefined
  const isInPlace =
    data.isFile === true || data.containers !== undefined || (isOnHost && isUsedHere && state !== 'unreached')
  const move = isUsedHere && (data.share ?? null) === null && !isBindMount && isDown
  return { backup, node: best?.node.hostname, move, isInPlace, isBindMount }
}
