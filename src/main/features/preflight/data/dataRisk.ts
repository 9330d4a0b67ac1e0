// Decides whether a change would separate a service from its data. `assessDataLocation.ts` gathers the inputs.
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { stableStringify } from '#shared/util/json.ts'
import type { DataRisk } from '#shared/model/data/dataRisk.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { classifyMount } from '#shared/storage/classifyMount.ts'
import { databaseStorage } from '#shared/databases/databaseStorage.ts'
import { cleanPath } from '#shared/storage/hostPaths.ts'
import { shareAddress } from '#shared/storage/shareOptions.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { formatList } from '#core/actions/previewText.ts'
import { toMountFacts, type Mounts } from '#core/state/records/mountsRecord.ts'
import type { SpecChange } from '#core/actions/proposal.ts'
import {
  constraintFor,
  findEligibleNodes,
  maxTasksPerNode,
  readCleanMounts,
  nodeNames,
  replicaCount,
  summarizeSpec,
  type DataLocation,
} from '../../services/index.ts'
import { dataMounts, toLocalData, type LocalData } from './inspectLocalData.ts'

type Nodes = ReadonlyMap<string, SwarmNode>

export type MountSwap = Record<'used' | 'next', Mounts[number]>

export interface LocationRisk extends DataRisk {
  /** True if the change may be harmless. It then causes a warning instead of a refusal. */
  readonly isUncertain?: boolean
}

export interface DataChange extends SpecChange {
  /** True if the new placement constraints may allow a pending task to be scheduled. */
  readonly placesWaitingTask?: boolean
}

export const startsTasks = ({ before, after, restarts, placesWaitingTask = false }: DataChange): boolean =>
  (replicaCount(after) ?? 0) > 0 && (restarts || placesWaitingTask || replicaCount(before) === 0)

export const changesConstraints = ({ before, after }: SpecChange): boolean =>
  stableStringify(summarizeSpec(before).constraints) !== stableStringify(summarizeSpec(after).constraints)

export const changesMounts = ({ before, after }: SpecChange): boolean =>
  stableStringify(readCleanMounts(before)) !== stableStringify(readCleanMounts(after))

export const mountAt = (mounts: Mounts, target: string) =>
  mounts.find(({ Target }) => cleanPath(Target) === cleanPath(target))
/** The network share or host path that a mount points to, whatever the name of its volume. */
export const addressOf = (mount: Mounts[number]): string | null =>
  toLocalData(mount).path ?? shareAddress(mount.VolumeOptions?.DriverConfig?.Options ?? {})

const classifyIn = (spec: ServiceSpec, mount: Mounts[number]) =>
  classifyMount(toMountFacts(mount), spec.Labels ?? {})

/** Returns each mount that holds data and that the change replaces with another source at the same path. */
export function findSwappedMounts(
  { before, after, replacedVolumes = [] }: SpecChange,
  { mounts }: DataLocation,
): MountSwap[] {
  const [current, nextMounts] = [readCleanMounts(before), readCleanMounts(after)]
  return dataMounts(mounts).flatMap((used) => {
    const next = mountAt(nextMounts, used.Target)
    return next === undefined ||
      replacedVolumes.includes(used.Source) ||
      classifyIn(after, used) === 'disposable' ||
      [used, mountAt(current, used.Target)].some((each) => each?.Source === next.Source) ||
      (addressOf(used) !== null && addressOf(used) === addressOf(next))
      ? []
      : { used, next }
  })
}

/** Whether the swap is harmless if the new folder has content. A database could start with an outdated copy. */
export const canSwitchFolder = ({ before }: SpecChange, { used, next }: MountSwap): boolean =>
  used.Type === 'bind' && next.Type === 'bind' && databaseStorage(before) === null

export function toSwapRisk(change: SpecChange, swap: MountSwap): DataRisk {
  const { used, next } = swap
  return {
    service: change.name,
    volumes: [used.Source],
    text: `${change.name} would mount ${next.Type === 'volume' ? 'the volume ' : ''}${next.Source} instead of ${used.Source} at ${used.Target}.`,
    detail: canSwitchFolder(change, swap)
      ? `${next.Source} is empty, missing or unreadable on a node that runs the service. Copy the files there first. If the service does not need them, list ${used.Target} in the service label swarmdeck.data.disposable.`
      : `The data in ${used.Source} will not be copied, so the service will start with empty or old data. Keep ${used.Source} mounted, or copy the data and then confirm this change.${used.Type === 'volume' ? ' Use “Migrate” on the Storage page to do both.' : ''}`,
  }
}

/** Returns the writable mounts that are local according to the spec, and that the change keeps. */
export function findLocalMounts(
  { before, after, replacedVolumes = [] }: SpecChange,
  { mounts }: DataLocation,
): Mounts {
  const remaining = new Set(dataMounts(readCleanMounts(after)).map(({ Source }) => Source))
  const local = dataMounts(mounts.length > 0 ? mounts : readCleanMounts(before)).filter(
    (mount) =>
      classifyIn(after, mount) === 'local' &&
      remaining.has(mount.Source) &&
      !replacedVolumes.includes(mount.Source),
  )
  return [...new Map(local.map((mount) => [mount.Source, mount])).values()]
}

const LABEL_ADVICE =
  'If the data is disposable or the same on every node, list its mount path in the service label swarmdeck.data.disposable or swarmdeck.data.shared.'

/**
 * Returns a risk if the change could move the service away from its local data. Otherwise returns null.
 * @param nodes the nodes as they will be after the change
 */
export function findNodeMoveRisk(
  change: DataChange,
  location: DataLocation,
  data: readonly LocalData[],
  nodes: Nodes,
): LocationRisk | null {
  const { name, after } = change
  if (data.length === 0 || location.nodes.length === 0 || (replicaCount(after) ?? 0) === 0) return null
  const { constraints } = summarizeSpec(after)
  const all = [...nodes.values()]
  const eligible = findEligibleNodes(name, after, all).map(({ id }) => id)
  const hasOnlyPaths = data.every(({ path }) => path !== null)
  const dataDoubt = data.every((each) => each.doubt !== undefined) ? data[0]?.doubt : undefined
  const risk = (text: string, detail: string, doubt = dataDoubt): LocationRisk => ({
    service: name,
    volumes: data.map(({ source }) => source),
    text,
    detail,
    ...(doubt !== undefined && { detail: `${doubt} ${LABEL_ADVICE}`, isUncertain: true }),
  })
  const names = formatList(data.map(({ source, path }) => path ?? source))
  const kind = data.some(({ path }) => path !== null) ? 'data in' : data.length === 1 ? 'volume' : 'volumes'
  const describeData = (ids: readonly string[]): string => `its ${kind} ${names} on ${nodeNames(ids, nodes)}`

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
  const areDataNodesFull =
    !startsTasks(change) && maxTasksPerNode(after) * location.nodes.length <= (replicaCount(after) ?? 0)
  const excluded = areDataNodesFull ? location.nodes : unusableNodes.map(({ id }) => id)
  if (first !== undefined && targets.some((id) => !excluded.includes(id))) {
    const runsEverywhere = hasOnlyPaths && targets.every((id) => location.nodes.includes(id))
    const doubt = runsEverywhere ? 'The new task will use the folder of another replica.' : dataDoubt
    return risk(
      `${name} would start on another node and ${doubt === undefined ? 'lose' : 'may lose'} access to ${describeData(unusableNodes.map(({ id }) => id))}.`,
      `${first.reason}. A ${hasOnlyPaths ? 'host folder' : 'local volume'} does not move with a task, so the service will start with empty or old data. To take the data along, use “Move to another node” first. ${LABEL_ADVICE}`,
      doubt,
    )
  }
  if (!startsTasks(change) || first !== undefined) return null
  if (location.isAmbiguous === true) {
    const text = `${name} may start with old data.`
    const detail = `${nodeNames(location.nodes, nodes)} each have a copy of ${names}, and Swarmdeck cannot tell which copy is current. First add a placement constraint for the node that has the current data.`
    // Only warn: administrators often create an empty host folder on every node, so these may not be copies.
    return hasOnlyPaths && dataDoubt === undefined
      ? { ...risk(text, detail), isUncertain: true }
      : risk(text, detail)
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

/** Whether the service's labels mark the mount path as disposable. */
export const isDisposable = (spec: ServiceSpec, target: string): boolean =>
  classifyMount({ type: 'volume', source: 'any', target }, spec.Labels ?? {}) === 'disposable'
