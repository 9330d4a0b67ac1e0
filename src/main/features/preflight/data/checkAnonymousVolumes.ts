// Protects data in anonymous volumes, because each new task gets new ones. `checkDatabaseMount` covers database
// servers, and `checkContainerFiles` the paths that get a mount.
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isCacheTarget, isMarked } from '#shared/storage/classifyMount.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { getPath, recordOf } from '#shared/util/json.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { mountsOf, imageOf } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import { isSpecChange, type ProposedService } from '#core/actions/proposal.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { readService } from '#core/state/read/rawService.ts'
import { replicaCount, summarizeSpec, toSpecChange } from '../../services/index.ts'
import { asDataLoss, warning, type Check, type Facts, type PreflightProblem } from '../check.ts'
import { listNewMounts } from './checkContainerFiles.ts'
import { adviseLabel, adviseOnFiles, ANONYMOUS_DATA_CODE, hasDisposableFiles, isJob } from './fileRisk.ts'
import { findAnonymousData, type AnonymousData, type TaskVolumes } from './findAnonymousData.ts'

const IMAGE_TIMEOUT_MS = 2000
/** Most services have no anonymous volume, so an unreachable node must not hold up their changes for long. */
const CONNECT_TIMEOUT_MS = 5000
const READ_TIMEOUT_MS = 20_000
const MAX_INSPECTED_IMAGES = 20

export const checkAnonymousVolumes: Check = async (services, facts) => {
  const tasks = facts.skipsFiles ? [] : listStoppedTasks(services, facts)
  const [{ found, unchecked }, declared] = await Promise.all([
    searchTasks(tasks, facts),
    readImageVolumes(facts.isPreview ? services.filter(({ id }) => id === null) : [], facts),
  ])
  const unknown = services.filter(({ id }) => unchecked.some(({ service }) => service.id === id))
  const discarded = await Promise.all(
    [...Map.groupBy(found, ({ task }) => task.service).values()].map((each) =>
      describeData(each, services, facts),
    ),
  )
  const unnamed = findUnnamedMounts(
    services,
    new Map([...declared, ...(await readImageVolumes(unknown, facts))]),
  )
  const known = facts.projectServices.filter(
    (each) => each.hadFilesAtRisk && unknown.some(({ id }) => id === each.id),
  )
  return [
    ...discarded.flat(),
    ...known.map(({ name }) =>
      asDataLoss(
        warning(
          ANONYMOUS_DATA_CODE,
          name,
          `The files of ${name} could not be checked again.`,
          'Plan the deploy again.',
        ),
      ),
    ),
    ...unnamed.filter(({ item }) => !found.some(({ task }) => task.service.name === item)),
  ]
}

const mayHoldData = (target: string, labels: unknown): boolean =>
  !isCacheTarget(target) && !isMarked(recordOf(labels), 'disposable', target)

/** @param declared the volumes of the images, by service name */
function findUnnamedMounts(
  services: readonly ProposedService[],
  declared: ReadonlyMap<string, readonly string[]>,
): PreflightProblem[] {
  return services.filter(mayHaveUnnamedData).flatMap(({ name, after }) => {
    const anonymous = new Set(declared.get(name))
    for (const mount of mountsOf(after)) {
      const { Type, Source, Target, ReadOnly } = mount
      // With driver options, the data is on a share or in a host folder.
      const isAnonymous =
        Type === 'volume' && !Source && !ReadOnly && !mount.VolumeOptions?.DriverConfig?.Options
      anonymous[isAnonymous ? 'add' : 'delete'](cleanPath(Target ?? ''))
    }
    const targets = [...anonymous].filter((target) => mayHoldData(target, after.Labels))
    if (targets.length === 0) return []
    return warning(
      'plan.anonymousVolume',
      name,
      `${name} will lose the files in ${formatList(targets)} whenever its task is replaced.`,
      `Swarm does not reuse an anonymous volume, so mount a named volume there. ${adviseLabel(targets)}`,
    )
  })
}

const mayHaveUnnamedData = ({ after }: ProposedService): boolean =>
  !isJob(after) && databaseStorage(after) === null

/** By service name. It has only the manager's images, because reading one from a registry would count as a pull. */
async function readImageVolumes(services: readonly ProposedService[], { engine, signal }: Facts) {
  const byImage = Map.groupBy(services.filter(mayHaveUnnamedData), ({ after }) => imageOf(after))
  const entries = [...byImage].slice(0, MAX_INSPECTED_IMAGES).map(async ([image, users]) => {
    const found = await inspectImage(engine, image, withTimeout(signal, IMAGE_TIMEOUT_MS)).catch(() => null)
    const targets = Object.keys(recordOf(getPath(found, 'Config', 'Volumes'))).map(cleanPath)
    return users.map(({ name }) => [name, targets] as const)
  })
  return new Map((await Promise.all(entries)).flat())
}

interface StoppedTask extends TaskVolumes {
  readonly nodeId: string
  readonly containerId: string
  readonly service: Service
  readonly labels: unknown
  readonly newMounts: readonly string[]
  /** False if Swarm chooses which tasks to stop. */
  readonly isCertain: boolean
}

/** Reads the cluster state, because a node change proposes only the services with named data. */
function listStoppedTasks(
  services: readonly ProposedService[],
  { state, nodes, isPreview }: Facts,
): StoppedTask[] {
  const changes = new Map(
    services.map((each) => {
      const { id, before, after, restarts } = each
      const change = {
        stopsAll: restarts || replicaCount(after) === 0,
        scalesDown: (replicaCount(after) ?? 0) < (replicaCount(before ?? after) ?? 0),
        constraints: summarizeSpec(after).constraints,
        labels: after.Labels,
        newMounts: listNewMounts(each),
      }
      return [id, change]
    }),
  )
  return [...state.tasks.values()].flatMap(({ serviceId, nodeId, containerId, phase, since }) => {
    const [change, node] = [changes.get(serviceId), nodes.get(nodeId ?? '')]
    if (phase !== 'running' || !node || (!change && node === state.nodes.get(node.id))) return []
    const service = state.services.get(serviceId)
    if (service === undefined || service.database !== undefined || containerId === null) return []
    const { constraints, labels } = change ?? service
    const isCertain =
      change?.stopsAll === true || node.availability === 'drain' || !meetsConstraints(node, constraints)
    return isCertain || (change?.scalesDown && isPreview)
      ? {
          nodeId: node.id,
          containerId,
          runningSince: since,
          named: service.data.localVolumes,
          newMounts: change?.newMounts ?? [],
          service,
          labels,
          isCertain,
        }
      : []
  })
}

async function searchTasks(tasks: readonly StoppedTask[], facts: Facts) {
  const isRelevant = ({ labels, newMounts }: StoppedTask, target: string) =>
    mayHoldData(target, labels) && !newMounts.some((each) => isInFolder(target, each))
  const unchecked: StoppedTask[] = []
  const found = await Promise.all(
    [...Map.groupBy(tasks, ({ nodeId }) => nodeId)].map(async ([nodeId, own]) => {
      const connecting = withTimeout(facts.signal, CONNECT_TIMEOUT_MS)
      try {
        const engine = await (await facts.nodeHost(nodeId, connecting)).engine(connecting)
        return await findAnonymousData(engine, own, isRelevant, withTimeout(facts.signal, READ_TIMEOUT_MS))
      } catch {
        facts.signal.throwIfAborted()
        unchecked.push(...own)
        return []
      }
    }),
  )
  return { found: found.flat(), unchecked }
}

/** @param volumes the volumes of one service's tasks */
async function describeData(
  volumes: ReadonlyArray<AnonymousData<StoppedTask>>,
  services: readonly ProposedService[],
  facts: Facts,
): Promise<PreflightProblem[]> {
  const lost = volumes.filter(({ task, userFile }) => task.isCertain && userFile !== undefined)
  const [first] = lost.length > 0 ? lost : volumes
  if (first === undefined) return []
  const { task, userFile } = first
  const { id, name } = task.service
  const service =
    services.filter(isSpecChange).find((each) => each.id === id) ??
    toSpecChange(await readService(facts.engine, id, facts.signal))
  if (hasDisposableFiles(service.before)) return []
  const folders = [...new Set((lost.length > 0 ? lost : volumes).map(({ target }) => target))].sort()
  const isCertain = volumes.some((each) => each.task.isCertain && each.isVerified)
  const message = `${name} ${isCertain ? 'will' : 'may'} lose the files in ${formatList(folders)}${lost.length > 0 ? `, such as ${userFile}` : ''}, because Swarm does not reuse an anonymous volume.`
  const hint = `To keep them, download them from the running task, mount a named volume there, and upload them again. ${adviseLabel(folders)}`
  const problem = warning(ANONYMOUS_DATA_CODE, name, message, hint)
  const advised = { ...problem, ...adviseOnFiles(service, { task, folders }, facts) }
  // A preview's warning cannot show a command.
  return [lost.length > 0 ? asDataLoss(advised) : task.service.stack === null ? problem : advised]
}
