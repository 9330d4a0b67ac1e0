// If a volume replaces a bind-mounted folder, the deploy copies the folder's files into the new volume.
import { isBuildConstraint, parseBuiltImage } from '#shared/apps/localImages.ts'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { fromStackFiles, isSmall, withoutFiles, type FolderFiles } from './folderFiles.ts'
import type { ProjectFolder } from './readProjectFolders.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding, PlanItem, StackSource } from '#shared/model/swarm/stack.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import { withModes } from '#core/compose/folderManifest.ts'
import { cleanPath } from '#core/compose/load/paths.ts'
import { inFolder, hasFolderContent, pathInFolder } from '#core/compose/mountedFiles.ts'
import { runsOnce } from '../model/readStartOrder.ts'
import { formatList } from '#core/actions/previewText.ts'
import {
  digestFiles,
  findCopyDigest,
  folderDigestLabel,
  nameFromPath,
} from '#core/compose/adaptToSwarm/generatedNames.ts'
import {
  FOLDER_WAYS,
  folderChoiceId,
  folderCopyLabel,
  folderLabel,
  listFolderVersions,
} from '#shared/compose/folderVolumes.ts'
import { mountsOf, imageOf } from '#shared/services/dockerSpec.ts'
import type { FillVolumeOptions } from '../../storage/index.ts'
import { findEligibleNodes, replicaCount } from '../../services/index.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import type { VolumesByNode } from '#core/actions/actionTools.ts'

export interface VolumeFill extends Omit<FillVolumeOptions, 'files'> {
  readonly node: Pick<SwarmNode, 'id' | 'hostname'>
  readonly files: FolderFiles
  /** An earlier copy on the node, which saves sending the unchanged files. */
  readonly base: string | undefined
}

interface VolumeFilesPlan {
  readonly items: PlanItem[]
  readonly findings: readonly PlanFinding[]
  readonly fills: readonly VolumeFill[]
  /** By service. The preflight refuses them. */
  readonly unfilled: ReadonlyMap<string, readonly Unfilled[]>
}

type Unfilled = NonNullable<ProposedService['unfilledVolumes']>[number]
type Source = Pick<StackSource, 'files' | 'compose' | 'listings'> & {
  readonly folders: ReadonlyMap<string, ProjectFolder>
}
type FolderProblem = Pick<PlanFinding, 'severity' | 'code' | 'message' | 'hint' | 'fixes'>
type FolderMount = NonNullable<ReturnType<typeof findFolderMount>>

/** A volume that stands for a mounted folder. */
interface FolderVolume extends ProjectFolder {
  readonly isProject: boolean
  /** True if the folder was just read. */
  readonly isListed: boolean
  /** True until the user chooses whether the volume gets updates. Undefined if the files offer no such choice. */
  readonly isUndecided: boolean | undefined
  readonly item: PlanItem
  readonly folder: string
  readonly mounts: readonly FolderMount[]
  /** The nodes on which the volume's services can run. */
  readonly nodes: readonly SwarmNode[]
  readonly nodeVolumes: VolumesByNode
}

interface Fill {
  readonly files: FolderFiles
  readonly nodes: readonly SwarmNode[]
  readonly labels: Readonly<Record<string, string>>
  readonly problem: FolderProblem | undefined
  /** The nodes that need the files, but cannot get them. */
  readonly unfilled?: readonly SwarmNode[]
}

/** The place of a single file's volume in the container that fills it. */
const FILE_VOLUME_TARGET = '/swarmdeck-file'
const MIN_SUBPATH_ENGINE = 26

/** Lists the nodes whose volumes decide whether a deploy can go ahead: those of a new or changed folder, or of a migration's. */
export function listNodesToFill(
  services: ReadonlyArray<Pick<DesiredService, 'name' | 'spec'>>,
  live: ReadonlyArray<Pick<DesiredService, 'spec'>>,
  nodes: readonly SwarmNode[],
): string[] {
  const mounted = new Set(live.flatMap(({ spec }) => mountsOf(spec).map(({ Source }) => Source)))
  const digests = new Set(live.flatMap(({ spec }) => listFolderVersions(spec).map(({ digest }) => digest)))
  return services
    .filter(
      ({ spec }) =>
        listFolderVersions(spec).some(({ digest }) => !digests.has(digest)) ||
        mountsOf(spec).some(
          ({ Source, VolumeOptions }) =>
            VolumeOptions?.Labels?.[folderLabel] && (runsOnce(spec) || !mounted.has(Source)),
        ),
    )
    .flatMap(({ name, spec }) => findEligibleNodes(name, spec, nodes).map(({ id }) => id))
}

/**
 * Plans which files to copy into volumes. A volume that a service can write to is filled once. See
 * `planFolderUpdates` for its later changes.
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
    const mounts = services
      .flatMap((service) => findFolderMount(service, item.name) ?? [])
      .toSorted(subpathsLast)
    const [first] = mounts
    const project = first && source.folders.get(first.folder)
    if (first === undefined || project === undefined) return { item, findings: [], fills: [], unfilled: [] }
    const { folder, options } = first
    const record = readProjectRecord(source)
    const eligible = mounts.map(({ service }) => findEligibleNodes(service.name, service.spec, nodes))
    const volume = {
      ...project,
      isProject: record !== null,
      isListed: source.listings?.[folder] !== undefined,
      isUndecided: record && record.translator >= 3 ? record.undecidedFolders.includes(folder) : undefined,
      item,
      folder,
      mounts,
      nodeVolumes,
    }
    const isCopy =
      record !== null && item.name.includes(`_${nameFromPath(folder)}_${findCopyDigest(item.name)}`)
    const fill = isCopy
      ? planCopy({ ...volume, nodes: [...new Set(eligible.flat())] })
      : planFirstFill({
          ...volume,
          nodes: nodes.filter((node) => eligible.every((each) => each.includes(node))),
        })
    const labels = { ...options.volume.labels, ...(record !== null && fill.labels) }
    const { size } = fill.files.manifest
    const writers = mounts.filter(({ isReadOnly }) => !isReadOnly)
    const fills = fill.nodes.map((node) => ({
      // A built image is only on the nodes that can run its service.
      ...([...writers, ...mounts].find((each) => eligible[mounts.indexOf(each)]?.includes(node)) ?? first)
        .options,
      access: record === null ? 'image' : chooseAccess(writers),
      base: isCopy && !isSmall(fill.files.manifest) ? findEarlierCopy(volume, node) : undefined,
      isCopy,
      mountPoints: mounts.flatMap(({ mountPoints, subpaths }) => (isCopy ? mountPoints : subpaths)),
      volume: { ...options.volume, labels },
      files: fill.files,
      node,
    }))
    const unfilled = mounts.flatMap(({ service }, index) => {
      const lacking = (fill.unfilled ?? []).filter((node) => eligible[index]?.includes(node))
      if (lacking.length === 0 || !startsTasks(service)) return []
      const hostnames = lacking.map(({ hostname }) => hostname)
      return {
        service,
        folder,
        hostnames,
        cause: size > 0 ? ('unreachable' as const) : ('noFiles' as const),
      }
    })
    const problem = checkMigrations(unfilled) ?? fill.problem
    const findings = problem ? [{ ...problem, item: item.name, kind: 'volume' as const, place: null }] : []
    const count = size === 1 ? '1 file' : `${size} files`
    const note = `${item.note}. ${count} will be copied from ${folder}`
    return {
      item: fills.length * size === 0 ? item : { ...item, note },
      findings,
      fills,
      unfilled,
    }
  })
  return {
    items: planned.map(({ item }) => item),
    findings: [
      ...services.flatMap((each) => checkSubpaths(each, source, nodes)),
      ...planned.flatMap(({ findings }) => findings),
    ],
    fills: planned.flatMap(({ fills }) => fills),
    unfilled: Map.groupBy(
      planned.flatMap(({ unfilled }) => unfilled),
      ({ service }) => service.name,
    ),
  }
}

/** Services with different images or users may all need to write. A database's folder keeps what its image sets. */
function chooseAccess(writers: readonly FolderMount[]): VolumeFill['access'] {
  if (writers.length === 0 || writers.some(({ service }) => databaseStorage(service.spec) !== null))
    return 'image'
  return new Set(writers.map(({ options }) => `${options.image} ${options.user}`)).size > 1
    ? 'everyone'
    : 'user'
}

/** Prefers the copy that a service uses now, because it is the closest. */
function findEarlierCopy(
  { item, mounts, nodeVolumes }: Pick<FolderVolume, 'item' | 'mounts' | 'nodeVolumes'>,
  { id }: SwarmNode,
): string | undefined {
  const toPrefix = (name: string) => name.slice(0, name.lastIndexOf(`_${findCopyDigest(name)}`))
  const copies = (nodeVolumes.get(id) ?? []).flatMap(({ name, folderDigest }) =>
    folderDigest && name !== item.name && toPrefix(name) === toPrefix(item.name) ? name : [],
  )
  const used = mounts.flatMap(({ service }) => mountsOf(service.live?.spec ?? {}).map(({ Source }) => Source))
  return copies.find((name) => used.includes(name)) ?? copies[0]
}

/** An image that is not built yet has no nodes. The plan after the build has only the nodes that received it. */
function startsTasks({ spec, changes, migration }: DesiredService): boolean {
  const awaitsBuild =
    parseBuiltImage(imageOf(spec)) !== null &&
    !spec.TaskTemplate?.Placement?.Constraints?.some(isBuildConstraint)
  return changes && migration === undefined && replicaCount(spec) !== 0 && !awaitsBuild
}

/** A copy is named after its files, so it can be filled again on any node until a task uses it. */
function planCopy(volume: FolderVolume): Fill {
  const { item, folder, mounts, nodeVolumes } = volume
  // A stored revision has only some of the folder's files, or none. Never copy such a partial folder.
  const isWhole =
    (volume.isListed && volume.listing.read === 'all') ||
    findCopyDigest(item.name) === digestFiles(volume.files)
  const small = inFolder(isWhole ? volume.files : [], folder)
  const files =
    volume.large ??
    (isWhole ? withModes(fromStackFiles(small), volume.listing, folder, 'all') : fromStackFiles([]))
  const hasFiles = files.manifest.size > 0
  const digest = (volume.large && findCopyDigest(item.name)) ?? digestFiles(small)
  const users = mounts.flatMap(({ service, service: { live } }) =>
    live && findFolderMount({ ...service, spec: live.spec }, item.name) ? live : [],
  )
  const isInUse = users.length > 0
  const isStarting = mounts.some(({ service }) => service.changes && service.migration === undefined)
  const reachable = volume.nodes.filter(({ id }) => nodeVolumes.has(id))
  // A volume without the digest label is empty, because Docker created it for a task.
  const lacking = reachable.filter(({ id }) => findDigest(volume, id) === undefined)
  const findProblem = (): FolderProblem | undefined => {
    if (mounts.some(({ isReadOnly }) => !isReadOnly))
      return {
        severity: 'error',
        code: 'plan.volumeIsCopy',
        message: `The volume ${item.name} must be mounted read-only, because it is a copy of ${folder} that a later deploy removes.`,
        hint: 'Remove “:ro” in the project’s own file instead, and deploy the project again.',
      }
    if (isStarting && !hasFiles && lacking.length > 0 && (isInUse || lacking.length === volume.nodes.length))
      return {
        severity: lacking.length === volume.nodes.length ? 'error' : 'warning',
        code: 'plan.volumeEmpty',
        message: `This version of the folder ${folder} is not on ${formatHostnames(lacking)}.`,
        hint: 'Deploy the project from its folder or repository, at the version that you need.',
      }
    if (hasFiles) return checkDigests(volume, [digest])
    return isStarting && !isInUse ? checkUnread(volume) : undefined
  }
  const problem = findProblem()
  const unfilled = hasFiles ? listUnreachable(volume) : lacking
  // The deploy changes nothing for a node on which a task could already mount the copy.
  const usable = users.flatMap(({ name, spec }) => findEligibleNodes(name, spec, unfilled))
  // An interrupted deploy may have left an incomplete copy.
  const nodes = hasFiles ? (isInUse ? lacking : reachable) : []
  return {
    files,
    nodes,
    labels: { [folderDigestLabel]: digest, [folderCopyLabel]: 'true' },
    problem,
    unfilled: problem?.severity === 'error' ? [] : unfilled.filter((node) => !usable.includes(node)),
  }
}

/** Only tracked files are sent, because the others are the data of the user's own computer. */
function planFirstFill(volume: FolderVolume): Fill {
  const { item, folder, listing, nodeVolumes } = volume
  const hasContent = hasFolderContent(listing.tracked)
  // A placeholder in a subfolder creates that folder. At the top, it could stop a database from initializing.
  const files = withoutFiles(volume.tracked, (path) => !hasContent && !path.includes('/'))
  const labels = { [folderDigestLabel]: volume.digest }
  if (item.verb !== 'create') {
    const interrupted = volume.nodes.filter(({ id }) =>
      nodeVolumes
        .get(id)
        ?.some((each) => each.name === item.name && each.isOnlyFilled && each.folderDigest === volume.digest),
    )
    const isCompared = hasContent && (volume.isUndecided ?? true)
    const comparison = isCompared
      ? (checkDigests(volume, volume.fillDigests) ?? checkUnread(volume))
      : undefined
    const others = { ...volume, nodes: volume.nodes.filter((node) => !interrupted.includes(node)) }
    return { files, nodes: interrupted, labels, problem: checkFirstFill(others) ?? comparison }
  }
  // A project's empty volume gets the digest too, so that a later deploy notices new tracked files.
  const nodes = volume.nodes.filter(
    ({ id }) => (files.manifest.size > 0 || volume.isProject) && nodeVolumes.has(id),
  )
  const [untracked] = listing.untracked
  // A folder for data usually starts empty.
  const isForData = volume.mounts.some(({ isReadOnly, service }) => !isReadOnly && !runsOnce(service.spec))
  // The volume of a running service gets the files of its containers, which the preflight reports.
  const isEmpty =
    !hasContent && !(volume.isProject && isForData && volume.mounts.some(({ service }) => service.live))
  const missingFiles: FolderProblem = {
    severity: volume.isProject && isForData ? 'note' : 'warning',
    code: 'plan.volumeEmpty',
    message: untracked
      ? `The volume ${item.name} will start without the files in ${folder} that Git does not track, such as ${untracked}.`
      : `The volume ${item.name} will start empty: the stack’s files do not include the folder ${folder}.`,
    hint: untracked
      ? 'If the service needs them, commit them, or add “:ro” to the folder’s mounts.'
      : `If ${folder} is on a node, mount it by its absolute path instead.`,
  }
  return {
    files,
    nodes,
    labels,
    problem: untracked || isEmpty ? missingFiles : undefined,
    unfilled: hasContent ? listUnreachable(volume) : [],
  }
}

/** The volume is not filled again if something else may have written to it, or if it has other files. */
const checkFirstFill = ({ item, folder, nodes, nodeVolumes }: FolderVolume): FolderProblem | undefined =>
  nodes.flatMap(({ id, hostname }): FolderProblem | [] => {
    const helper = nodeVolumes.get(id)?.find(({ name }) => name === item.name)?.fillHelper
    if (helper === undefined) return []
    return {
      severity: 'error',
      code: 'plan.volumeIncomplete',
      message: `The volume ${item.name} is incomplete, because a deploy has not finished copying ${folder} into it.`,
      hint: `If that deploy was interrupted, run “docker rm ${helper} && docker volume rm ${item.name}” on ${hostname}, and deploy again. To keep the volume as it is, run only the first command.`,
    }
  })[0]

function checkDigests(volume: FolderVolume, current: readonly string[]): FolderProblem | undefined {
  const digests = [...volume.nodeVolumes.keys()].flatMap((id) => findDigest(volume, id) ?? [])
  if (digests.every((digest) => current.includes(digest))) return undefined
  // A migration can also be a job that only writes to the folder, such as one that collects static files.
  const skipsMigration =
    volume.mounts.some(({ service }) => runsOnce(service.spec)) &&
    volume.listing.tracked.some((path) => /\.sql$|migrat/i.test(path))
  // Stored files are only a part of the folder, and only a project that was just read can make a choice.
  const canChoose = volume.isUndecided === true && volume.isListed
  return {
    severity: canChoose || skipsMigration ? 'error' : 'warning',
    code: 'plan.volumeStale',
    message: `The folder ${volume.folder} has changed, but the volume ${volume.item.name} keeps the old files.`,
    hint: canChoose
      ? 'Decide whether deploys update its tracked files. The app’s own files stay either way.'
      : 'If the services need the new files, deploy the project from its folder or repository, or add “:ro” to the folder’s mounts.',
    ...(canChoose && {
      fixes: FOLDER_WAYS.map(({ id, label }) => ({
        kind: 'choice',
        id: folderChoiceId(volume.folder),
        way: id,
        label,
      })),
    }),
  }
}

const listUnreachable = ({ nodes, nodeVolumes }: FolderVolume): SwarmNode[] =>
  nodes.filter(({ id }) => !nodeVolumes.has(id))

/** A migration would succeed on an empty folder, so no option overrides this. */
function checkMigrations(
  all: ReadonlyArray<Unfilled & { service: DesiredService }>,
): FolderProblem | undefined {
  const found = all.find(({ service }) => runsOnce(service.spec))
  if (found === undefined) return undefined
  return {
    severity: 'error',
    code: 'plan.volumeEmpty',
    message: `The migration ${found.service.name} must not run without ${found.folder}.`,
    hint: '',
  }
}

function checkUnread(volume: FolderVolume): FolderProblem | undefined {
  const unreachable = listUnreachable(volume)
  if (unreachable.length === 0) return undefined
  return {
    severity: 'warning',
    code: 'plan.volumeUnchecked',
    message: `The volume ${volume.item.name} may lack this version of ${volume.folder}: ${formatHostnames(unreachable)} cannot be reached.`,
    hint: 'To let Swarmdeck compare them, add each node to ~/.ssh/known_hosts, or restore its connection.',
  }
}

/** An older Engine ignores a subpath, and would mount the whole volume. */
function checkSubpaths({ key, name, spec }: DesiredService, source: Source, nodes: readonly SwarmNode[]) {
  const tooOld = findEligibleNodes(name, spec, nodes).find(
    ({ engineVersion }) => Number.parseInt(engineVersion, 10) < MIN_SUBPATH_ENGINE,
  )
  return mountsOf(spec).flatMap(({ Source = null, Target, VolumeOptions }): PlanFinding | [] => {
    const subfolder = readProjectRecord(source)?.sources[key]?.[cleanPath(Target ?? '')]
    const path = subfolder ?? VolumeOptions?.Labels?.[folderLabel]
    if (!VolumeOptions?.Subpath || path === undefined || tooOld === undefined) return []
    return {
      severity: 'error',
      code: subfolder ? 'plan.subfolderUnsupported' : 'plan.fileTooLarge',
      message: `${path} is ${subfolder ? 'in another mounted folder' : 'too large for a config'}, and Docker ${tooOld.engineVersion} on ${tooOld.hostname} cannot mount it from a volume.`,
      hint: `${subfolder ? 'Mount the outer folder instead,' : 'Mount its folder with “:ro” instead, copy it into the image,'} or update Docker to ${MIN_SUBPATH_ENGINE} or later.`,
      item: Source,
      kind: 'volume',
      place: null,
    }
  })
}

/** A volume gets its owner and the image's files from a service that mounts all of it. */
const subpathsLast = (a: FolderMount, b: FolderMount): number => Number(a.hasSubpath) - Number(b.hasSubpath)

const findDigest = ({ item, nodeVolumes }: FolderVolume, nodeId: string): string | undefined =>
  nodeVolumes.get(nodeId)?.find(({ name }) => name === item.name)?.folderDigest

const formatHostnames = (nodes: readonly SwarmNode[]): string =>
  formatList(nodes.map(({ hostname }) => hostname))

/** Finds the mount in which this volume replaces a bind-mounted folder, or returns null. */
function findFolderMount(service: DesiredService, volume: string) {
  const container = service.spec.TaskTemplate?.ContainerSpec
  const own = mountsOf(service.spec).filter((each) => each.Source === volume)
  const mount = own.find((each) => !each.VolumeOptions?.Subpath) ?? own[0]
  const labels = { ...mount?.VolumeOptions?.Labels }
  const folder = labels[folderLabel]
  if (folder === undefined) return null
  const hasSubpath = Boolean(mount?.VolumeOptions?.Subpath)
  const target = hasSubpath ? FILE_VOLUME_TARGET : cleanPath(mount?.Target ?? '')
  return {
    folder,
    service,
    // Docker cannot create the folder for a nested mount in a read-only volume.
    mountPoints: (container?.Mounts ?? []).flatMap(({ Type, Target }) =>
      Type !== 'bind' && Target?.startsWith(`${target}/`) ? pathInFolder(Target, target) : [],
    ),
    isReadOnly: mount?.ReadOnly === true,
    hasSubpath,
    // Docker does not create a subpath.
    subpaths: own.flatMap(({ VolumeOptions }) => VolumeOptions?.Subpath || []),
    options: {
      volume: { name: volume, driver: 'local', options: {}, labels },
      image: container?.Image ?? '',
      target,
      user: container?.User ?? '',
      noCopy: mount?.VolumeOptions?.NoCopy === true,
    },
  }
}
