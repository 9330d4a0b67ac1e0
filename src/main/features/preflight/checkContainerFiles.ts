// Protects the files that a project's task has written to its container, at a path where Compose mounts a folder.
import { posix } from 'node:path'
import { isDatabaseFile, withoutLogSuffix } from '../../../shared/databases/databaseFiles.ts'
import { listMarked } from '../../../shared/storage/classifyMount.ts'
import { cleanPath, isWithin } from '../../../shared/storage/hostPaths.ts'
import { meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import { shellLine, shellQuote } from '../../../shared/text/shellQuote.ts'
import { withTimeout } from '../../../shared/util/withTimeout.ts'
import type { ServiceSpec } from '../../../shared/services/dockerSpec.ts'
import { formatList } from '../../core/actions/previewText.ts'
import { isSpecChange, type ProjectService, type ProposedService } from '../../core/actions/proposal.ts'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import { nodeNames, readServices, replicaCount, summarizeSpec, toSpecChange } from '../services/index.ts'
import { asDataLoss, warning, type Check, type Facts, type Problem } from './check.ts'
import { findAnonymousData } from './findAnonymousData.ts'
import { findWrittenFiles, listTaskContainers, type TaskContainer } from './findContainerFiles.ts'

export const CONTAINER_FILES_CODE = 'plan.containerFiles'
/** With the containerd store, Docker compares the whole image with the container. */
const TIMEOUT_MS = 60_000
/** Applies to the connection if an unreachable node is only a warning. */
const SHORT_TIMEOUT_MS = 5000

export const checkContainerFiles: Check = async (proposed, facts) => {
  const found = [...facts.projectServices, ...(await findProjectServices(proposed, facts))].map(
    async (service) => {
      const targets = listTargets(service)
      if (targets.length === 0 || !mayStopTasks(service, facts)) return []
      const tasks = (await listTaskContainers(facts.engine, service.id, facts.signal)).filter(
        (task) => stopsAll(service) || (task.isRunning && mustLeave(service, task.nodeId, facts)),
      )
      const problems = (
        await Promise.all(tasks.map((task) => checkTask(service, task, targets, facts)))
      ).flat()
      const mereWarning = problems.find(({ harm }) => harm === undefined)
      return problems.filter((each) => each.harm !== undefined || each === mereWarning)
    },
  )
  return (await Promise.all(found)).flat()
}

/** Swarm chooses which tasks a lower replica count stops. */
const stopsAll = ({ restarts, before, after }: ProposedService): boolean =>
  restarts || (replicaCount(after) ?? 0) < (replicaCount(before ?? after) ?? 0)

function mustLeave({ after }: ProposedService, nodeId: string, { nodes }: Facts): boolean {
  const node = nodes.get(nodeId)
  return (
    !!node && (node.availability === 'drain' || !meetsConstraints(node, summarizeSpec(after).constraints))
  )
}

const mayStopTasks = (service: ProposedService, facts: Facts): boolean =>
  stopsAll(service) ||
  [...facts.state.tasks.values()].some(
    ({ serviceId, nodeId }) => serviceId === service.id && mustLeave(service, nodeId ?? '', facts),
  )

/** Finds the services with left-out mounts that an action other than a deploy changes, removes or evicts. */
async function findProjectServices(
  proposed: readonly ProposedService[],
  facts: Facts,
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
    ({ id, name }) => leftOut.has(name) && !changes.some((each) => each.id === id),
  )
  const others = await readServices(
    unread.map(({ id }) => id),
    facts,
  )
  return [...changes, ...others.map((each) => ({ ...toSpecChange(each), restarts: removedIds.has(each.ID) }))]
    .filter(({ name }) => leftOut.has(name))
    .map((each) => ({ ...each, leftOut: [], leftOutBefore: leftOut.get(each.name) ?? [] }))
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

/** Lists the container paths to check: left-out mounts, and mounts that this deploy adds. Longest path first. */
function listTargets(service: ProjectService): string[] {
  const ignored = listIgnoredPaths(service)
  return [
    ...new Set(
      [...service.leftOut, ...service.leftOutBefore, ...listMountPoints(service.after)].map(cleanPath),
    ),
  ]
    .filter((target) => !ignored.some((each) => isWithin(target, each)))
    .toSorted((a, b) => b.length - a.length)
}

const findWritableMount = ({ TaskTemplate }: ServiceSpec, target: string) =>
  TaskTemplate?.ContainerSpec?.Mounts?.find(
    ({ Source, Target, ReadOnly }) => Source && !ReadOnly && cleanPath(Target ?? '') === target,
  )

async function checkTask(
  service: ProjectService,
  task: TaskContainer,
  targets: readonly string[],
  facts: Facts,
): Promise<Problem[]> {
  const { name, after } = service
  if (!task.isRunning && facts.state.nodes.get(task.nodeId)?.state !== 'ready') return []
  const container = { id: task.containerId.slice(0, 12), node: nodeNames([task.nodeId], facts.nodes) }
  const signal = withTimeout(facts.signal, TIMEOUT_MS)
  const getsMount = (target: string) => findWritableMount(after, target) !== undefined
  const mustCheck = service.hadFilesAtRisk === true || targets.some(getsMount)
  const connecting = mustCheck ? signal : withTimeout(signal, SHORT_TIMEOUT_MS)
  try {
    const engine = await (await facts.nodeHost(task.nodeId, connecting)).engine(connecting)
    const files = await findWrittenFiles(
      engine,
      task,
      { targets, ignored: listIgnoredPaths(service), getsMount },
      signal,
    )
    // Docker's list omits the content of a volume that the image declares.
    const findTarget = (path: string) => targets.find((each) => getsMount(each) && isWithin(path, each))
    const volumes = targets.some(getsMount) ? [{ containerId: task.containerId, named: [] }] : []
    if (volumes.length > 0)
      for (const { target } of await findAnonymousData(
        engine,
        volumes,
        (_, each) => !!findTarget(each),
        signal,
      ))
        files.push({ path: target, target: findTarget(target) ?? target, folder: target })
    return [...Map.groupBy(files, ({ target }) => target)].map(([target, [file]]) =>
      asDataLoss(describeFiles(service, container, target, file?.path ?? target)),
    )
  } catch {
    facts.signal.throwIfAborted()
    const problem = warning(
      'plan.containerUnchecked',
      name,
      `Swarmdeck could not check whether ${name} on ${container.node} has written files below ${formatList(targets)}. This change would delete such files.`,
      `To list them, run docker diff ${container.id} on ${container.node}. To let Swarmdeck check, add the node to ~/.ssh/known_hosts.`,
    )
    return [mustCheck ? asDataLoss(problem) : problem]
  }
}

function describeFiles(
  { name, before, after }: ProjectService,
  { id, node }: { readonly id: string; readonly node: string },
  target: string,
  file: string,
): Problem {
  const mount = findWritableMount(after, target)
  const folder = posix.dirname(file) === '/' ? file : posix.dirname(file)
  const path = target === '/' ? folder : target
  const disposable = mount ? target : folder === target ? withoutLogSuffix(file) : folder
  const archive = shellQuote(`${id}${path.replaceAll('/', '-')}.tar`)
  const copyOut = `docker cp ${shellQuote(`${id}:${path}`)} - >${archive}`
  const steps = [
    `To keep the files, copy them out on ${node}:`,
    // The pause keeps a database consistent with its log.
    isDatabaseFile(file) ? `docker pause ${id}; ${copyOut}; docker unpause ${id}` : copyOut,
  ]
  const { Type, Source = '', VolumeOptions } = mount ?? {}
  const { Name: driver, Options: options } = VolumeOptions?.DriverConfig ?? {}
  if (mount === undefined) steps.push('Then change the project, so that they are stored in a named volume.')
  else if (Type !== 'volume' || (driver || 'local') !== 'local' || Object.keys(options ?? {}).length > 0)
    steps.push(`Then unpack the archive as root, and move its files to ${Source}.`)
  else {
    const labels = Object.entries(VolumeOptions?.Labels ?? {}).map((each) => `--label=${each.join('=')}`)
    const create = shellLine(['docker', 'create', '-v', `${Source}:${target}`, imageOf(before), 'true'])
    steps.push(
      `Then copy them into the volume ${Source} (on its node, if it exists already):`,
      shellLine(['docker', 'volume', 'create', ...labels, Source ?? '']),
      `c=$(${create}) && docker cp - "$c":${shellQuote(posix.dirname(target))} <${archive} && docker rm -v "$c"`,
    )
  }
  return warning(
    CONTAINER_FILES_CODE,
    name,
    `This change would delete the files that ${name} has written to ${path} in its container ${id} on ${node}${file === path ? '' : `, such as ${file}`}.`,
    [
      ...steps,
      ...(mount
        ? ['Then deploy and accept this risk right away, because later changes are not copied.']
        : []),
      `If they do not matter, add the service label swarmdeck.data.disposable=${disposable}.`,
    ].join('\n'),
  )
}
