// Finds the host paths that services need and their nodes lack. Unlike `docker run`, Swarm does not create them.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import {
  hostPathOf,
  isLogFolder,
  isMarked,
  isNetworkFileSystem,
  isSystemPath,
  type HostPathInfo,
} from '#shared/storage/classifyMount.ts'
import { isHostPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { looksLikeFile } from '#shared/storage/looksLikeFile.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { mkdirCommand, type NewHostFolder } from '#core/actions/newHostFolder.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectHostPaths } from '#core/hosts/inspectHostPaths.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { findMissingMount, listHostPaths } from '#core/state/health/missingMounts.ts'
import { toMountFacts, type Mounts } from '#core/state/records/mountsRecord.ts'
import { findEligibleNodes } from './placementChecks.ts'
import { readCleanMounts, replicaCount } from './serviceData.ts'
import { readMountedTasks } from './dataLocation.ts'
import { summarizeSpec } from './specSummary.ts'

export interface HostFolderContext extends Pick<ActionTools, 'nodeHost'> {
  readonly engine: Engine
  readonly state: ClusterState
  readonly signal: AbortSignal
  readonly mayCreate: boolean
  /** The names of the services whose first deploy has just failed. */
  readonly retried?: ReadonlySet<string>
  /** Paths that are known to exist on every node. */
  readonly existing?: readonly string[]
}

type PathFinding = PlanFinding & { readonly hostPath: string }

export interface HostFolderPlan {
  /** A parent comes before its subfolders, so that each gets its own owner. */
  readonly folders: NewHostFolder[]
  readonly findings: PathFinding[]
}

interface HostMount {
  readonly service: ProposedService
  readonly path: string
  readonly target: string
  readonly readOnly: boolean
  /** The nodes that can run the service now. */
  readonly nodes: readonly SwarmNode[]
}

/** Returns undefined if the node cannot be reached. */
type ReadPath = (node: SwarmNode, path: string, timeoutMs?: number) => Promise<HostPathInfo | undefined>

/** A template, a Windows path, or Docker's socket. */
const UNCHECKED_PATH = /\{\{|^[a-z]:|^\\\\|\/run\/docker\.sock$/i
const MAX_INSPECTED_NODES = 20
const CONNECT_TIMEOUT_MS = 8000
/** Applies to a node on which no folder would be created, so that an unreachable worker does not delay each plan. */
const SHORT_CONNECT_TIMEOUT_MS = 2000

export async function planHostFolders(
  services: readonly ProposedService[],
  context: HostFolderContext,
): Promise<HostFolderPlan> {
  const mounts = services
    .flatMap((service) => listUnprovenMounts(service, context.state))
    .filter(({ path }) => !context.existing?.includes(path))
  const read = createReader(mounts, context)
  const results = (await Promise.all(mounts.map((mount) => planMount(mount, read, context)))).flat()
  const folders = new Map<string, NewHostFolder>()
  for (const each of results.filter((result) => 'path' in result)) {
    const key = `${each.node.id} ${each.path}`
    if (!folders.get(key)?.owner) folders.set(key, each)
  }
  const findings = new Map(results.filter((each) => 'code' in each).map((each) => [each.message, each]))
  return {
    folders: [...folders.values()].sort((a, b) => (a.path < b.path ? -1 : 1)),
    findings: [...findings.values()],
  }
}

const mountsPath = (mounts: Mounts, path: string): boolean =>
  mounts.some((mount) => hostPathOf(toMountFacts(mount)) === path)

/** Omits the paths that a running service already has, so that a routine deploy contacts no node. */
function listUnprovenMounts(service: ProposedService, state: ClusterState): HostMount[] {
  const { id, name, before, after } = service
  const live = state.services.get(id ?? '')
  return readCleanMounts(after).flatMap((mount) => {
    const path = hostPathOf(toMountFacts(mount))
    if (path === null || UNCHECKED_PATH.test(path)) return []
    const isProven =
      before !== null &&
      live !== undefined &&
      (live.running >= Math.max(1, live.desired) || replicaCount(after) === 0) &&
      mountsPath(readCleanMounts(before), path) &&
      summarizeSpec(before).constraints.join() === summarizeSpec(after).constraints.join()
    if (isProven) return []
    const nodes = findEligibleNodes(name, after, [...state.nodes.values()])
    return { service, path, target: mount.Target, readOnly: mount.ReadOnly, nodes }
  })
}

/** Reads the paths of all mounts with one command on each node. */
function createReader(mounts: readonly HostMount[], { nodeHost, signal }: HostFolderContext): ReadPath {
  const paths = new Set(mounts.map(({ path }) => path).filter(isHostPath))
  const cache = new Map<string, Promise<ReadonlyMap<string, HostPathInfo> | void>>()
  const inspect = async (id: string, batch: readonly string[], timeoutMs: number) => {
    const host = await nodeHost(id, withTimeout(signal, timeoutMs))
    const found = await inspectHostPaths(host, batch, signal)
    // The demo engine accepts every path.
    return host.simulated === undefined
      ? found
      : new Map([...found].map(([path, info]) => [path, { ...info, kind: 'folder' as const }]))
  }
  return async ({ id }, path, timeoutMs = SHORT_CONNECT_TIMEOUT_MS) => {
    const key = `${id} ${timeoutMs} ${paths.has(path) ? '' : path}`
    const result =
      cache.get(key) ??
      inspect(id, paths.has(path) ? [...paths] : [path], timeoutMs).catch(() => signal.throwIfAborted())
    cache.set(key, result)
    return (await result)?.get(path)
  }
}

const listHostnames = (reports: ReadonlyArray<{ readonly node: SwarmNode }>): string =>
  formatList(reports.map(({ node }) => node.hostname).sort())

async function planMount(
  mount: HostMount,
  read: ReadPath,
  context: HostFolderContext,
): Promise<Array<NewHostFolder | PathFinding>> {
  const { service, path, target, readOnly, nodes } = mount
  const { name, before, after } = service
  const { state, mayCreate } = context
  const finding = { item: name, hostPath: path, place: null, severity: 'warning' } as const
  if (!isHostPath(path))
    return [
      {
        ...finding,
        code: 'plan.hostPathMissing',
        message: `${name} mounts ${path}, which is not an absolute path.`,
        hint: 'Use a volume, a config or an absolute path on the node. In the stack editor, “Translate” makes this change.',
      },
    ]
  const { constraints } = summarizeSpec(after)
  // A node that is down or drained counts, because the service could move there later.
  const allowed = [...state.nodes.values()].filter((node) => meetsConstraints(node, constraints))
  const hasOneNode = nodes.length === 1 && new Set(allowed.map(({ hostname }) => hostname)).size === 1
  const timeoutMs = hasOneNode && mayCreate ? CONNECT_TIMEOUT_MS : SHORT_CONNECT_TIMEOUT_MS
  const reports = await Promise.all(
    nodes
      .slice(0, MAX_INSPECTED_NODES)
      .map(async (node) => ({ node, info: await read(node, path, timeoutMs) })),
  )
  const {
    missing = [],
    unknown = [],
    ...others
  } = Object.groupBy(reports, ({ info }) => info?.kind ?? 'unknown')
  const existing = Object.values(others).flat()
  const owner = readOnly ? null : findNumericUser(after)
  const command = mkdirCommand({ path, owner })
  const isFile = looksLikeFile(path) || looksLikeFile(target)

  const [first] = missing
  if (first?.info === undefined) {
    // The mount point exists without its share, so the task would start and write to the node's own disk.
    const [unmounted] = existing.flatMap(
      ({ node, info }) => findMissingMount({ path, hostname: node.hostname, info }) ?? [],
    )
    if (unmounted !== undefined)
      return [
        {
          ...finding,
          code: 'plan.hostPathUnmounted',
          message: `${name} mounts ${path}, but ${unmounted.message}`,
          hint: unmounted.hint,
        },
      ]
    if (unknown.length === 0 || isSystemPath(path) || (before && mountsPath(readCleanMounts(before), path)))
      return []
    return [
      {
        ...finding,
        severity: hasOneNode && mayCreate ? 'warning' : 'note',
        code: 'plan.bindMount',
        message: `Swarmdeck could not check whether ${path} exists on ${listHostnames(unknown)}.`,
        hint: `${name} cannot start without it. The check needs an SSH connection to the node.${isFile || !hasOneNode ? '' : ` To create the folder yourself, run: ${command}`}`,
      },
    ]
  }
  const { node } = first
  const report = (hint: string): PathFinding[] => [
    {
      ...finding,
      code: missing.length === nodes.length ? 'plan.hostPathMissing' : 'plan.hostPathOnSomeNodes',
      message: `${name} mounts ${path}, which does not exist on ${listHostnames(missing)}.`,
      hint,
    },
  ]
  for (const { node: each, info } of missing) {
    const unmounted = findMissingMount({ path, hostname: each.hostname, info }, state.dataFacts)
    if (unmounted !== null) return report(`${unmounted.message} ${unmounted.hint}`)
  }
  if (isSystemPath(path) || isSystemPath(first.info.realPath))
    return report(
      `Swarmdeck does not create system paths. ${isLogFolder(path) && !isFile ? `To create the folder, run: ${command}` : 'Install the software that provides it, or remove the mount.'}`,
    )
  if (isFile)
    return report(`It looks like a file. Copy it there, or use a config. If it is a folder, run: ${command}`)

  const onOwnDisk = missing.filter(({ info }) => !isNetworkFileSystem(info?.fileSystem))
  const isShare = onOwnDisk.length === 0
  const isMarkedShared = isMarked(after.Labels ?? {}, 'shared', target)
  if (!isShare && (isMarkedShared || (await isShareOnAnyNode(path, read, state))))
    return report(
      `The folder appears to belong on a share. Mount the share on ${listHostnames(onOwnDisk)}. If the folder is still missing, run: ${command}`,
    )
  const isGlobal = replicaCount(after) === null && !after.Mode?.ReplicatedJob
  if (existing.length > 0 && !isGlobal)
    return report(`Pin ${name} to a node that has the folder: ${listHostnames(existing)}.`)
  const user = await findEarlierUser(mount, node, read, context)
  if (user !== null)
    return report(
      `${user.name} ${user.hasRun ? 'has' : 'may have'} used this folder before. Pin the service to the node with its data, mount the missing disk, or restore a backup.${user.hasRun ? '' : ` If it never had data, pin it to one node, and run there: ${command}`}`,
    )
  if (!hasOneNode && !isShare)
    return report(
      isGlobal || readOnly
        ? `Copy the folder to those nodes, or create an empty one: ${command}`
        : `Pin ${name} to one node, ${mayCreate ? 'and Swarmdeck will create the folder there.' : `and create the folder there: ${command}`}`,
    )
  if (!mayCreate) return report(`Create the folder on ${node.hostname}: ${command}`)
  return [{ path, node, owner, shareNodeIds: isShare ? missing.map((each) => each.node.id) : [] }]
}

/** A user name has a meaning only inside the image. */
function findNumericUser(spec: ServiceSpec): string | null {
  const user = spec.TaskTemplate?.ContainerSpec?.User ?? ''
  return /^[1-9]\d*(?::\d+$|(?=:|$))/.exec(user)?.[0] ?? null
}

/** Detects a share that the service's node does not even have in /etc/fstab. */
async function isShareOnAnyNode(path: string, read: ReadPath, { nodes }: ClusterState): Promise<boolean> {
  const ready = [...nodes.values()].filter(({ state }) => state === 'ready').slice(0, MAX_INSPECTED_NODES)
  const reports = await Promise.all(ready.map((node) => read(node, path)))
  return reports.some((info) => isNetworkFileSystem(info?.unmounted?.type ?? info?.fileSystem))
}

/**
 * Names a service that may have had data in the folder or in a missing parent, and would start without it. The
 * spec counts as evidence, because a few rejected tasks push the last working one out of Docker's history.
 */
async function findEarlierUser(
  { service, path, target }: HostMount,
  node: SwarmNode,
  read: ReadPath,
  { engine, state, retried, signal }: HostFolderContext,
): Promise<{ readonly name: string; readonly hasRun: boolean } | null> {
  const hasRunWith = async (id: string, folder: string): Promise<boolean> =>
    (await readMountedTasks(engine, { service: [id] }, signal)).some(
      ({ containerId, mounts }) => containerId !== '' && mountsPath(mounts, folder),
    )
  for (const other of state.services.values()) {
    const folders = listHostPaths(other).filter((folder) => isInFolder(path, folder))
    if (folders.length === 0 || (other.id !== service.id && !meetsConstraints(node, other.constraints)))
      continue
    for (const folder of folders) {
      if ((await read(node, folder))?.kind === 'folder') continue
      const hasRun = await hasRunWith(other.id, folder)
      if (hasRun || retried?.has(other.name) !== true) return { name: other.name, hasRun }
    }
  }
  if (service.id === null || isMarked(service.after.Labels ?? {}, 'disposable', target)) return null
  return (await hasRunWith(service.id, path)) ? { name: service.name, hasRun: true } : null
}
