// Protects the files that a project's task has written to its container, at a path where Compose mounts a folder.
import { posix } from 'node:path'
import { isDatabaseFile } from '../../../shared/databases/databaseFiles.ts'
import { isCacheTarget, listMarked } from '../../../shared/storage/classifyMount.ts'
import { cleanPath, isWithin } from '../../../shared/storage/hostPaths.ts'
import { shellLine, shellQuote } from '../../../shared/text/shellQuote.ts'
import { withTimeout } from '../../../shared/util/withTimeout.ts'
import type { ServiceSpec } from '../../../shared/services/dockerSpec.ts'
import { formatList } from '../../core/actions/previewText.ts'
import type { ProjectService } from '../../core/actions/proposal.ts'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import { nodeNames, type MountedTask } from '../services/index.ts'
import { asDataLoss, warning, type Check, type Facts, type Problem } from './check.ts'
import { stopsTasks } from './checkDatabases.ts'
import { findAnonymousData } from './findAnonymousData.ts'
import { findWrittenFile, listChangedPaths } from './findContainerFiles.ts'

export const CONTAINER_FILES_CODE = 'plan.containerFiles'
/** With the containerd store, Docker compares the whole image with the container. */
const TIMEOUT_MS = 60_000
/** Applies to the connection if an unreachable node is only a warning. */
const SHORT_TIMEOUT_MS = 5000
/** Files that programs recreate. Matches a path relative to the mount. */
const GENERATED =
  /\/(?:__pycache__|node_modules|(?:[^/]*[._-])?caches?)\/|\.(?:pyc|pid)$|-shm$|\/celerybeat-schedule[^/]*$/i
/** Applies if the mount's target is unknown. */
const SYSTEM_PATH =
  /^\/(?:etc|tmp|run|usr\/(?:local\/)?lib|var\/(?:run|tmp|log)|(?:root\/|home\/[^/]+\/)?\.[^/]+)\//

export const checkContainerFiles: Check = async (_, facts) => {
  const found = facts.projectServices.map(async (service) => {
    const targets = listTargets(service)
    if (targets.length === 0 || !(await stopsTasks(service, facts))) return []
    const tasks = await facts.readRunningTasks(service)
    const problems = (await Promise.all(tasks.map((task) => checkTask(service, task, targets, facts)))).flat()
    const mereWarning = problems.find(({ harm }) => harm === undefined)
    return problems.filter((each) => each.harm !== undefined || each === mereWarning)
  })
  return (await Promise.all(found)).flat()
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

const withoutLogSuffix = (path: string): string => path.replace(/-(?:wal|journal)$/, '')

const findWritableMount = ({ TaskTemplate }: ServiceSpec, target: string) =>
  TaskTemplate?.ContainerSpec?.Mounts?.find(
    ({ Source, Target, ReadOnly }) => Source && !ReadOnly && cleanPath(Target ?? '') === target,
  )

async function checkTask(
  service: ProjectService,
  task: MountedTask,
  targets: readonly string[],
  facts: Facts,
): Promise<Problem[]> {
  const { name, after } = service
  const node = nodeNames([task.nodeId], facts.nodes)
  const signal = withTimeout(facts.signal, TIMEOUT_MS)
  const mustCheck = service.hadFilesAtRisk === true || targets.some((each) => findWritableMount(after, each))
  const connecting = mustCheck ? signal : withTimeout(signal, SHORT_TIMEOUT_MS)
  const problems: Problem[] = []
  try {
    const engine = await (await facts.nodeHost(task.nodeId, connecting)).engine(connecting)
    const ignored = listIgnoredPaths(service)
    const changes = (await listChangedPaths(engine, task.containerId, signal)).filter(
      ({ path }) => !ignored.some((each) => isWithin(withoutLogSuffix(path), each)),
    )
    const byTarget = Map.groupBy(changes, ({ path }) => targets.find((each) => isWithin(path, each)))
    for (const target of targets) {
      const relative = (path: string): string => `/${posix.relative(target, path)}`
      const candidates = (byTarget.get(target) ?? []).filter(
        ({ path }) => !GENERATED.test(relative(path)) && !(target === '/' && SYSTEM_PATH.test(path)),
      )
      const find = (matches: (change: (typeof changes)[number]) => boolean) =>
        findWrittenFile(engine, task, candidates.filter(matches), signal)
      const getsMount = findWritableMount(after, target) !== undefined
      const file =
        (await find(({ path }) => isDatabaseFile(path))) ??
        (await find(({ path, isAdded }) => getsMount || (isAdded && !isCacheTarget(relative(path)))))
      // Docker's list omits the content of a volume that the image declares.
      const volumes = [{ containerId: task.containerId, named: [] }]
      const [anonymous] =
        file === undefined && getsMount
          ? await findAnonymousData(engine, volumes, (_, each) => isWithin(each, target), signal)
          : []
      const path = file ?? anonymous?.target
      if (path === undefined) continue
      const problem = describeFiles(service, { id: task.containerId.slice(0, 12), node }, target, path)
      problems.push(getsMount || isDatabaseFile(path) ? asDataLoss(problem) : problem)
    }
    return problems
  } catch {
    facts.signal.throwIfAborted()
    const problem = warning(
      'plan.containerUnchecked',
      name,
      `Swarmdeck could not check whether ${name} on ${node} has written files below ${formatList(targets)}. This deploy would delete such files.`,
      `To list them, run docker diff ${task.containerId.slice(0, 12)} on ${node}. To copy them, use docker cp. To let Swarmdeck check, add the node to ~/.ssh/known_hosts.`,
    )
    return [...problems, mustCheck ? asDataLoss(problem) : problem]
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
    `This deploy would delete the files that ${name} has written to ${path} in its container ${id} on ${node}${file === path ? '' : `, such as ${file}`}.`,
    [
      ...steps,
      ...(mount
        ? ['Then deploy and accept this risk right away, because later changes are not copied.']
        : []),
      `If they do not matter, add the service label swarmdeck.data.disposable=${disposable}.`,
    ].join('\n'),
  )
}
