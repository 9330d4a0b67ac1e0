// Warns about data in anonymous volumes, because each new task gets new ones. `checkDatabaseMount` covers databases.
import { databaseStorage } from '../../../shared/databases/databaseStorage.ts'
import { BEFORE_LABEL } from '../../../shared/model/swarm/service.ts'
import { isCacheTarget, isMarked } from '../../../shared/storage/classifyMount.ts'
import { cleanPath } from '../../../shared/storage/hostPaths.ts'
import { meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import { getPath, recordOf } from '../../../shared/util/json.ts'
import { withTimeout } from '../../../shared/util/withTimeout.ts'
import type { ServiceSpec } from '../../../shared/services/dockerSpec.ts'
import { formatList } from '../../core/actions/previewText.ts'
import type { ProposedService } from '../../core/actions/proposal.ts'
import { imageOf } from '../../core/compose/convert/updateSpec.ts'
import { inspectImage } from '../../core/docker/api/images.ts'
import { replicaCount, summarizeSpec } from '../services/index.ts'
import { warning, type Check, type Facts, type PreflightProblem } from './check.ts'
import { findAnonymousData, type TaskVolumes } from './findAnonymousData.ts'
import { MAX_INSPECTED_NODES } from './inspectLocalData.ts'

/** The check only warns, so a slow node must not hold up a preview. */
const TIMEOUT_MS = 2000
const MAX_INSPECTED_IMAGES = 20

export const checkAnonymousVolumes: Check = async (services, facts) => {
  const [discarded, unnamed] = await Promise.all([
    facts.isPreview === true ? findDiscardedData(services, facts) : [],
    findUnnamedMounts(services, facts),
  ])
  return [...discarded, ...unnamed.filter(({ item }) => !discarded.some((each) => each.item === item))]
}

const mayHoldData = (target: string, labels: unknown): boolean =>
  !isCacheTarget(target) && !isMarked(recordOf(labels), 'disposable', target)

const adviseLabel = (targets: readonly string[]): string =>
  `If the data does not matter, add the service label swarmdeck.data.disposable=${targets.join(',')}.`

const isJob = (spec: ServiceSpec): boolean =>
  Object.keys(spec.Mode ?? {}).some((mode) => mode.endsWith('Job')) || BEFORE_LABEL in (spec.Labels ?? {})

async function findUnnamedMounts(
  services: readonly ProposedService[],
  facts: Facts,
): Promise<PreflightProblem[]> {
  const candidates = services.filter(({ after }) => !isJob(after) && databaseStorage(after) === null)
  const images = new Set(
    candidates.flatMap(({ id, after }) => (id === null && facts.isPreview ? imageOf(after) : [])),
  )
  const declared = new Map(
    await Promise.all(
      [...images]
        .slice(0, MAX_INSPECTED_IMAGES)
        .map(async (image) => [image, await readImageVolumes(image, facts)] as const),
    ),
  )
  return candidates.flatMap(({ id, name, after }) => {
    const anonymous = new Set(id === null ? declared.get(imageOf(after)) : [])
    for (const mount of after.TaskTemplate?.ContainerSpec?.Mounts ?? []) {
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

/** Empty unless the manager has the image. Reading it from a registry would count as a pull. */
async function readImageVolumes(image: string, { engine, signal }: Facts): Promise<string[]> {
  const found = await inspectImage(engine, image, withTimeout(signal, TIMEOUT_MS)).catch(() => null)
  return Object.keys(recordOf(getPath(found, 'Config', 'Volumes'))).map(cleanPath)
}

interface StoppedTask extends TaskVolumes {
  readonly nodeId: string
  readonly service: string
  readonly labels: unknown
  /** False if Swarm chooses which tasks to stop. */
  readonly isCertain: boolean
}

/** Reads the cluster state, because a node change proposes only the services with named data. */
function listStoppedTasks(services: readonly ProposedService[], { state, nodes }: Facts): StoppedTask[] {
  const changes = new Map(
    services.map(({ id, before, after, restarts }) => [
      id,
      {
        stopsAll: restarts || replicaCount(after) === 0,
        scalesDown: (replicaCount(after) ?? 0) < (replicaCount(before ?? after) ?? 0),
        constraints: summarizeSpec(after).constraints,
        labels: after.Labels,
      },
    ]),
  )
  return [...state.tasks.values()].flatMap(({ serviceId, nodeId, containerId, phase }) => {
    const [change, node] = [changes.get(serviceId), nodes.get(nodeId ?? '')]
    if (phase !== 'running' || !node || (!change && node === state.nodes.get(node.id))) return []
    const service = state.services.get(serviceId)
    if (service === undefined || service.database !== undefined) return []
    const { constraints, labels } = change ?? service
    const isCertain =
      change?.stopsAll === true || node.availability === 'drain' || !meetsConstraints(node, constraints)
    return isCertain || change?.scalesDown
      ? {
          nodeId: node.id,
          containerId,
          named: service.data.localVolumes,
          service: service.name,
          labels,
          isCertain,
        }
      : []
  })
}

async function findDiscardedData(
  services: readonly ProposedService[],
  facts: Facts,
): Promise<PreflightProblem[]> {
  const byNode = Map.groupBy(listStoppedTasks(services, facts), ({ nodeId }) => nodeId)
  const found = await Promise.all(
    [...byNode].slice(0, MAX_INSPECTED_NODES).map(async ([nodeId, tasks]) => {
      const deadline = withTimeout(facts.signal, TIMEOUT_MS)
      try {
        const engine = await (await facts.nodeHost(nodeId, deadline)).engine(deadline)
        return await findAnonymousData(
          engine,
          tasks,
          (task, target) => mayHoldData(target, task.labels),
          deadline,
        )
      } catch {
        facts.signal.throwIfAborted()
        return []
      }
    }),
  )
  return [...Map.groupBy(found.flat(), ({ task }) => task.service)].map(([name, volumes]) => {
    const targets = [...new Set(volumes.map(({ target }) => target))].sort()
    const isCertain = volumes.some(({ task, isVerified }) => task.isCertain && isVerified)
    return warning(
      'plan.anonymousData',
      name,
      `${name} ${isCertain ? 'will' : 'may'} lose the files in ${formatList(targets)}, because Swarm does not reuse an anonymous volume.`,
      `To keep them, download them from the running task, mount a named volume there, and upload them again. ${adviseLabel(targets)}`,
    )
  })
}
