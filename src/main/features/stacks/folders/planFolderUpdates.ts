// Plans the update of the tracked files in the volumes of a project's writable folders.
import { posix } from 'node:path'
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { listFolderVersions } from '#shared/compose/folderVolumes.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { isDatabaseFile } from '#shared/databases/databaseFiles.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { FileChoices, PlanFinding } from '#shared/model/swarm/stack.ts'
import { volumeKind } from '#shared/storage/shareOptions.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { mountsOf, imageOf } from '#shared/services/dockerSpec.ts'
import type { VolumesByNode } from '#core/actions/actionTools.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Manifest } from '#core/compose/folderManifest.ts'
import { hasFolderContent, isAtOrBelow } from '#core/compose/mountedFiles.ts'
import { findEligibleNodes } from '../../services/index.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import type { LiveService } from '../model/readLiveSwarm.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { listSinceLastSuccess } from '../revisions/runningRevisions.ts'
import type { FolderChanges, FolderRules, FolderVersions } from './compareFolder.ts'
import { findInGit, matchVersion } from './findVersion.ts'
import * as findings from './folderFindings.ts'
import { toMount, toSnapshot, type Helper, type WithHelper } from './folderHelper.ts'
import { readManifests } from './folderScripts.ts'
import { listUpdatedFolders, type UpdatedFolder } from './updatedFolders.ts'
import type { ProjectFolder, ProjectOrigin } from './readProjectFolders.ts'
import { compareVolume, type FolderUpdate } from './updateFolder.ts'

export interface FolderContext {
  readonly withHelper: WithHelper
  readonly stack: string
  readonly origin: ProjectOrigin & { readonly rollbackTarget?: StoredRevision }
  readonly services: readonly DesiredService[]
  readonly live: readonly LiveService[]
  readonly nodes: readonly SwarmNode[]
  readonly nodeVolumes: VolumesByNode
  /** Newest first. */
  readonly history: readonly StoredRevision[]
  readonly folders: ReadonlyMap<string, ProjectFolder>
  /** The volumes that this deploy creates and fills. */
  readonly filled: ReadonlySet<string>
  readonly choices: FileChoices
  readonly signal: AbortSignal
}

export interface PlannedFolder {
  readonly volume: string
  readonly updates?: readonly FolderUpdate[]
  /** Empty unless the deploy changes the volume's files. */
  readonly note?: string
  readonly changed?: readonly string[]
  readonly findings?: readonly PlanFinding[]
}

/** Docker hangs while a share is unreachable. */
const COMPARE_TIMEOUT_MS = 3 * 60_000

export const planFolderUpdates = (context: FolderContext): Promise<PlannedFolder[]> =>
  Promise.all(listUpdatedFolders(context.services).map((each) => planFolder(each, context)))

async function planFolder(mounted: UpdatedFolder, context: FolderContext): Promise<PlannedFolder> {
  const located = locateFolder(mounted, context)
  const { volume, digest, files, existing, targets, unreachable, isFilled, isUnchanged } = located
  const isRollback = context.origin.rollbackTarget !== undefined
  const notStored = { volume, findings: isUnchanged ? [] : [findings.notStored(mounted, isRollback)] }
  if (!isUnchanged && (unreachable.length > 0 || targets.length === 0))
    return { volume, findings: [findings.unreachable(mounted, unreachable)] }
  if (isFilled || existing === undefined) {
    if (files === undefined) return notStored
    // Only a new share can have files already. The deploy compares them before it writes any.
    const versions = { next: files.manifest, applied: null, kept: [] }
    return { volume, updates: targets.map((node) => toUpdate(located, node, versions, files)) }
  }
  const stored = new Set(context.nodes.flatMap(located.listSnapshots))
  const isForced = Object.values(context.choices).includes('replace')
  if (isUnchanged && !isForced && stored.size <= 1 && (stored.has(digest) || !files)) return { volume }
  try {
    return (await compareOnNodes(located, context)) ?? notStored
  } catch (error) {
    context.signal.throwIfAborted()
    return { volume, findings: [findings.unchecked(mounted, errorMessage(error), isUnchanged)] }
  }
}

/** Finds the folder's volume, its snapshots and the nodes to update, without starting a helper. */
function locateFolder(mounted: UpdatedFolder, context: FolderContext) {
  const { stack, nodes, nodeVolumes } = context
  const { folder, digest, volume, users } = mounted
  const project = context.folders.get(folder)
  const findVolume = ({ id }: SwarmNode) => nodeVolumes.get(id)?.find(({ name }) => name === volume)
  const listSnapshots = ({ id }: SwarmNode): string[] =>
    (nodeVolumes.get(id) ?? []).flatMap(({ name, stack: owner, folderDigest = '' }) =>
      owner === stack && name === toSnapshot(stack, folder, folderDigest).name ? folderDigest : [],
    )
  const eligible = nodes.filter((node) =>
    users.some(({ name, spec }) => findEligibleNodes(name, spec, [node])[0]),
  )
  const [existing] = nodes.flatMap((node) => findVolume(node) ?? [])
  const { Name, Options } = mounted.mount.VolumeOptions?.DriverConfig ?? {}
  const options = existing?.options ?? { ...Options, driver: Name ?? '' }
  const isShare = !['local', 'bind'].includes(volumeKind(options['driver'] || 'local', options))
  const reachable = eligible.filter(({ id }) => nodeVolumes.has(id))
  const isFilled = context.filled.has(volume)
  const holders = (isShare ? !existing : isFilled) ? reachable : reachable.filter(findVolume)
  // One node is enough for a share. The node with its snapshots needs only the changed files.
  const bySnapshots = holders.toSorted((a, b) => listSnapshots(b).length - listSnapshots(a).length)
  const expected = isFilled ? [digest] : listAppliedDigests(mounted, context, existing?.folderDigest)
  const wanted = users.map(({ spec }) => imageOf(spec))
  // The node has these images already, also after the stack was removed.
  const running = users.flatMap(({ name, live }) =>
    live ? imageOf(live.spec) : (context.history[0]?.document.images[name] ?? []),
  )
  return {
    ...mounted,
    stack,
    existing,
    isShare,
    isFilled,
    expected,
    listSnapshots,
    images: [...running, ...wanted],
    // An image that is not built yet cannot run a helper.
    planImages: [...running, ...wanted.filter((image) => parseBuiltImage(image) === null)],
    files: project?.digest === digest ? project.tracked : undefined,
    targets: isShare ? bySnapshots.slice(0, 1) : holders,
    unreachable: isShare && holders[0] ? [] : eligible.filter((node) => !reachable.includes(node)),
    isUnchanged: expected.every((each) => each === digest),
    wasEmpty: context.history.some(
      ({ document }) => readProjectRecord(document.source)?.folders[folder] === '',
    ),
    rules: toRules(mounted, context),
  }
}

type LocatedFolder = ReturnType<typeof locateFolder>
type Source = FolderUpdate['source']

function toUpdate(located: LocatedFolder, node: SwarmNode, versions: FolderVersions, source: Source) {
  const local = located.listSnapshots(node).filter((each) => each !== located.digest)
  const base = located.expected.find((each) => local.includes(each)) ?? local[0]
  return { ...located, node, versions, source, base, replacesFiles: false }
}

/** Returns undefined if neither the project, a snapshot nor Git has the new version. */
async function compareOnNodes(located: LocatedFolder, context: FolderContext) {
  const { nodes, withHelper, signal } = context
  const { stack, folder, digest, volume, files, targets, isUnchanged, listSnapshots } = located
  const limit = withTimeout(signal, COMPARE_TIMEOUT_MS)
  const manifests = new Map<string, Manifest>()
  const updates: FolderUpdate[] = []
  const all: FolderChanges[] = []
  let source: Source | undefined = files
  const visit = (node: SwarmNode, work?: (helper: Helper) => Promise<void>) => {
    const digests = listSnapshots(node).filter((each) => !manifests.has(each))
    const mounts = Object.fromEntries(
      digests.map((each) => [each, toMount(toSnapshot(stack, folder, each), true)]),
    )
    if (targets.includes(node)) mounts['volume'] = { ...located.mount, ReadOnly: !located.isShare }
    const options = { node, volume, images: located.planImages, mounts, scripts: ['manifests', 'compare'] }
    return withHelper(options, limit, async (helper) => {
      for (const entry of await readManifests(helper.shell, digests, limit)) manifests.set(...entry)
      if (manifests.has(digest)) source ??= node
      await work?.(helper)
    })
  }
  // After a move, the earlier snapshots are on another node.
  const local = new Set(targets.slice(0, 1).flatMap(listSnapshots))
  for (const node of nodes)
    if (listSnapshots(node).some((each) => !local.has(each) && !manifests.has(each))) await visit(node)
  let versions: FolderVersions | undefined
  for (const node of targets) {
    await visit(node, async (helper) => {
      if (!isUnchanged) source ??= await findInGit(located, context, limit)
      const next = source && 'manifest' in source ? source.manifest : manifests.get(digest)
      if (next === undefined || source === undefined) return
      const applied = await findApplied(located, new Map([[digest, next], ...manifests]), context, limit)
      versions = { next, applied, kept: [...manifests.values()] }
      const update = toUpdate(located, node, versions, source)
      const { changes } = await compareVolume(helper, update, limit)
      all.push(changes)
      if (changes.write.length + changes.remove.length > 0 || !manifests.has(digest))
        updates.push({ ...update, replacesFiles: changes.replaced.length > 0 })
    })
    if (source === undefined) return undefined
  }
  return { volume, updates, ...(versions && describeChanges(located, all, versions)) }
}

/** Returns the versions that the volume may have, or null if its last complete version is unknown. */
async function findApplied(
  located: LocatedFolder,
  known: Map<string, Manifest>,
  context: FolderContext,
  signal: AbortSignal,
) {
  const project = context.folders.get(located.folder)
  const [first = ''] = located.expected
  // A deploy that left no snapshot has written no file, unless the snapshots were lost.
  const areLost = !context.nodes.flatMap(located.listSnapshots).includes(first) || !known.has(first)
  for (const digest of areLost ? located.expected.filter((each) => each && !known.has(each)) : []) {
    const found =
      (project && matchVersion(project, digest)) ?? (await findInGit({ ...located, digest }, context, signal))
    // A new volume does not get a folder's placeholders.
    if (found) known.set(digest, hasFolderContent([...found.manifest.keys()]) ? found.manifest : new Map())
  }
  return known.has(first) ? located.expected.flatMap((each) => known.get(each) ?? []) : null
}

function describeChanges(
  located: LocatedFolder,
  all: readonly FolderChanges[],
  { next, applied }: FolderVersions,
) {
  const list = (kind: keyof FolderChanges) => [...new Set(all.flatMap((each) => each[kind]))]
  const [conflicts, blocked, replaced] = [list('conflicts'), list('blocked'), list('replaced')]
  const describe = (paths: string[], verb: string) => (paths[0] ? `${formatList(paths)} will be ${verb}` : [])
  const note = [describe(list('write'), 'updated'), describe(list('remove'), 'deleted')].flat().join('; ')
  const configs = located.users.flatMap(({ spec }) => spec.TaskTemplate?.ContainerSpec?.Configs ?? [])
  const databases = [...next.keys()]
    .filter((path) => isDatabaseFile(path) && applied && applied[0]?.get(path)?.hash !== next.get(path)?.hash)
    .filter(
      (path) => !located.isHidden(path) && !configs.some(({ File }) => File?.Name?.endsWith(`/${path}`)),
    )
  const found = [
    conflicts.length + blocked.length > 0 && findings.conflict(located, conflicts, blocked, !applied),
    replaced.length > 0 && findings.replaced(located, located.stack, replaced),
    databases.length > 0 && findings.databaseKept(located, databases),
    !applied && !located.wasEmpty && findings.baseUnknown(located),
  ]
  return {
    changed: [...list('write'), ...list('remove')],
    note,
    findings: found.filter((each) => each !== false),
  }
}

/**
 * Returns the digests of the versions that the volume may have. The first is the last one that it had in full, or
 * is empty if that is unknown.
 * @param firstFill the digest of the files that the volume started with
 */
function listAppliedDigests(
  { folder, volume }: UpdatedFolder,
  { history, live }: FolderContext,
  firstFill = '',
): string[] {
  const digestOf = ({ document }: StoredRevision) => readProjectRecord(document.source)?.folders[folder] ?? ''
  // A saved edit has no plan, and writes no files.
  const recent = listSinceLastSuccess(history.filter(({ document }) => document.plan !== null))
  const success = recent.find(({ revision }) => revision.outcome === 'converged')
  const users = live.filter(({ spec }) => mountsOf(spec).some(({ Source }) => Source === volume))
  const running = users.flatMap(({ spec }) =>
    listFolderVersions(spec).flatMap((each) => (each.folder === folder ? each.digest : [])),
  )
  // The history says nothing about a volume that is new to the stack, such as a share.
  const isKnown =
    users.length > 0 || success?.document.plan?.items.some(({ name }) => name === volume) === true
  const first = (isKnown && success && digestOf(success)) || (running[0] ?? firstFill)
  return [...new Set([first, ...[...recent.map(digestOf), ...running].filter(Boolean)])]
}

function toRules({ folder, isHidden }: UpdatedFolder, { choices, folders }: FolderContext): FolderRules {
  // The choice for a file takes precedence over that for its folder.
  const chosen = Object.entries(choices)
    .map(([path, choice]) => [posix.normalize(path).replace(/(.)\/$/, '$1'), choice] as const)
    .toSorted(([a], [b]) => b.length - a.length)
  const isPrivate = folders.get(folder)?.isPrivate
  return {
    isSkipped: (path) => isDatabaseFile(path) || isHidden(path) || isPrivate?.(path) === true,
    choiceFor: (path) => chosen.find(([each]) => isAtOrBelow(posix.join(folder, path), each))?.[1],
  }
}
