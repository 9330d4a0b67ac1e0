// Decides which backup to restore into which volume when services are recreated from a cluster backup.
import { AppError } from '../../../shared/errors.ts'
import { isUsable } from '../../../shared/model/backup.ts'
import type { ClusterDefinition } from '../../../shared/model/clusterDefinition.ts'
import type { DataRisk } from '../../../shared/model/dataRisk.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { shareAddress, volumeKind } from '../../../shared/storage/shareOptions.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import { consequence, formatList } from '../../core/actions/previewText.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import { getServiceData } from '../../core/state/records/mountsRecord.ts'
import { labelsOf } from '../apps/index.ts'
import { backupLabel, type StoredBackup } from '../backups/index.ts'
import { mountsOf } from '../services/index.ts'
import type { NodeMapping } from './nodeMapping.ts'
import { describeList, formatTime } from './rebuildPlan.ts'
import type { RebuildContext } from './rebuildTools.ts'
import { readVolumeState, type VolumeRestore } from './restoreVolumes.ts'

interface DataInput {
  readonly definition: ClusterDefinition
  readonly backups: readonly StoredBackup[]
  /** The services that do not exist yet. */
  readonly pending: readonly RawSpec[]
  readonly mapping: NodeMapping
}

/** Throws AppError `engine.conflict` if an interrupted restore left an incomplete volume. */
export async function planData(
  { definition, backups, pending, mapping }: DataInput,
  context: RebuildContext,
) {
  const { info, services: liveServices } = await context.tools.clusterState(context.signal)
  const restores: VolumeRestore[] = []
  const risks: DataRisk[] = []
  const locations: Array<{
    readonly services: readonly string[]
    readonly oldNodeId: string
    readonly node: SwarmNode
  }> = []
  const shares: string[] = []
  const shareRestores: Array<Required<Omit<VolumeRestore, 'passwords'>>> = []
  const skippedShares: string[] = []
  const outdated: string[] = []
  const ranOn = (name: string, nodeId: string | null): boolean =>
    definition.services.some((each) => each.name === name && each.nodeIds.includes(nodeId ?? ''))
  for (const { dataId, name, volume, ...item } of definition.data) {
    const services = pending
      .filter(
        (spec) => item.services.includes(spec.Name) || mountsOf(spec).some(({ Source }) => Source === volume),
      )
      .map(({ Name }) => Name)
    if (services.length === 0 && item.services.length > 0) continue
    const addRisk = (text: string, detail: string): void =>
      void risks.push({
        service: services[0] ?? name,
        volumes: volume === null ? [] : [volume],
        text,
        detail,
      })
    const series = backups.filter(
      (each) => each.swarmId === definition.swarmId && each.dataId === dataId && isUsable(each),
    )
    const referencedBackup = backups.find((each) => each.path === item.backup && isUsable(each))
    const backup =
      referencedBackup ?? series.find(({ createdAt }) => createdAt <= definition.createdAt) ?? series.at(-1)
    const nodePair =
      mapping.find(({ from }) => from.id === item.nodeId) ??
      mapping.find(({ from }) => from.hostname === backup?.node) ??
      mapping[0]
    if (nodePair === undefined) throw new AppError('backup.damaged', 'The cluster definition lists no nodes.')
    const { from, to: node } = nodePair
    const savedVolume = definition.volumes.find((each) => each.name === volume && each.nodeId === from.id)
    const kind = savedVolume === undefined ? 'local' : volumeKind(savedVolume.driver, savedVolume.options)
    const existingVolumeUser = [...liveServices.values()].find(
      (each) => item.services.includes(each.name) && !services.includes(each.name),
    )
    if (savedVolume !== undefined && (kind === 'nfs' || kind === 'cifs')) {
      const { driver, options, labels } = savedVolume
      const share = { address: shareAddress(options) ?? savedVolume.name, volume: { driver, options } }
      shares.push(savedVolume.name)
      if (existingVolumeUser !== undefined || services.length === 0) skippedShares.push(savedVolume.name)
      else if (backup === undefined)
        addRisk(
          `${name} has no usable backup.`,
          `Services will start with the current contents of ${share.address}.`,
        )
      else {
        shareRestores.push({ backup, node, volume: savedVolume.name, services, labels, share })
        if (referencedBackup === undefined)
          addRisk(
            `The expected backup of ${name} is missing or damaged.`,
            `If the share is empty, the backup from ${formatTime(backup.createdAt)} will be restored instead.`,
          )
        else if (series.some(({ createdAt }) => createdAt > backup.createdAt)) outdated.push(name)
      }
      continue
    }
    locations.push({ services, oldNodeId: from.id, node })
    if (volume === null || kind !== 'local') {
      addRisk(
        `The data in ${name} will not be restored, because it was not in a plain local volume.`,
        'Restore the volume’s backup into a new volume afterward.',
      )
      continue
    }
    const state = await readVolumeState({ node, volume, backup }, context)
    if (state === 'incomplete')
      throw new AppError(
        'engine.conflict',
        `An interrupted restore left ${volume} on ${node.hostname} incomplete.`,
        {
          hint: `Run this on ${node.hostname}, then restore again: ${shellLine(['docker', 'volume', 'rm', volume])}`,
        },
      )
    if (state === 'foreign')
      addRisk(
        `${node.hostname} already has a volume named ${volume}, so the backup will not be restored.`,
        'Services will start with the existing volume’s contents. To use the backup, remove the volume or choose another node.',
      )
    else if (backup === undefined)
      addRisk(
        `${name} has no usable backup and will start empty.`,
        'Choose another backup if the data is needed.',
      )
    else if (restores.some((each) => each.node.id === node.id && each.volume === volume))
      addRisk(
        `The volume ${volume} from ${from.hostname} will not be restored, because ${node.hostname} will receive another volume with the same name.`,
        'This volume existed on several nodes. Choose a different replacement for each of those nodes.',
      )
    else {
      if (existingVolumeUser !== undefined && state === 'absent')
        addRisk(
          `${existingVolumeUser.name} will keep its own copy of ${volume} and will not share the restored data.`,
          `To share the data, replace ${from.hostname} with the node that runs ${existingVolumeUser.name}.`,
        )
      restores.push({
        backup,
        node,
        volume,
        services,
        labels: savedVolume?.labels ?? backup.volume?.labels ?? {},
      })
      if (referencedBackup === undefined && state === 'absent')
        addRisk(
          `The expected backup of ${name} is missing or damaged.`,
          `The backup from ${formatTime(backup.createdAt)} will be restored instead.`,
        )
      else if (series.some(({ createdAt }) => createdAt > backup.createdAt)) outdated.push(name)
    }
  }
  const excluded = new Set(
    definition.gaps
      .filter(({ kind, severity }) => kind === 'data' && severity === 'note')
      .map(({ name }) => name),
  )
  const emptyVolumes = new Set<string>()
  for (const spec of pending) {
    const service = spec.Name
    const { localVolumes, hostPaths, written, shares: declaredShares = [] } = getServiceData(mountsOf(spec))
    const absent = localVolumes.filter((name) => !definition.data.some(({ volume }) => volume === name))
    const isExcluded = (name: string): boolean =>
      excluded.has(name) || excluded.has(service) || labelsOf(spec)[backupLabel] === 'false'
    for (const name of absent.filter(isExcluded)) emptyVolumes.add(name)
    const unsaved = [...absent, ...hostPaths].filter((name) => !isExcluded(name))
    if (unsaved.length > 0)
      risks.push({
        service,
        volumes: unsaved,
        text: `The backup is missing data that ${service} uses: ${formatList(unsaved)}.`,
        detail: 'The service will have that data only if a copy is already on the node.',
      })
    const writtenShares = written.filter((name) => shares.includes(name) || declaredShares.includes(name))
    if (writtenShares.length > 0 && info?.swarmId !== definition.swarmId)
      risks.push({
        service,
        volumes: writtenShares,
        text: `${service} will write to the same network share as the original service in ${definition.cluster}.`,
        detail: 'If the original service is still running, stop it first.',
      })
  }
  return {
    restores,
    // Restore a share before its subfolders, because only an empty share is restored.
    shareRestores: shareRestores.toSorted((a, b) => a.share.address.length - b.share.address.length),
    risks,
    /**
     * Returns the new nodes that will hold the service's data. If several old nodes had a volume with the
     * same name, prefers the copies from nodes that ran the service, because the other copies may be stale.
     */
    findDataNodes: (service: string): SwarmNode[] => {
      const all = locations.filter(({ services }) => services.includes(service))
      const used = all.filter(({ oldNodeId }) => ranOn(service, oldNodeId))
      return [...new Set((used.length > 0 ? used : all).map(({ node }) => node))]
    },
    notes: [
      ...shareRestores.map(({ backup, share }) =>
        consequence(
          'ok',
          `${backup.name} will be restored into ${share.address} if that share is empty.`,
          `Backed up at ${formatTime(backup.createdAt)}. If the share already contains files, it will not be changed.`,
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
        [...emptyVolumes],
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
