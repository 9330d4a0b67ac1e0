// Decides whether a change would separate a service from its data. `assessDataLocation.ts` gathers the inputs.
import { meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import { stableStringify, type Json, recordOf } from '../../../shared/util/json.ts'
import type { DataRisk } from '../../../shared/model/dataRisk.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { shareAddress } from '../../../shared/storage/shareOptions.ts'
import { formatList } from '../../core/actions/previewText.ts'
import { getServiceData, type Mounts } from '../../core/state/records/mountsRecord.ts'
import type { SpecChange } from '../../core/actions/proposal.ts'
import {
  constraintFor,
  findEligibleNodes,
  maxTasksPerNode,
  mountsOf,
  nodeNames,
  replicaCount,
  summarizeSpec,
  writableVolumes,
  type DataLocation,
} from '../services/index.ts'
import { classifyMount, type MountClass } from '../../../shared/storage/classifyMount.ts'

type Nodes = ReadonlyMap<string, SwarmNode>

export interface DataChange extends SpecChange {
  /** True if the new placement constraints may allow a pending task to be scheduled. */
  readonly placesWaitingTask?: boolean
}

export const startsTasks = ({ before, after, restarts, placesWaitingTask = false }: DataChange): boolean =>
  (replicaCount(after) ?? 0) > 0 && (restarts || placesWaitingTask || replicaCount(before) === 0)

export const changesConstraints = ({ before, after }: SpecChange): boolean =>
  stableStringify(summarizeSpec(before).constraints) !== stableStringify(summarizeSpec(after).constraints)

export const changesMounts = ({ before, after }: SpecChange): boolean =>
  stableStringify(mountsOf(before)) !== stableStringify(mountsOf(after))

const withoutTrailingSlash = (path: string): string => path.replace(/(?<=.)\/+$/, '')
const mountAt = (mounts: Mounts, target: string) =>
  mounts.find(({ Target }) => withoutTrailingSlash(Target) === withoutTrailingSlash(target))
const addressOf = (mount: Mounts[number]): string | null =>
  shareAddress(mount.VolumeOptions?.DriverConfig?.Options ?? {})

/** Returns a risk for each mount path that would no longer use its current volume after the change. */
export function findVolumeSwapRisks(
  { name, before, after, replacedVolumes = [] }: SpecChange,
  { mounts }: DataLocation,
): DataRisk[] {
  const [current, nextMounts] = [mountsOf(before), mountsOf(after)]
  return writableVolumes(mounts).flatMap((used) => {
    const next = mountAt(nextMounts, used.Target)
    if (
      next === undefined ||
      replacedVolumes.includes(used.Source) ||
      isDisposable(after, used.Target) ||
      getServiceData([used]).written.length === 0 ||
      [used, mountAt(current, used.Target)].some((each) => each?.Source === next.Source)
    )
      return []
    // Both volumes point to the same network share, so the data is unchanged.
    if (addressOf(used) !== null && addressOf(used) === addressOf(next)) return []
    return {
      service: name,
      volumes: [used.Source],
      text: `${name} would mount the volume ${next.Source} instead of ${used.Source} at ${used.Target}.`,
      detail: `The data in ${used.Source} will not be copied, so the service will start with empty or old data. Keep ${used.Source} mounted, or copy the data first. Use “Migrate” on the Storage page for that.`,
    }
  })
}

/** Returns the writable local volumes that the service mounts both before and after the change. */
export function findLocalVolumes(
  { before, after, replacedVolumes = [] }: SpecChange,
  { mounts }: DataLocation,
): string[] {
  const remainingVolumes = new Set(writableVolumes(mountsOf(after)).map(({ Source }) => Source))
  const used = writableVolumes(mounts.length > 0 ? mounts : mountsOf(before))
  return [...new Set(getServiceData(used, after['Labels']).localVolumes)].filter(
    (volume) => remainingVolumes.has(volume) && !replacedVolumes.includes(volume),
  )
}

/**
 * Returns a risk if the change could move the service away from its local volumes. Otherwise returns null.
 * @param nodes the nodes as they will be after the change
 */
export function findNodeMoveRisk(
  change: DataChange,
  location: DataLocation,
  volumes: readonly string[],
  nodes: Nodes,
): DataRisk | null {
  const { name, after } = change
  if (volumes.length === 0 || location.nodes.length === 0 || (replicaCount(after) ?? 0) === 0) return null
  const { constraints } = summarizeSpec(after)
  const all = [...nodes.values()]
  const eligible = findEligibleNodes(name, after, all).map(({ id }) => id)
  const risk = (text: string, detail: string): DataRisk => ({
    service: name,
    volumes: [...volumes],
    text,
    detail,
  })
  const describeData = (ids: readonly string[]): string =>
    `its ${volumes.length === 1 ? 'volume' : 'volumes'} ${formatList(volumes)} on ${nodeNames(ids, nodes)}`

  const unusableNodes = location.nodes.flatMap((id) => {
    const reason = getUnusableReason(nodes.get(id), change, eligible, location.nodes.length)
    return reason === null ? [] : [{ id, reason }]
  })
  // If the constraints change, also consider unavailable nodes, because the task could be scheduled on them
  // after they recover.
  const targets = changesConstraints(change)
    ? all.filter((node) => meetsConstraints(node, constraints)).map(({ id }) => id)
    : eligible
  const [first] = unusableNodes
  if (first !== undefined && targets.some((id) => !unusableNodes.some((each) => each.id === id))) {
    return risk(
      `${name} would start on another node and lose access to ${describeData(unusableNodes.map(({ id }) => id))}.`,
      `${first.reason}. A local volume does not move with a task, so the service will start with empty or old data. To take the data along, use “Move to another node” first. If the data is disposable or the same on every node, list its mount path in the service label swarmdeck.data.disposable or swarmdeck.data.shared.`,
    )
  }
  if (!startsTasks(change) || first !== undefined) return null
  if (location.isAmbiguous === true) {
    return risk(
      `${name} may start with old data.`,
      `${nodeNames(location.nodes, nodes)} each have a copy of ${formatList(volumes)}, and Swarmdeck cannot tell which copy is current. First add a placement constraint for the node that has the current data.`,
    )
  }
  if (change.mayMove !== true || eligible.every((id) => location.nodes.includes(id))) return null
  const text = `${name} may move to another node and lose access to ${describeData(location.nodes)}.`
  const node = location.nodes.length === 1 ? nodes.get(location.nodes[0] ?? '') : undefined
  if (node === undefined)
    return risk(text, 'Add constraints that keep the service on the nodes that have its data.')
  const constraint = constraintFor(node, nodes)
  const from = [...summarizeSpec(change.before).constraints]
  return {
    ...risk(text, `Add the constraint ${constraint} to keep the service on the node that has its data.`),
    pin: { node: node.hostname, from, to: [...from, constraint] },
  }
}

function getUnusableReason(
  node: SwarmNode | undefined,
  change: DataChange,
  eligible: readonly string[],
  dataNodes: number,
): string | null {
  if (node === undefined) return 'The node that holds the service’s data is not in the swarm'
  const { hostname } = node
  const { constraints, update } = summarizeSpec(change.after)
  if (node.state === 'down') return `${hostname} is down`
  if (node.availability === 'drain') return `${hostname} cannot run tasks while it is drained`
  if (!meetsConstraints(node, constraints)) return `${hostname} would not meet the service’s constraints`
  if (!startsTasks(change)) return null
  if (!eligible.includes(node.id)) return `${hostname} cannot take a new task`
  const overlaps = change.restarts && update.order === 'start-first' && replicaCount(change.before) !== 0
  return overlaps && maxTasksPerNode(change.after) * dataNodes <= (replicaCount(change.before) ?? 0)
    ? `The update order is start-first, but ${hostname} cannot run the old and new tasks at the same time`
    : null
}

/** Classifies the mount path by the service's labels alone. */
const classifyTarget = (spec: Json, target: string): MountClass =>
  classifyMount({ type: 'volume', source: 'any', target }, recordOf(spec['Labels']))
export const isDisposable = (spec: Json, target: string): boolean =>
  classifyTarget(spec, target) === 'disposable'
export const isShared = (spec: Json, target: string): boolean => classifyTarget(spec, target) === 'shared'
