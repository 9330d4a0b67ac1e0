// Protects the files that a task has written to its container: anywhere in an app, at a path that gets a mount, and
// where Compose mounts a folder.
import { posix } from 'node:path'
import { isApp } from '#shared/apps/appStateLabels.ts'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { withoutLogSuffix } from '#shared/databases/databaseFiles.ts'
import { listMarked } from '#shared/storage/classifyMount.ts'
import { DATA_FOLDERS_CHOICE } from '#shared/storage/dataFolders.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import { isSpecChange, type ProjectService, type ProposedService } from '#core/actions/proposal.ts'
import {
  findEligibleNodes,
  readCleanMounts,
  nodeNames,
  readServices,
  replicaCount,
  summarizeSpec,
  toSpecChange,
} from '../../services/index.ts'
import {
  asDataLoss,
  warning,
  type Facts,
  type FileCopy,
  type PlannedProjectService,
  type PreflightProblem,
} from '../check.ts'
import {
  adviseLabel,
  adviseOnFiles,
  CONTAINER_FILES_CODE,
  hasDisposableFiles,
  toServiceKey,
} from './fileRisk.ts'
import { findAnonymousData } from './findAnonymousData.ts'
import {
  findWrittenFiles,
  listTaskContainers,
  type TaskContainer,
  type WrittenFile,
} from './findContainerFiles.ts'

/** With the containerd store, Docker compares the whole image with the container. */
const TIMEOUT_MS = 60_000
/** Applies to the connection if an unreachable node is only a warning. */
const SHORT_TIMEOUT_MS = 5000

type Context = Pick<
  Facts,
  | 'engine'
  | 'state'
  | 'nodes'
  | 'signal'
  | 'nodeHost'
  | 'projectServices'
  | 'removedIds'
  | 'leftOutMounts'
  | 'skipsFiles'
>

export async function checkContainerFiles(
  proposed: readonly ProposedService[],
  facts: Context,
): Promise<PreflightProblem[]> {
  if (facts.skipsFiles) return []
  const services = [...facts.projectServices, ...(await findProjectServices(proposed, facts))]
  const results = await Promise.all(
    services.map(async (service) => {
      const targets = listTargets(service)
      if (targets.length === 0 || !mayStopTasks(service, facts)) return []
      const tasks = (await listTaskContainers(facts.engine, service.id, facts.signal)).filter(
        (task) => stopsAll(service) || (task.isRunning && mustLeave(service, task.nodeId, facts)),
      )
      return Promise.all(tasks.map((task) => checkTask(service, task, targets, facts)))
    }),
  )
  const files = results.flat().flatMap((each) => (Array.isArray(each) ? each : []))
  const unchecked = results.flatMap((each) =>
    each.filter((result): result is PreflightProblem => !Array.isArray(result)).slice(0, 1),
  )
  const groups = Map.groupBy(files, ({ service, target }) => `${service.name} ${target}`).values()
  return [...[...groups].flatMap((group) => describeFiles(group, files, facts)), ...unchecked]
}

interface FoundFile extends WrittenFile {
  readonly service: PlannedProjectService
  readonly task: TaskContainer
}

/** Swarm chooses which tasks a lower replica count stops. */
const stopsAll = ({ restarts, before, after }: ProposedService): boolean =>
  restarts || (replicaCount(after) ?? 0) < (replicaCount(before ?? after) ?? 0)

function mustLeave({ after }: ProposedService, nodeId: string, { nodes }: Context): boolean {
  const node = nodes.get(nodeId)
  return (
    !!node && (node.availability === 'drain' || !meetsConstraints(node, summarizeSpec(after).constraints))
  )
}

const mayStopTasks = (service: ProposedService, facts: Context): boolean =>
  stopsAll(service) ||
  [...facts.state.tasks.values()].some(
    ({ serviceId, nodeId }) => serviceId === service.id && mustLeave(service, nodeId ?? '', facts),
  )

/** Finds the services that an action other than a deploy changes, removes or evicts. */
async function findProjectServices(
  proposed: readonly ProposedService[],
  facts: Context,
): Promise<ProjectService[]> {
  const { state, nodes, removedIds, leftOutMounts, signal } = facts
  if (leftOutMounts === undefined) return []
  const changes = proposed.filter(isSpecChange).filter((each) => mayStopTasks(each, facts))
  const evicted = [...state.tasks.values()].flatMap(({ serviceId, nodeId, phase }) =>
    phase === 'running' && nodes.get(nodeId ?? '') !== state.nodes.get(nodeId ?? '') ? serviceId : [],
  )
  const ids = new Set([...changes.map(({ id }) => id), ...removedIds, ...evicted])
  const services = [...ids].flatMap((id) => state.services.get(id) ?? [])
  const stacks = new Set(services.flatMap(({ stack }) => stack ?? []))
  const byStack = await Promise.all([...stacks].map((stack) => leftOutMounts(stack, signal)))
  const leftOut = new Map(byStack.flatMap((each) => [...each]))
  const unread = services.filter(
    ({ id, name, labels }) =>
      (leftOut.has(name) || (isApp(labels) && !removedIds.has(id))) &&
      !changes.some((each) => each.id === id),
  )
  const others = await readServices(
    unread.map(({ id }) => id),
    facts,
  )
  return [...changes, ...others.map((each) => ({ ...toSpecChange(each), restarts: removedIds.has(each.ID) }))]
    // A running server's files cannot be copied safely, so `checkDatabaseMount` advises a backup instead.
    .filter(({ name, before }) => leftOut.has(name) || databaseStorage(before) === null)
    .map((each) => ({
      ...each,
      leftOut: [],
      leftOutBefore: leftOut.get(each.name) ?? [],
      isOutsideProject: !leftOut.has(each.name),
    }))
}

/** Omits anonymous volumes, which do not outlast their task. */
function listMountPoints({ TaskTemplate }: ServiceSpec): string[] {
  const { Mounts, Configs, Secrets } = TaskTemplate?.ContainerSpec ?? {}
  return [
    ...(Mounts ?? []).map(({ Type, Source, Target }) => (Source || Type === 'tmpfs' ? Target : null)),
    ...[...(Configs ?? []), ...(Secrets ?? [])].map(({ File }) => File?.Name),
  ].flatMap((path) => (path?.startsWith('/') ? cleanPath(path) : []))
}

const listIgnoredPaths = ({ before, after }: ProjectService): string[] => [
  ...listMountPoints(before),
  ...listMarked(after.Labels ?? {}, 'disposable'),
]

/** Lists the container paths to check: left-out mounts, and mounts that the change adds. Longest path first. */
function listTargets(service: ProjectService): string[] {
  const { before, after, leftOut, leftOutBefore, isOutsideProject } = service
  if (isOutsideProject && hasDisposableFiles(before)) return []
  const mayHaveFiles = isOutsideProject
    ? isApp(before.Labels ?? {})
      ? ['/']
      : []
    : [...leftOut, ...leftOutBefore, ...listMountPoints(after)].map(cleanPath)
  const ignored = listIgnoredPaths(service)
  return [
    ...new Set([
      ...mayHaveFiles.filter((target) => !ignored.some((each) => isInFolder(target, each))),
      // An anonymous volume can also be below another mount.
      ...listNewMounts(service),
    ]),
  ].toSorted((a, b) => b.length - a.length)
}

/** The paths that get a writable mount, which hides what the tasks have written there. */
export function listNewMounts({ before, after }: ProposedService): string[] {
  const disposable = listMarked(after.Labels ?? {}, 'disposable')
  return listMountPoints(after).filter(
    (target) =>
      findWritableMount(after, target) !== undefined &&
      !listMountPoints(before ?? {}).includes(target) &&
      !disposable.some((each) => isInFolder(target, each)),
  )
}

const findWritableMount = ({ TaskTemplate }: ServiceSpec, target: string) =>
  TaskTemplate?.ContainerSpec?.Mounts?.find(
    ({ Source, Target, ReadOnly }) => Source && !ReadOnly && cleanPath(Target ?? '') === target,
  )

async function checkTask(
  service: ProjectService,
  task: TaskContainer,
  targets: readonly string[],
  facts: Context,
): Promise<FoundFile[] | PreflightProblem> {
  const { name, before, after, isOutsideProject } = service
  if (!task.isRunning && facts.state.nodes.get(task.nodeId)?.state !== 'ready') return []
  const container = { id: task.containerId.slice(0, 12), node: nodeNames([task.nodeId], facts.nodes) }
  const signal = withTimeout(facts.signal, TIMEOUT_MS)
  const getsMount = (target: string) => findWritableMount(after, target) !== undefined
  const isStrict = !isOutsideProject || databaseStorage(before)?.mount === null
  const mustCheck = service.hadFilesAtRisk === true || (isStrict && targets.some(getsMount))
  const connecting = mustCheck ? signal : withTimeout(signal, SHORT_TIMEOUT_MS)
  try {
    const engine = await (await facts.nodeHost(task.nodeId, connecting)).engine(connecting)
    const files = await findWrittenFiles(
      engine,
      task,
      { targets, ignored: listIgnoredPaths(service), getsMount, isOutsideProject },
      signal,
    )
    // Docker's list omits the content of a volume that the image declares.
    const findTarget = (path: string) => targets.find((each) => getsMount(each) && isInFolder(path, each))
    const volumes = targets.some(getsMount)
      ? [{ containerId: task.containerId, named: readCleanMounts(before).map(({ Source }) => Source) }]
      : []
    if (volumes.length > 0)
      for (const { target } of await findAnonymousData(
        engine,
        volumes,
        (_, each) => !!findTarget(each),
        signal,
      ))
        files.push({ path: target, target: findTarget(target) ?? target, folder: target })
    return files.map((file) => ({ ...file, service, task }))
  } catch {
    facts.signal.throwIfAborted()
    const problem = warning(
      'plan.containerUnchecked',
      name,
      `Swarmdeck could not check whether ${name} on ${container.node} has written files ${targets.includes('/') ? 'outside its mounts' : `below ${formatList(targets)}`}. This change would delete such files.`,
      `To list them, run docker diff ${container.id} on ${container.node}. To let Swarmdeck check, add the node to ~/.ssh/known_hosts.`,
    )
    return mustCheck ? asDataLoss(problem) : problem
  }
}

/** A deploy can copy files into a plain volume on one node, if Swarm keeps the containers that it stops. */
function planCopy(service: PlannedProjectService, target: string, facts: Context): FileCopy | undefined {
  const { name, before, after, copies } = service
  // The check before the deploy must not promise a copy that its plan lacks.
  if (copies !== undefined) return copies.find((each) => each.target === target)
  const mount = findWritableMount(after, target)
  const [node, other] = findEligibleNodes(name, after, [...facts.nodes.values()])
  const { Name: driver, Options } = mount?.VolumeOptions?.DriverConfig ?? {}
  const isPlain =
    mount?.Type === 'volume' && (driver || 'local') === 'local' && Object.keys(Options ?? {}).length === 0
  const keepsContainers = ![0, 1, 2].includes(facts.state.info?.taskHistory ?? Infinity)
  if (!isPlain || !node || other || !keepsContainers || !facts.projectServices.includes(service))
    return undefined
  return {
    mount,
    target,
    image: imageOf(after),
    nodeId: node.id,
    nested: listMountPoints(before).filter((each) => isInFolder(each, target)),
  }
}

/** @param files one service's files below one target */
function describeFiles(
  files: readonly FoundFile[],
  all: readonly FoundFile[],
  facts: Context,
): PreflightProblem[] {
  const [first] = files
  if (first === undefined) return []
  const { service, target, path, task } = first
  const { name, before, after } = service
  const mount = findWritableMount(after, target)
  const copy = planCopy(service, target, facts)
  const report = (message: string, hint: string) => warning(CONTAINER_FILES_CODE, name, message, hint)
  if (copy !== undefined) {
    const toKey = (file: FoundFile) =>
      `${findWritableMount(file.service.after, file.target)?.Source}/${posix.relative(file.target, file.path)}`
    const twice = files.find((file) =>
      all.some((each) => each.task !== file.task && toKey(each) === toKey(file)),
    )
    const note = report(
      `${name} will be stopped while its files in ${target} are copied to ${mount?.Source}.`,
      '',
    )
    const conflict = report(
      `Several containers have their own ${twice?.path}, but ${name} can use only one.`,
      'If you continue, the oldest container’s file keeps its name, and the others are saved beside it as from-ID.NAME.',
    )
    return [
      ...(service.copies ? [] : [{ ...note, severity: 'note' as const, copy }]),
      ...(twice ? [asDataLoss(conflict)] : []),
    ]
  }
  const folders = [...new Set(files.flatMap(({ folder }) => folder ?? []))].toSorted()
  const loose = files.filter(({ folder }) => folder === null).map((each) => withoutLogSuffix(each.path))
  const disposable = [...new Set(mount ? [target] : [...folders, ...loose])].slice(0, 5)
  const message = `${name} has written files that are only in its ${task.isRunning ? '' : 'stopped '}container ${task.containerId.slice(0, 12)} on ${nodeNames([task.nodeId], facts.nodes)}, such as ${path}. They are lost with that container.`
  if (service.isOutsideProject) {
    const found = { task, folders: mount ? [target] : folders, loose: mount ? [] : loose }
    return [asDataLoss({ ...report(message, ''), ...adviseOnFiles(service, found, facts) })]
  }
  const text = folders.join(',')
  const id = `services.${toServiceKey(before)}.${DATA_FOLDERS_CHOICE}`
  const choice = { kind: 'choice', id, way: 'keep', text, label: `Keep ${formatList(folders)}` } as const
  const canChoose = !mount && folders.length > 0 && target !== '/'
  const hints = mount
    ? [
        `To have them copied, deploy the project with a local volume at ${target}, a storage node, and a task history of at least 3. You can move the volume to a share afterward.`,
      ]
    : [
        folders.length > 0 &&
          (target === '/'
            ? `To keep them, mount a named volume at ${formatList(folders)} and deploy the project, which copies them.`
            : `To copy them into a volume, deploy the project with ${text} as its “Folders to keep”.`),
        loose.length > 0 &&
          `${loose[0]} is beside the code, so it cannot have its own volume. Move it to a new folder in the container, such as ${posix.join(posix.dirname(loose[0] ?? ''), 'data')}, make the app use that path, and deploy again.`,
      ]
  const problem = report(message, [...hints, adviseLabel(disposable)].filter(Boolean).join(' '))
  return [asDataLoss({ ...problem, ...(canChoose && { fixes: [choice] }) })]
}
