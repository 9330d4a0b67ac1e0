// If a volume replaces a bind-mounted folder, the deploy copies the folder's files into the new volume.
import { readProjectRecord } from '../../../../shared/compose/projectRecord.ts'
import type { SwarmNode } from '../../../../shared/model/swarm/node.ts'
import type { PlanFinding, PlanItem, StackFile, StackSource } from '../../../../shared/model/swarm/stack.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import {
  digestFiles,
  folderDigestLabel,
  folderLabel,
} from '../../../core/compose/adaptToSwarm/generatedNames.ts'
import type { FillVolumeOptions } from '../../storage/index.ts'
import { findEligibleNodes } from '../../services/index.ts'
import type { DesiredService } from './pendingPlans.ts'
import type { VolumesByNode } from '../../../core/actions/actionTools.ts'

export interface VolumeFill extends FillVolumeOptions {
  readonly node: Pick<SwarmNode, 'id' | 'hostname'>
}

interface VolumeFilesPlan {
  readonly items: PlanItem[]
  readonly findings: readonly PlanFinding[]
  readonly fills: readonly VolumeFill[]
}

/**
 * Plans which files to copy into new volumes. Existing volumes keep their content.
 * @param items the volume items of the deploy plan
 */
export function planVolumeFiles(
  items: readonly PlanItem[],
  services: readonly DesiredService[],
  source: Pick<StackSource, 'files' | 'compose'>,
  nodes: readonly SwarmNode[],
  nodeVolumes: VolumesByNode,
): VolumeFilesPlan {
  const planned = items.map((item) => {
    const mounts = services.flatMap((service) => findFolderMount(service, item.name) ?? [])
    const [firstMount] = mounts
    if (firstMount === undefined) return { item, findings: [], fills: [] }
    const { folder, fitting: _, ...fillOptions } = firstMount
    const record = readProjectRecord(source)
    const folderFiles = filesIn(folder, { ...source, compose: [...source.compose, ...(record?.files ?? [])] })
    const digest = digestFiles(folderFiles)
    if (item.verb !== 'create') {
      // A revision does not store the folder's files, so there is nothing to compare in a rollback.
      const copies =
        folderFiles.length === 0
          ? []
          : [...nodeVolumes.values()].flat().filter(({ name }) => name === item.name)
      const isStale = copies.some(({ folderDigest = digest }) => folderDigest !== digest)
      return { item, findings: isStale ? [staleVolumeWarning(item.name, folder)] : [], fills: [] }
    }
    if (record !== null) fillOptions.volume.labels[folderDigestLabel] = digest
    const eligibleNodes = nodes.filter(({ id }) =>
      mounts.every(({ fitting }) => fitting(nodes).some((each) => each.id === id)),
    )
    const unreachable = eligibleNodes.filter(({ id }) => !nodeVolumes.has(id)).map(({ hostname }) => hostname)
    const fills = folderFiles.length === 0 ? [] : eligibleNodes.filter(({ id }) => nodeVolumes.has(id))
    const reason =
      folderFiles.length === 0
        ? `the stack’s files do not include the folder ${folder}`
        : unreachable.length > 0
          ? `${formatList(unreachable)} cannot be reached`
          : null
    const count = folderFiles.length === 1 ? '1 file' : `${folderFiles.length} files`
    return {
      item:
        fills.length === 0 ? item : { ...item, note: `${item.note}. ${count} will be copied from ${folder}` },
      findings:
        reason === null ? [] : [emptyVolumeWarning(item.name, folder, reason, folderFiles.length > 0)],
      fills: fills.map((node) => ({ ...fillOptions, files: folderFiles, node })),
    }
  })
  return {
    items: planned.map(({ item }) => item),
    findings: planned.flatMap(({ findings }) => findings),
    fills: planned.flatMap(({ fills }) => fills),
  }
}

/**
 * Returns the stack's files in `folder`, with paths relative to that folder. If `folder` is the project root,
 * Compose files and env files are left out.
 */
function filesIn(folder: string, { files, compose }: Pick<StackSource, 'files' | 'compose'>): StackFile[] {
  if (folder === '.') return files.filter(({ path }) => !compose.includes(path) && !path.endsWith('.env'))
  return files.flatMap((file) =>
    file.path.startsWith(`${folder}/`) ? [{ ...file, path: file.path.slice(folder.length + 1) }] : [],
  )
}

const staleVolumeWarning = (volume: string, folder: string): PlanFinding => ({
  severity: 'warning',
  code: 'plan.volumeStale',
  message: `The folder ${folder} has changed, but the volume ${volume} keeps the old files.`,
  hint: 'If the volume holds the services’ data, ignore this. Otherwise, add “:ro” to the folder’s mounts, and confirm once that the volume is left behind. Each deploy will then update the files.',
  item: volume,
  kind: 'volume',
  place: null,
})

const emptyVolumeWarning = (
  volume: string,
  folder: string,
  reason: string,
  hasFiles: boolean,
): PlanFinding => ({
  severity: 'warning',
  code: 'plan.volumeEmpty',
  message: `The volume ${volume} will start empty: ${reason}.`,
  hint: hasFiles
    ? 'Restore the connection to each node, or pin the service to a reachable node.'
    : `If ${folder} is on a node, mount it by its absolute path instead. Otherwise, add the files that the service needs to the stack.`,
  item: volume,
  kind: 'volume',
  place: null,
})

/** Finds the mount in which this volume replaces a bind-mounted folder, or returns null. */
function findFolderMount({ name: service, spec }: DesiredService, volume: string) {
  const container = spec.TaskTemplate?.ContainerSpec
  const mount = (container?.Mounts ?? []).find((each) => each.Source === volume)
  const labels = { ...mount?.VolumeOptions?.Labels }
  const folder = labels[folderLabel]
  if (folder === undefined) return null
  const user = container?.User ?? ''
  const [uid = 0, gid = uid] = /^\d+(:\d+)?$/.test(user) ? user.split(':').map(Number) : []
  return {
    folder,
    volume: { name: volume, driver: 'local', options: {}, labels },
    image: container?.Image ?? '',
    target: mount?.Target ?? '',
    owner: { uid, gid },
    fitting: (nodes: readonly SwarmNode[]) => findEligibleNodes(service, spec, nodes),
  }
}
