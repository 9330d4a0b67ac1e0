// Locates each service's volumes and checks whether a spec change would separate the service from its data.
import { compileConstraint, meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import { stableStringify, type Json } from '../../../shared/util/json.ts'
import type { DataRisk } from '../../../shared/model/dataRisk.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { volumeKind } from '../../../shared/storage/shareOptions.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { VolumesByNode } from '../../core/actions/actionTools.ts'
import type { SpecChange } from '../../core/actions/proposal.ts'
import {
  locateData,
  maxTasksPerNode,
  mountsOf,
  nodeNames,
  readMountedTasks,
  replicaCount,
  summarizeSpec,
  writableVolumes,
  type DataLocation,
  type MountedTask,
} from '../services/index.ts'
import {
  changesConstraints,
  changesMounts,
  findNodeMoveRisk,
  findVolumeSwapRisks,
  findLocalVolumes,
  startsTasks,
} from './dataRisk.ts'

/**
 * The nodes that a service was running on when Swarmdeck last changed it. Docker records this only in the
 * task history, which gets pruned.
 */
export interface LastLocation {
  readonly nodes: readonly string[]
  /**
   * The result of `getStorageFingerprint` at the time the service was stopped. If the fingerprint has changed
   * since, the data may have moved and `nodes` is out of date.
   */
  readonly stoppedWith?: string | undefined
}

/**
 * Serializes the service's volume names and placement constraints. A change in the result indicates that the
 * data was restored or migrated.
 */
export const getStorageFingerprint = (spec: Json): string =>
  stableStringify([
    writableVolumes(mountsOf(spec)).map(({ Source }) => Source),
    summarizeSpec(spec).constraints,
  ])

export interface AssessmentDeps {
  readonly engine: Engine
  /** The state of the nodes after the change. */
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly lastLocation: (serviceId: string) => LastLocation | null
  /**
   * Looks up volumes by name on each node. Nodes that do not respond are missing from the result.
   * @param nodeIds the nodes to query. Defaults to all nodes.
   */
  readonly readVolumes: (names: readonly string[], nodeIds?: readonly string[]) => Promise<VolumesByNode>
}

export interface Assessment {
  readonly change: SpecChange
  readonly location: DataLocation
  /** The service's local volumes. Their data exists only on the nodes in `location`. */
  readonly volumes: readonly string[]
  readonly risks: readonly DataRisk[]
  /** True if only a temporary placement constraint keeps the new tasks on those nodes. */
  readonly needsPin: boolean
}

export function mayAffectData(change: SpecChange): boolean {
  if (writableVolumes(mountsOf(change.before)).length === 0) return false
  const isStopping = replicaCount(change.after) === 0 && replicaCount(change.before) !== 0
  return isStopping || startsTasks(change) || changesMounts(change) || changesConstraints(change)
}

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
  const location =
    found !== null && found.nodes.length > 0 ? found : (locateOnMissingNode(change, deps) ?? found)
  if (location === null) return null
  let volumes = replicaCount(change.before) === null ? [] : findLocalVolumes(change, location)
  const mayMove = (): boolean =>
    findNodeMoveRisk({ ...change, mayMove: true }, location, volumes, deps.nodes) !== null
  if (mayMove()) {
    // Inspect the volumes, because the spec does not show whether an external volume is a network share.
    const foundVolumes = [...(await deps.readVolumes(volumes, location.nodes)).values()].flat()
    volumes = volumes.filter((name) => {
      const found = foundVolumes.filter((volume) => volume.name === name)
      return found.length === 0 || found.some(({ options }) => isLocalVolume(options))
    })
  }
  // A constraint cannot help if the nodes with the data cannot hold all replicas. The rest would stay pending.
  const fits = (replicaCount(change.after) ?? 0) <= maxTasksPerNode(change.after) * location.nodes.length
  const move =
    findNodeMoveRisk(fits ? change : { ...change, mayMove: true }, location, volumes, deps.nodes) ??
    (await findStaleCopyRisk(change, location, volumes, deps))
  return {
    change,
    location,
    volumes,
    risks: [...findVolumeSwapRisks(change, location), ...(move ? [move] : [])],
    needsPin: move === null && mayMove(),
  }
}

/**
 * Detects a constraint change that lets the service run on a node with an outdated copy of its data. This can
 * happen if a volume was moved and an older stack file is then deployed. The change itself restarts no tasks,
 * but the next task could start with the outdated data.
 */
async function findStaleCopyRisk(
  { name, before, after }: SpecChange,
  location: DataLocation,
  volumes: readonly string[],
  { nodes, readVolumes }: AssessmentDeps,
): Promise<DataRisk | null> {
  if (volumes.length === 0 || location.nodes.length === 0) return null
  const [currentConstraints, nextConstraints] = [
    summarizeSpec(before).constraints,
    summarizeSpec(after).constraints,
  ]
  const newlyEligibleIds = [...nodes.values()]
    .filter(
      (node) =>
        !location.nodes.includes(node.id) &&
        meetsConstraints(node, nextConstraints) &&
        !meetsConstraints(node, currentConstraints),
    )
    .map(({ id }) => id)
  if (newlyEligibleIds.length === 0) return null
  const found = await readVolumes(volumes, newlyEligibleIds)
  const stale = newlyEligibleIds.filter((id) =>
    found.get(id)?.some((each) => volumes.includes(each.name) && isLocalVolume(each.options)),
  )
  if (stale.length === 0) return null
  return {
    service: name,
    volumes: [...volumes],
    text: `${name} could later move to ${nodeNames(stale, nodes)} and use the old data there.`,
    detail: `The service’s current data is on ${nodeNames(location.nodes, nodes)}. Keep the constraint ${currentConstraints.join(', ')}.`,
  }
}

/**
 * Detects that the data was on a node that has been removed. Docker deletes the tasks of a removed node, so
 * the only remaining evidence is a placement constraint that names the node.
 */
function locateOnMissingNode({ before }: SpecChange, { nodes }: AssessmentDeps): DataLocation | null {
  const missing = summarizeSpec(before).constraints.find(
    (each) => /^node\.(?:hostname|id)\s*==/i.test(each) && ![...nodes.values()].some(compileConstraint(each)),
  )
  return missing === undefined ? null : { nodes: [missing], mounts: [] }
}

function isLocalVolume(options: Readonly<Record<string, string>>): boolean {
  const driver = options['driver'] ?? 'local'
  return driver === 'local' && !['nfs', 'cifs', 'tmpfs'].includes(volumeKind(driver, options))
}

async function locateStoppedServiceData(
  { before, after }: SpecChange,
  savedLocation: LastLocation | null,
  { nodes, readVolumes }: AssessmentDeps,
): Promise<DataLocation | null> {
  const mounts = mountsOf(before)
  if (savedLocation?.stoppedWith === getStorageFingerprint(before))
    return { nodes: savedLocation.nodes, mounts }
  const names = writableVolumes(mounts).map(({ Source }) => Source)
  const foundVolumes = await readVolumes(names)
  const nodesWithVolume = [...nodes.values()].filter(({ id }) =>
    foundVolumes.get(id)?.some(({ name }) => names.includes(name)),
  )
  if (nodesWithVolume.length === 0)
    return foundVolumes.size < nodes.size ? { nodes: savedLocation?.nodes ?? [], mounts } : null
  const narrow = (candidateNodes: readonly SwarmNode[], spec: Json): readonly SwarmNode[] => {
    const eligible = candidateNodes.filter((node) => meetsConstraints(node, summarizeSpec(spec).constraints))
    return eligible.length > 0 ? eligible : candidateNodes
  }
  // Several nodes may have the volume, because a move leaves an outdated copy on the previous node. Prefer
  // the nodes that match the service's current constraints. Among those, prefer the nodes that also match the
  // new constraints.
  const candidates = narrow(narrow(nodesWithVolume, before), after).map(({ id }) => id)
  return { nodes: candidates, mounts, isAmbiguous: candidates.length > (replicaCount(after) ?? 0) }
}
