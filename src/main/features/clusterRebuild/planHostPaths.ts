// Makes sure that restored services find their host paths on every node on which they may run. Docker rejects a
// task whose host path is missing.
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { isNetworkFileSystem, type HostPathInfo } from '#shared/storage/classifyMount.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { findCoverage } from '#shared/storage/pathCoverage.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import type { Step } from '#core/actions/steps.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { findScriptImage, type DefinitionData, type SavedMount } from '../backups/index.ts'
import { HELPER_IMAGE } from '#core/images/helperImage.ts'
import { createHostFolder } from '../storage/index.ts'
import { inspectOnNode } from './hostPathState.ts'
import { isCopiedEverywhere, toRestore } from './planVolumeRestores.ts'
import { describeList } from './rebuildPlan.ts'
import type { PlanContext, RebuildTools } from './rebuildTools.ts'
import type { VolumeRestore } from './restoreVolumes.ts'
import { assertMounted } from '#core/state/health/missingMounts.ts'

const PARALLEL_NODES = 8

interface HostPathsInput {
  readonly saved: DefinitionData
  readonly restores: readonly VolumeRestore[]
  /** The services to create, with the nodes on which they may run. */
  readonly services: ReadonlyArray<{ readonly name: string; readonly nodes: readonly SwarmNode[] }>
}

/** A host path that services need on one node. */
interface NeededPath {
  readonly node: SwarmNode
  readonly path: string
  readonly mounts: readonly SavedMount[]
  readonly services: readonly string[]
  /** Undefined if the node cannot be reached. */
  readonly info: HostPathInfo | undefined
}

export interface EmptyFolder extends Pick<NeededPath, 'node' | 'path' | 'services'> {
  readonly attributes: NonNullable<HostPathInfo['attributes']>
}

/** Returns outer paths before nested ones. */
async function readNeededPaths({ saved, services }: HostPathsInput, context: PlanContext) {
  const uses = services.flatMap(({ name, nodes }) =>
    (saved.mounts.get(name) ?? []).flatMap(({ path, ...mount }) =>
      path === null || path.includes('{{')
        ? []
        : nodes.map((node) => ({ name, node, mount: { ...mount, path } })),
    ),
  )
  const needed: NeededPath[] = []
  await forEachConcurrent([...Map.groupBy(uses, ({ node }) => node)], PARALLEL_NODES, async ([node, all]) => {
    const byPath = Map.groupBy(all, ({ mount }) => mount.path)
    const found = await inspectOnNode(node, [...byPath.keys()], context)
    for (const [path, each] of byPath)
      needed.push({
        node,
        path,
        mounts: each.map(({ mount }) => mount),
        services: [...new Set(each.map(({ name }) => name))],
        info: found?.get(path),
      })
  })
  return needed.sort(
    (a, b) => a.path.length - b.path.length || a.node.hostname.localeCompare(b.node.hostname),
  )
}

export async function planHostPaths(input: HostPathsInput, context: PlanContext) {
  const { saved, restores } = input
  const copies: VolumeRestore[] = []
  const folders: EmptyFolder[] = []
  const lacking: NeededPath[] = []
  const unmounted: NeededPath[] = []
  const readOnlyItems = saved.items.filter(isCopiedEverywhere)
  const neededPaths = await readNeededPaths(input, context)
  const existing = new Set(neededPaths.flatMap(({ path, info }) => (info?.kind === 'folder' ? path : [])))
  const backedUp = new Set(restores.map(({ hostPath }) => hostPath?.path))
  for (const needed of neededPaths) {
    const { node, path, mounts, services, info } = needed
    if (info === undefined) continue
    const isShare = mounts.some((mount) => mount.isShare)
    const original = mounts[0]?.saved
    if (
      isNetworkFileSystem(original?.fileSystem) &&
      info.fileSystem !== null &&
      !isNetworkFileSystem(info.fileSystem)
    )
      unmounted.push(needed)
    if (info.kind !== 'missing' && info.kind !== 'unknown') continue
    const isIn = (folder: string | null | undefined): boolean =>
      typeof folder === 'string' && saved.findSavedCoverage(path, folder).isCovered
    const isRestored = [...restores, ...copies].some(
      (each) => isIn(each.hostPath?.path) && (isShare || each.node.id === node.id),
    )
    const item = readOnlyItems.find(({ hostPath }) => isIn(hostPath))
    // If one node has the data, an empty folder on another node would let the service start without it.
    const isDataElsewhere =
      mounts.some((mount) => mount.class === 'local') && (existing.has(path) || backedUp.has(path))
    const isCreatedEmpty = mounts.some(({ isLeftOut }) => isLeftOut) && !isDataElsewhere
    if (!isRestored && item?.volume && item.backup !== undefined)
      copies.push({ ...toRestore(item, item.volume, item.backup, node), onlyIfEmpty: true })
    else if (original?.kind === 'folder' && original.attributes && isCreatedEmpty)
      folders.push({ node, path, services, attributes: original.attributes })
    else if (!isRestored && info.kind === 'missing') lacking.push(needed)
  }
  const written = [
    ...folders,
    ...[...restores, ...copies].map(({ node, hostPath }) => ({ node, path: hostPath?.path })),
  ]
  for (const { node, path, info } of neededPaths)
    if (written.some((each) => each.node.id === node.id && each.path === path))
      assertMounted({ path, hostname: node.hostname, info })
  const hostnamesOf = (all: readonly NeededPath[]): string => formatList(all.map(({ node }) => node.hostname))
  const servicesOf = (all: readonly NeededPath[]): string[] => [
    ...new Set(all.flatMap(({ services }) => services)),
  ]
  return {
    copies,
    // A folder comes before the paths inside it, because its backup may hold the link that leads to them.
    allRestores: [...restores, ...copies].sort(
      (a, b) => (a.hostPath?.path.length ?? 0) - (b.hostPath?.path.length ?? 0),
    ),
    folders,
    risks: [...Map.groupBy(unmounted, ({ path }) => path)].map(([path, all]): DataRisk => ({
      service: servicesOf(all)[0] ?? path,
      volumes: [path],
      text: `${path} was on a network file system, but is not on ${hostnamesOf(all)}.`,
      detail: 'Mount the share there first. Otherwise, services will use a folder on the node’s own disk.',
    })),
    notes: [
      ...[...Map.groupBy(lacking, ({ path }) => path)].map(([path, all]): Consequence =>
        consequence(
          'warn',
          `${formatList(servicesOf(all))} cannot start on ${hostnamesOf(all)}, because ${path} is missing there.`,
          describeRemedy(path, all[0]?.mounts[0]),
        ),
      ),
      ...describeLostLinks(neededPaths, saved),
      ...describeList('ok', 'Read-only paths will be copied to every node on which their services may run', [
        ...new Set(copies.map(({ volume }) => volume)),
      ]),
      ...describeList('ok', 'Folders that are excluded from backups will be created empty', [
        ...new Set(folders.map(({ path }) => path)),
      ]),
    ],
  }
}

/** A link comes back only with the backup of the folder that contains it. */
function describeLostLinks(needed: readonly NeededPath[], saved: DefinitionData): Consequence[] {
  const linked = needed.filter(({ path }) => saved.realPathOf(path) !== path)
  return linked.flatMap(({ node, path, info }) => {
    const onNode = needed.filter((other) => other.node === node && other.path !== path)
    if (onNode.some((other) => isInFolder(path, other.path))) return []
    const folder = onNode.find(
      (other) =>
        saved.findSavedCoverage(path, other.path).dataPath !== null &&
        findCoverage(
          { path, realPath: info?.realPath ?? null },
          { path: other.path, realPath: other.info?.realPath ?? null },
        ).dataPath === null,
    )
    return folder === undefined
      ? []
      : consequence(
          'warn',
          `${path} and ${folder.path} will be separate folders on ${node.hostname}.`,
          `They shared files through a symbolic link to ${saved.realPathOf(path)}. Create the link there first.`,
        )
  })
}

function describeRemedy(path: string, mount: SavedMount | undefined): string {
  if (mount?.class === 'system')
    return 'It belongs to the system. Install the software that provides it, or remove the mount afterward.'
  const { kind, attributes } = mount?.saved ?? {}
  const [user = '', group = ''] = attributes?.owner.split(':') ?? []
  const options = attributes === undefined ? [] : ['-o', user, '-g', group, '-m', attributes.mode]
  return kind === 'file'
    ? `Copy the file to the node, then run: ${shellLine(['sudo', 'install', '-D', ...options, 'FILE', path])}`
    : `Copy it to the node, or create an empty folder: ${shellLine(['sudo', 'install', '-d', ...options, path])}`
}

/** @param specs service specs by name. The script runs in the image of a service that uses the folder. */
export const createFolderStep = (
  { node, path, attributes, services }: EmptyFolder,
  specs: ReadonlyMap<string, RawSpec>,
  tools: RebuildTools,
): Step => ({
  title: `Create ${path} on ${node.hostname}`,
  async *run(_, signal) {
    yield { detail: '' }
    const { logins } = tools
    const host = await tools.nodeHost(node.id, signal)
    const spec = specs.get(services[0] ?? '')
    const image = await findScriptImage(
      await host.engine(signal),
      spec && imageOf(spec),
      { others: [], logins },
      signal,
    )
    await createHostFolder(
      { host, image: image ?? HELPER_IMAGE, logins, volume: path },
      path,
      attributes,
      signal,
    )
    return { state: 'done', detail: '' }
  },
})
