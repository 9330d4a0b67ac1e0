// Assigns the data of a cluster backup to the new nodes, and checks what those nodes already have.
import { AppError } from '#shared/errors.ts'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isNetworkFileSystem } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { shareAddress } from '#shared/storage/shareOptions.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import { consequence } from '#core/actions/previewText.ts'
import { describeBackup, type DefinitionData, type PlannedData, type StoredBackup } from '../backups/index.ts'
import { inspectOnNode, readHostPathState } from './hostPathState.ts'
import type { NodeMapping } from './nodeMapping.ts'
import { journalKey } from './rebuildJournal.ts'
import { describeList } from './rebuildPlan.ts'
import type { PlanContext } from './rebuildTools.ts'
import { readVolumeState, type VolumeRestore } from './restoreVolumes.ts'

/** A larger read-only folder is not copied to every node. Its services are pinned to it instead. */
const MAX_COPIED_BYTES = 100 * 1024 ** 2

interface DataInput {
  readonly definition: ClusterDefinition
  readonly saved: DefinitionData
  readonly mapping: NodeMapping
}

/** Whether the data is small and read-only, so that every node on which its services may run gets a copy. */
export const isCopiedEverywhere = ({ isReadOnly, isShare, backup }: PlannedData): boolean =>
  isReadOnly && !isShare && backup !== undefined && backup.bytes <= MAX_COPIED_BYTES

export function toRestore(
  item: PlannedData,
  volume: string,
  backup: StoredBackup,
  node: SwarmNode,
): VolumeRestore {
  const { services, savedVolume, hostPath, isShare } = item
  const labels = savedVolume?.labels ?? backup.volume?.labels ?? {}
  const restore = { backup, node, volume, services, labels }
  if (hostPath !== null) return { ...restore, hostPath: { path: hostPath, isShared: isShare } }
  if (!isShare || savedVolume === undefined) return restore
  const { driver, options } = savedVolume
  return { ...restore, share: { address: shareAddress(options) ?? volume, volume: { driver, options } } }
}

const toRisk = ({ service, volumes, text, detail }: DataRisk): DataRisk => ({
  service,
  volumes,
  text,
  detail,
})

/**
 * Checks whether the node already has data at a host path. If the path was a symbolic link, also checks the link's
 * target, because restoring the parent folder recreates the link.
 */
async function readTargetState(
  target: Parameters<typeof readHostPathState>[0],
  { items, realPathOf, findSavedCoverage }: DefinitionData,
  context: PlanContext,
) {
  const found = await readHostPathState(target, context)
  const { path } = target.hostPath
  const isLinked = items.some(
    ({ hostPath }) =>
      hostPath !== null && isInFolder(path, hostPath) && !findSavedCoverage(path, hostPath).isCovered,
  )
  if (found.state !== 'absent' || !isLinked) return found
  const realPath = realPathOf(path)
  return readHostPathState(
    { ...target, volume: realPath, hostPath: { ...target.hostPath, path: realPath } },
    context,
  )
}

/** Throws AppError `engine.conflict` if an interrupted restore left an incomplete volume. */
export async function planData({ definition, saved, mapping }: DataInput, context: PlanContext) {
  const { info, services: liveServices } = await context.tools.clusterState(context.signal)
  const liveNames = new Set([...liveServices.values()].map(({ name }) => name))
  const restores = new Map<string, VolumeRestore>()
  const risks = saved.problems.map(toRisk)
  const locations: Array<{ readonly item: PlannedData; readonly node: SwarmNode }> = []
  const skippedShares: string[] = []
  const setAside: string[] = []
  const outdated: string[] = []
  for (const item of saved.items) {
    const { name, volume, hostPath, backup, from, services, isShare } = item
    const node = mapping.find((pair) => pair.from.id === from.id)?.to
    if (node === undefined) throw new AppError('internal', `${from.hostname} has no replacement.`)
    const addRisk = (text: string, detail: string): void =>
      void risks.push({ service: services[0] ?? name, volumes: [volume ?? name], text, detail })
    const existingUser = item.owners.find((owner) => liveNames.has(owner))
    if (isShare && (existingUser !== undefined || services.length === 0)) {
      skippedShares.push(volume ?? name)
      continue
    }
    const fileSystem =
      isShare && hostPath !== null
        ? (await inspectOnNode(node, [hostPath], context))?.get(hostPath)?.fileSystem
        : null
    // A shared folder that is not mounted on the new node is restored to that node's disk.
    const isOnNode =
      !isShare || (item.wasOnNetwork && Boolean(fileSystem) && !isNetworkFileSystem(fileSystem))
    if (isOnNode && !isCopiedEverywhere(item)) locations.push({ item, node })
    if (volume === null) {
      risks.push(...item.problems.map(toRisk))
      continue
    }
    const restore = backup && toRestore(item, volume, backup, node)
    const other = restore && restores.get(journalKey(restore))
    if (restore !== undefined && other !== undefined) {
      const { backup: winner } = other
      restores.set(journalKey(restore), {
        ...other,
        services: [...new Set([...other.services, ...services])],
      })
      if (!item.isReadOnly && !isShare && (winner.node !== restore.backup.node || hostPath === null))
        addRisk(
          `${volume} from ${from.hostname} will not be restored, because ${node.hostname} will receive other data with the same name.`,
          `Restored: ${describeBackup(winner)}. Not restored: ${describeBackup(restore.backup)}. To restore both, choose a different replacement for each node.`,
        )
      continue
    }
    const { state, users } =
      hostPath !== null
        ? await readTargetState(
            { node, volume, backup, hostPath: { path: hostPath, isShared: isShare } },
            saved,
            context,
          )
        : { state: isShare ? 'absent' : await readVolumeState({ node, volume, backup }, context), users: '' }
    if (state === 'incomplete')
      throw new AppError(
        'engine.conflict',
        `An interrupted restore left ${volume} on ${node.hostname} incomplete.`,
        {
          hint: `Run this on ${node.hostname}, then restore again: ${shellLine(['docker', 'volume', 'rm', volume])}`,
        },
      )
    if (state === 'foreign') {
      addRisk(
        `${node.hostname} already has a volume named ${volume}, so the backup will not be restored.`,
        'Services will start with the existing volume’s contents. To use the backup, remove the volume or choose another node.',
      )
      continue
    }
    if (state === 'inUse') {
      addRisk(
        `${hostPath} on ${node.hostname} is in use by ${users}, so its backup will not be restored.`,
        'Services will start with the current contents. To use the backup, choose another node, or restore it on the Backups page afterward.',
      )
      continue
    }
    if (state !== 'restored') risks.push(...item.problems.map(toRisk))
    if (restore === undefined) continue
    restores.set(journalKey(restore), restore)
    if (state === 'occupied') setAside.push(`${hostPath} on ${node.hostname}`)
    if (existingUser !== undefined && state === 'absent' && !item.isReadOnly)
      addRisk(
        `${existingUser} will keep its own copy of ${volume} and will not share the restored data.`,
        `To share the data, replace ${from.hostname} with the node that runs ${existingUser}.`,
      )
    if (item.hasNewerBackup) outdated.push(name)
  }
  for (const [service, mounts] of saved.mounts) {
    const volumes = mounts.flatMap(({ source, isShare, readOnly }) => (isShare && !readOnly ? source : []))
    if (volumes.length > 0 && info?.swarmId !== definition.swarmId)
      risks.push({
        service,
        volumes,
        text: `${service} will write to the same network share as the original service in ${definition.cluster}.`,
        detail: 'If the original service is still running, stop it first.',
      })
  }
  const addressOf = ({ share, hostPath }: VolumeRestore): string => share?.address ?? hostPath?.path ?? ''
  // Restore a share or folder before its subfolders, which it would otherwise replace or find in its way.
  const { local = [], shared = [] } = Object.groupBy(
    [...restores.values()].sort((a, b) => addressOf(a).length - addressOf(b).length),
    ({ share, hostPath }) => (share !== undefined || hostPath?.isShared === true ? 'shared' : 'local'),
  )
  return {
    restores: local,
    shareRestores: shared,
    risks,
    /**
     * Returns the new nodes that will hold the service's data. If several old nodes had a volume with the
     * same name, prefers the copies that the service was using, because the other copies may be stale.
     */
    findDataNodes: (service: string): SwarmNode[] => {
      const all = locations.filter(({ item }) => item.services.includes(service))
      const used = all.filter(({ item }) => item.preferredBy.includes(service))
      return [...new Set((used.length > 0 ? used : all).map(({ node }) => node))]
    },
    notes: [
      ...describeList(
        'warn',
        'Existing content will be set aside',
        setAside,
        'It will be moved to a hidden folder whose name starts with “.swarmdeck-before-”. Nothing will be deleted.',
      ),
      ...shared.map((restore) =>
        consequence(
          'ok',
          `${restore.backup.name} will be restored into ${addressOf(restore)} if that share is empty.`,
          `Backed up at ${formatUtcTime(restore.backup.createdAt)}. If the share already contains files, it will not be changed.`,
        ),
      ),
      ...describeList(
        'warn',
        'Network shares will be mounted with their current contents',
        skippedShares,
        'If the data on a share was also lost, restore its backup to that share after the rebuild.',
      ),
      ...describeList(
        'warn',
        'Volumes that are excluded from backups',
        saved.emptyVolumes,
        'Volumes that are missing from the node will be created empty.',
      ),
      ...describeList(
        'warn',
        'These volumes and databases have newer backups',
        outdated,
        'The newer backups will not be used. Data will be restored from the time of the selected cluster backup.',
      ),
    ],
  }
}
