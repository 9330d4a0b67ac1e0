// Locates each service's data and checks whether a spec change would separate the service from its data.
import { compileConstraint, meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { SpecChange } from '#core/actions/proposal.ts'
import { currentNodeId, type DataMove } from '#core/state/health/dataFacts.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { Mounts } from '#core/state/records/mountsRecord.ts'
import {
  locateData,
  maxTasksPerNode,
  readCleanMounts,
  readMountedTasks,
  replicaCount,
  summarizeSpec,
  type DataLocation,
  type MountedTask,
} from '../../services/index.ts'
import { readStoppedLocation } from '#core/state/read/stoppedSpec.ts'
import type { LastLocation } from '../../storage/index.ts'
import type { PreflightContext } from '../check.ts'
import {
  canSwitchFolder,
  changesConstraints,
  changesMounts,
  findNodeMoveRisk,
  findLocalMounts,
  findSwappedMounts,
  startsTasks,
  toSwapRisk,
  type LocationRisk,
  type MountSwap,
} from './dataRisk.ts'
import {
  createHostPathReader,
  dataMounts,
  inspectLocalData,
  MAX_INSPECTED_NODES,
  toLocalData,
  type LocalData,
  type NodeReader,
} from './inspectLocalData.ts'
import { findStaleCopyRisk } from './staleCopyRisk.ts'

/**
 * Serializes the service's volume names and placement constraints. A change in the result indicates that the
 * data was restored or migrated.
 */
export const getStorageFingerprint = (spec: ServiceSpec): string =>
  stableStringify([writableVolumeNames(readCleanMounts(spec)), summarizeSpec(spec).constraints])

const writableVolumeNames = (mounts: Mounts): string[] =>
  mounts.flatMap(({ Type, Source, ReadOnly }) => (Type === 'volume' && !ReadOnly ? Source : []))

export interface AssessmentDeps extends NodeReader {
  readonly engine: Engine
  /** The state of the nodes after the change. */
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly lastLocation: (serviceId: string) => LastLocation | null
  readonly moves: readonly DataMove[]
  readonly state: Pick<ClusterState, 'services' | 'dataFacts'>
}

export interface Assessment {
  readonly change: SpecChange
  readonly location: DataLocation
  /** This data exists only on the nodes in `location`. */
  readonly data: readonly LocalData[]
  readonly risks: readonly LocationRisk[]
  /** True if only a temporary placement constraint keeps the new tasks on those nodes. */
  readonly needsPin: boolean
}

export function mayAffectData(change: SpecChange): boolean {
  if (dataMounts(readCleanMounts(change.before)).length === 0) return false
  const isStopping = replicaCount(change.after) === 0 && replicaCount(change.before) !== 0
  return isStopping || startsTasks(change) || changesMounts(change) || changesConstraints(change)
}

export const createAssessmentDeps = (
  changes: readonly SpecChange[],
  nodes: AssessmentDeps['nodes'],
  context: PreflightContext,
): AssessmentDeps => ({
  ...context,
  nodes,
  managerId: context.state.info?.nodeId,
  moves: context.state.dataFacts?.moves ?? [],
  readHostPath: createHostPathReader(
    dataMounts(changes.flatMap(({ before }) => readCleanMounts(before))),
    context,
  ),
})

/** Checks each change for a risk of data loss. Services that have no data yet are left out of the result. */
export async function assessData(
  changes: readonly SpecChange[],
  deps: AssessmentDeps,
  signal: AbortSignal,
): Promise<Assessment[]> {
  if (changes.length === 0) return []
  const tasks = await readMountedTasks(deps.engine, { service: changes.map(({ id }) => id) }, signal)
  const byService = Map.groupBy(tasks, ({ serviceId }) => serviceId)
  const assessed = await Promise.all(changes.map((each) => assess(each, byService.get(each.id) ?? [], deps)))
  return assessed.filter((each) => each !== null)
}

async function assess(
  requestedChange: SpecChange,
  tasks: readonly MountedTask[],
  deps: AssessmentDeps,
): Promise<Assessment | null> {
  const isWaiting = tasks.some(({ shouldRun, nodeId }) => shouldRun && nodeId === '')
  const change = { ...requestedChange, placesWaitingTask: isWaiting && changesConstraints(requestedChange) }
  const savedLocation = deps.lastLocation(change.id)
  const found =
    replicaCount(change.before) === 0
      ? await locateStoppedServiceData(change, savedLocation, deps)
      : // Fall back to the saved location if the task history has no working task. Docker keeps only a few
        // tasks, so repeated failures can push out the last one that worked.
        (locateData(tasks) ?? (savedLocation && { nodes: savedLocation.nodes, mounts: [] }))
  const last = found !== null && found.nodes.length > 0 ? found : (locateOnMissingNode(change, deps) ?? found)
  if (last === null) return null
  const location = selectCopies(change, last, deps)
  const switched = await findSwitchedFolders(change, location, deps)
  change.replacedVolumes = [...(change.replacedVolumes ?? []), ...switched.map(({ used }) => used.Source)]
  // Other nodes may not have the content of the new folders.
  const kept = [...findLocalMounts(change, location), ...dataMounts(switched.map(({ next }) => next))]
  const mounts = replicaCount(change.before) === null ? [] : kept
  let data = mounts.map(toLocalData)
  const mayMove = (): boolean =>
    findNodeMoveRisk({ ...change, mayMove: true }, location, data, deps.nodes) !== null
  if (mayMove()) data = await inspectLocalData(mounts, change.after, location.nodes, deps)
  // A constraint cannot help if the nodes with the data cannot hold all replicas. The rest would stay pending.
  const fits = (replicaCount(change.after) ?? 0) <= maxTasksPerNode(change.after) * location.nodes.length
  const canPin = fits && !data.every(({ isPossiblyShared }) => isPossiblyShared)
  const move = findNodeMoveRisk(canPin ? change : { ...change, mayMove: true }, location, data, deps.nodes)
  // A stale copy may cause only a warning, so the update still needs its pin.
  const risk = move ?? (await findStaleCopyRisk(change, location, data, deps))
  return {
    change,
    location,
    data,
    risks: [...(await findSwapRisks(change, location, deps)), ...(risk ? [risk] : [])],
    needsPin: move === null && mayMove(),
  }
}

/**
 * Returns where the service's data is now. A service that has left its data has several copies, and new
 * constraints may choose among them.
 */
function selectCopies(
  change: SpecChange,
  last: DataLocation,
  { state, nodes }: AssessmentDeps,
): DataLocation {
  const current = [...new Set(last.nodes.map((id) => currentNodeId(id, state.dataFacts)))]
  const left = state.services.get(change.id)?.withoutData.map(({ node }) => node) ?? []
  if (left.length === 0 || !changesConstraints(change)) return { ...last, nodes: current }
  const { constraints } = summarizeSpec(change.after)
  const allowed = [...nodes.values()].filter((node) => meetsConstraints(node, constraints))
  const chosen = [...new Set(allowed.map(({ id }) => currentNodeId(id, state.dataFacts)))]
  const isChoice =
    chosen.length === Math.max(1, Math.min(current.length, replicaCount(change.after) ?? 0)) &&
    chosen.every((id) => left.includes(id) || current.includes(id))
  return isChoice ? { ...last, nodes: chosen, isAmbiguous: false } : { ...last, nodes: current }
}

/** Finds the bind mounts that change to a folder with content, such as that of a new release. */
async function findSwitchedFolders(
  change: SpecChange,
  location: DataLocation,
  { readHostPath }: AssessmentDeps,
): Promise<MountSwap[]> {
  const nodeIds = location.nodes.slice(0, MAX_INSPECTED_NODES)
  const switched = findSwappedMounts(change, location).map(async (swap) => {
    if (nodeIds.length === 0 || !canSwitchFolder(change, swap)) return []
    const folders = await Promise.all(nodeIds.map((id) => readHostPath(id, swap.next.Source, true)))
    return folders.every((each) => each?.hasContent === true) ? [swap] : []
  })
  return (await Promise.all(switched)).flat()
}

/** A host path counts only if it is certain to hold local data. `checkUnmountedData` warns about the others. */
async function findSwapRisks(
  change: SpecChange,
  location: DataLocation,
  deps: AssessmentDeps,
): Promise<DataRisk[]> {
  const risks = findSwappedMounts(change, location).map(async ({ used, next }) => {
    const isCertain =
      used.Type !== 'bind' ||
      (await inspectLocalData([used], change.after, location.nodes, deps)).some(({ doubt }) => !doubt)
    return isCertain ? [toSwapRisk(change, { used, next })] : []
  })
  return (await Promise.all(risks)).flat()
}

/**
 * Detects that the data was on a node that has been removed. Docker deletes the tasks of a removed node, so
 * the only remaining evidence is a placement constraint that names the node.
 */
function locateOnMissingNode({ before }: SpecChange, { nodes }: AssessmentDeps): DataLocation | null {
  const missing = summarizeSpec(before).constraints.find(
    (each) => /^node\.(?:hostname|id)\s*==/i.test(each) && ![...nodes.values()].some(compileConstraint(each)),
  )
  return missing === undefined ? null : { nodes: [missing.replace(/^node\.id\s*==\s*/i, '')], mounts: [] }
}

async function locateStoppedServiceData(
  { id, before, after }: SpecChange,
  savedLocation: LastLocation | null,
  deps: AssessmentDeps,
): Promise<DataLocation | null> {
  const mounts = readCleanMounts(before)
  // Prefer the location in the service's label to the one saved here, which is outdated if another installation of
  // Swarmdeck moved and stopped the service.
  const saved = [readStoppedLocation(id, before), savedLocation].filter((each) => each !== null)
  const current = saved.find(({ stoppedWith }) => stoppedWith === getStorageFingerprint(before))
  if (current !== undefined) return { nodes: current.nodes, mounts }
  const { found, isComplete } = await findNodesWithData(before, deps)
  if (found.length === 0) return isComplete ? null : { nodes: saved[0]?.nodes ?? [], mounts }
  const narrow = (candidateNodes: readonly SwarmNode[], spec: ServiceSpec): readonly SwarmNode[] => {
    const eligible = candidateNodes.filter((node) => meetsConstraints(node, summarizeSpec(spec).constraints))
    return eligible.length > 0 ? eligible : candidateNodes
  }
  // Several nodes may have the data, because a move leaves an outdated copy on the previous node. Prefer
  // the nodes that match the service's current constraints. Among those, prefer the nodes that also match the
  // new constraints.
  const candidates = narrow(narrow(found, before), after).map((node) => node.id)
  return { nodes: candidates, mounts, isAmbiguous: candidates.length > (replicaCount(after) ?? 0) }
}

/** Searches for the service's volumes. If it has none, searches for its host paths. */
async function findNodesWithData(spec: ServiceSpec, { nodes, readVolumes, readHostPath }: AssessmentDeps) {
  const all = [...nodes.values()]
  const names = writableVolumeNames(readCleanMounts(spec))
  if (names.length > 0) {
    const volumes = await readVolumes(names)
    const found = all.filter(({ id }) => volumes.get(id)?.some(({ name }) => names.includes(name)))
    return { found, isComplete: volumes.size >= nodes.size }
  }
  const { constraints, hostPaths } = summarizeSpec(spec)
  const allowed = all.filter((node) => meetsConstraints(node, constraints))
  if (hostPaths.length === 0 || allowed.length > MAX_INSPECTED_NODES) return { found: [], isComplete: false }
  // A node that does not respond may have the data.
  const lacksPath = await Promise.all(
    allowed.map(async ({ id }) =>
      (await Promise.all(hostPaths.map((path) => readHostPath(id, path)))).some(
        (info) => info?.kind === 'missing',
      ),
    ),
  )
  return { found: allowed.filter((_, index) => !lacksPath[index]), isComplete: allowed.length > 0 }
}
