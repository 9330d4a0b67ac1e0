// If a volume replaces a bind-mounted folder, the deploy copies the folder's files into the new volume.
import { readProjectRecord } from '../../../../shared/compose/projectRecord.ts'
import type { SwarmNode } from '../../../../shared/model/swarm/node.ts'
import type {
  MountListing,
  PlanFinding,
  PlanItem,
  StackFile,
  StackSource,
} from '../../../../shared/model/swarm/stack.ts'
import { cleanPath } from '../../../core/compose/load/paths.ts'
import { isPlaceholder, pathInFolder, readMountedFiles } from '../../../core/compose/mountedFiles.ts'
import { findMigrations } from '../startOrder/readStartOrder.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import {
  digestFiles,
  findCopyDigest,
  folderCopyLabel,
  folderDigestLabel,
  folderLabel,
  nameFromPath,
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

type Source = Pick<StackSource, 'files' | 'compose' | 'listings'>
type FolderMount = NonNullable<ReturnType<typeof findFolderMount>>

/** A volume that stands for a mounted folder. */
interface FolderVolume {
  readonly isProject: boolean
  /** True if all of the folder's files were just read. */
  readonly isListed: boolean
  readonly item: PlanItem
  readonly folder: string
  readonly mounts: readonly FolderMount[]
  /** The nodes on which the volume's services can run. */
  readonly nodes: readonly SwarmNode[]
  readonly files: readonly StackFile[]
  readonly listing: MountListing
  readonly nodeVolumes: VolumesByNode
}

interface Fill {
  readonly files: readonly StackFile[]
  readonly nodes: readonly SwarmNode[]
  readonly labels: Readonly<Record<string, string>>
  readonly findings: readonly PlanFinding[]
}

/**
 * Plans which files to copy into volumes. A volume that a service can write to is filled once, and never overwritten.
 * @param items the volume items of the deploy plan
 */
export function planVolumeFiles(
  items: readonly PlanItem[],
  services: readonly DesiredService[],
  source: Source,
  nodes: readonly SwarmNode[],
  nodeVolumes: VolumesByNode,
): VolumeFilesPlan {
  const planned = items.map((item) => {
    const mounts = services.flatMap((service) => findFolderMount(service, item.name) ?? [])
    const [first] = mounts
    if (first === undefined) return { item, findings: [], fills: [] }
    const { folder, options } = first
    const record = readProjectRecord(source)
    const compose = [...source.compose, ...(record?.files ?? [])]
    const { files, listing } = readMountedFiles({ ...source, compose }, folder)
    const eligible = mounts.map(({ service }) => findEligibleNodes(service.name, service.spec, nodes))
    const volume = {
      isProject: record !== null,
      isListed: source.listings?.[folder]?.read === 'all',
      item,
      folder,
      mounts,
      files,
      listing,
      nodeVolumes,
    }
    const isCopy =
      record !== null && item.name.includes(`_${nameFromPath(folder)}_${findCopyDigest(item.name)}`)
    const fill = isCopy
      ? planCopy(
          { ...volume, nodes: [...new Set(eligible.flat())] },
          findMigrations(services.map(({ spec }) => spec)),
        )
      : planFirstFill({
          ...volume,
          nodes: nodes.filter((node) => eligible.every((each) => each.includes(node))),
        })
    const labels = { ...options.volume.labels, ...(record !== null && fill.labels) }
    const fills = fill.nodes.map((node) => ({
      // A built image is only on the nodes that can run its service.
      ...(mounts.find((_, index) => eligible[index]?.includes(node)) ?? first).options,
      isCopy,
      mountPoints: isCopy ? mounts.flatMap(({ mountPoints }) => mountPoints) : [],
      volume: { ...options.volume, labels },
      files: inFolder(fill.files, folder),
      node,
    }))
    const count = fill.files.length === 1 ? '1 file' : `${fill.files.length} files`
    const note = `${item.note}. ${count} will be copied from ${folder}`
    return {
      item: fills.length * fill.files.length === 0 ? item : { ...item, note },
      findings: fill.findings,
      fills,
    }
  })
  return {
    items: planned.map(({ item }) => item),
    findings: planned.flatMap(({ findings }) => findings),
    fills: planned.flatMap(({ fills }) => fills),
  }
}

/** A copy is named after its files, so it can be filled again on any node until a task uses it. */
function planCopy(volume: FolderVolume, migrations: ReadonlySet<string>): Fill {
  const { item, folder, mounts, nodeVolumes } = volume
  // A revision has at most those files of the folder that are also configs.
  const files = volume.isListed || findCopyDigest(item.name) === digestFiles(volume.files) ? volume.files : []
  const digest = digestFiles(inFolder(files, folder))
  const isInUse = mounts.some(
    ({ service }) => service.live && findFolderMount({ ...service, spec: service.live.spec }, item.name),
  )
  const reachable = volume.nodes.filter(({ id }) => nodeVolumes.has(id))
  // Without the digest, Docker has created an empty volume for a task.
  const lacking = reachable.filter(({ id }) => findVolume(volume, id)?.folderDigest === undefined)
  const unreachable = volume.nodes.filter(({ id }) => !nodeVolumes.has(id))
  const starting = mounts.filter(({ service }) => service.changes && service.migration === undefined)
  const findings: PlanFinding[] = []
  if (mounts.some(({ isReadOnly }) => !isReadOnly))
    findings.push(
      volumeFinding(
        item,
        'error',
        'plan.volumeIsCopy',
        `The volume ${item.name} must be mounted read-only, because it is a copy of ${folder} that a later deploy removes.`,
        'Remove “:ro” in the project’s own file instead, and deploy the project again.',
      ),
    )
  else if (starting.length > 0 && files.length === 0 && lacking.length > 0)
    findings.push(
      volumeFinding(
        item,
        lacking.length === volume.nodes.length ? 'error' : 'warning',
        'plan.volumeEmpty',
        `${formatHostnames(lacking)} ${lacking.length === 1 ? 'does' : 'do'} not have this version of the folder ${folder}.`,
        'Deploy the project from its folder or repository, at the version that you need.',
      ),
    )
  else if (starting.length > 0 && !isInUse && unreachable.length > 0)
    findings.push(
      unreachableFinding(
        item,
        unreachable,
        starting.some(({ service }) => migrations.has(service.name)),
      ),
    )
  else if (
    files.length > 0 &&
    reachable.some(({ id }) => (findVolume(volume, id)?.folderDigest ?? digest) !== digest)
  )
    findings.push(staleFinding(item, folder))
  const labels = { [folderDigestLabel]: digest, [folderCopyLabel]: 'true' }
  // An interrupted deploy may have left an incomplete copy.
  return { files, nodes: files.length === 0 ? [] : isInUse ? lacking : reachable, labels, findings }
}

/** Only tracked files are sent, because the others are the data of the user's own computer. */
function planFirstFill(volume: FolderVolume): Fill {
  const { item, folder, listing, nodeVolumes } = volume
  const tracked = volume.files.filter(({ path }) => !listing.untracked.includes(path))
  const hasContent = listing.tracked.some((path) => !isPlaceholder(path))
  // A placeholder in a subfolder creates that folder. At the top, it could stop a database from initializing.
  const files = tracked.filter(({ path }) => hasContent || pathInFolder(path, folder).includes('/'))
  const digest = digestFiles(inFolder(files, folder))
  const labels = { [folderDigestLabel]: digest }
  if (item.verb !== 'create') {
    // Version 0.3 also copied untracked files. A revision stores no files, so a rollback has nothing to compare.
    const current = listing.read === 'none' ? [] : [digest, digestFiles(inFolder(volume.files, folder))]
    const digests = [...nodeVolumes.keys()].flatMap((id) => findVolume(volume, id) ?? [])
    const isStale =
      hasContent && digests.some(({ folderDigest }) => folderDigest && !current.includes(folderDigest))
    return { files: [], nodes: [], labels, findings: isStale ? [staleFinding(item, folder)] : [] }
  }
  const unreachable = volume.nodes.filter(({ id }) => !nodeVolumes.has(id))
  const isForData = volume.isProject && volume.mounts.some(({ isReadOnly }) => !isReadOnly)
  const findings =
    files.length > 0 && unreachable.length > 0
      ? [unreachableFinding(item, unreachable, false)]
      : listing.untracked.length > 0
        ? [
            volumeFinding(
              item,
              'note',
              'plan.volumeEmpty',
              `The volume ${item.name} will start without the files in ${folder} that Git does not track, such as ${listing.untracked[0]}.`,
              'If the service needs them, commit them, or add “:ro” to the folder’s mounts.',
            ),
          ]
        : hasContent
          ? []
          : [
              volumeFinding(
                item,
                isForData ? 'note' : 'warning',
                'plan.volumeEmpty',
                `The volume ${item.name} will start empty: the stack’s files do not include the folder ${folder}.`,
                `If ${folder} is on a node, mount it by its absolute path instead.`,
              ),
            ]
  // A project's empty volume gets the digest too, so that a later deploy notices new tracked files.
  const isCreated = files.length > 0 || volume.isProject
  return { files, nodes: volume.nodes.filter(({ id }) => isCreated && nodeVolumes.has(id)), labels, findings }
}

const findVolume = ({ item, nodeVolumes }: FolderVolume, nodeId: string) =>
  nodeVolumes.get(nodeId)?.find(({ name }) => name === item.name)

const inFolder = (files: readonly StackFile[], folder: string): StackFile[] =>
  files.map((file) => ({ ...file, path: pathInFolder(file.path, folder) }))

const formatHostnames = (nodes: readonly SwarmNode[]): string =>
  formatList(nodes.map(({ hostname }) => hostname))

const volumeFinding = (
  { name }: PlanItem,
  severity: PlanFinding['severity'],
  code: string,
  message: string,
  hint: string,
): PlanFinding => ({ severity, code, message, hint, item: name, kind: 'volume', place: null })

const staleFinding = (item: PlanItem, folder: string): PlanFinding =>
  volumeFinding(
    item,
    'warning',
    'plan.volumeStale',
    `The folder ${folder} has changed, but the volume ${item.name} keeps the old files.`,
    'If the volume holds the services’ data, ignore this. Otherwise, add “:ro” to the folder’s mounts, and confirm once that the volume is left behind. Each deploy will then update the files.',
  )

/** A migration would succeed on an empty folder, so it must not start. */
const unreachableFinding = (
  item: PlanItem,
  nodes: readonly SwarmNode[],
  isForMigration: boolean,
): PlanFinding =>
  volumeFinding(
    item,
    isForMigration ? 'error' : 'warning',
    'plan.volumeEmpty',
    `The volume ${item.name} will start empty: ${formatHostnames(nodes)} cannot be reached.`,
    'Restore the connection to each node, or pin the service to a reachable node.',
  )

/** Finds the mount in which this volume replaces a bind-mounted folder, or returns null. */
function findFolderMount(service: DesiredService, volume: string) {
  const container = service.spec.TaskTemplate?.ContainerSpec
  const mount = (container?.Mounts ?? []).find((each) => each.Source === volume)
  const labels = { ...mount?.VolumeOptions?.Labels }
  const folder = labels[folderLabel]
  if (folder === undefined) return null
  const target = cleanPath(mount?.Target ?? '')
  const user = container?.User ?? ''
  const [uid = 0, gid = uid] = /^\d+(:\d+)?$/.test(user) ? user.split(':').map(Number) : []
  return {
    folder,
    service,
    // Docker cannot create the folder for a nested mount in a read-only volume.
    mountPoints: (container?.Mounts ?? []).flatMap(({ Type, Target }) =>
      Type !== 'bind' && Target?.startsWith(`${target}/`) ? pathInFolder(Target, target) : [],
    ),
    isReadOnly: mount?.ReadOnly === true,
    options: {
      volume: { name: volume, driver: 'local', options: {}, labels },
      image: container?.Image ?? '',
      target,
      owner: { uid, gid },
      noCopy: mount?.VolumeOptions?.NoCopy === true,
    },
  }
}
