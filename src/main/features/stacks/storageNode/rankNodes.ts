// Orders the nodes that could store a group's data.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import {
  addToLoad,
  emptyLoad,
  findPlacementFailure,
  hostPortsOf,
  type Load,
  type Placeable,
} from '#shared/swarm/placement.ts'
import { byName } from '#shared/text/naturalSort.ts'
import { withPath } from '#shared/util/json.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { ResolvedImage } from '#core/images/resolveImage.ts'
import { readCleanMounts, replicaCount, toPlaceable } from '../../services/index.ts'
import type { NodeInspection } from '../model/inspectNodes.ts'
import { findCopy, type Copy } from '../model/dataMounts.ts'
import type { PlannedService, StorageGroup } from '../model/storageGroups.ts'

export interface NodeFacts {
  readonly nodes: readonly SwarmNode[]
  readonly found: NodeInspection
  readonly images: ReadonlyMap<string, ResolvedImage>
  readonly freeDisk: ReadonlyMap<string, number>
  readonly loads: ReadonlyMap<string, Load>
}

export interface RankedNode {
  readonly node: SwarmNode
  /** Whether the services could run here if the node were available and idle. */
  readonly isSuitable: boolean
  /** Why the services cannot start here now. */
  readonly obstacle: string | undefined
  /** The node's load with the services on it. */
  readonly load: Load
  /** What the node has for each of the group's data mounts. */
  readonly copies: readonly Copy[]
  readonly hasData: boolean
  readonly isUnchecked: boolean
}

/** Smaller differences are ignored, so that planning again chooses the same node. */
const DISK_STEP_BYTES = 2 ** 30

/** The best node comes first. */
export function rankNodes(group: StorageGroup, facts: NodeFacts): RankedNode[] {
  const { found, images, freeDisk, loads } = facts
  const toTask = ({ name, spec }: PlannedService): Placeable => {
    const platforms = images.get(imageOf(spec))?.platforms ?? undefined
    return toPlaceable(name, withPath(spec, ['TaskTemplate', 'Placement', 'Platforms'], platforms))
  }
  const services = group.services.map((each) => ({ ...each, task: toTask(each) }))
  const ports = services.flatMap(({ task }) => hostPortsOf(task))
  const localImages = services
    .map(({ spec }) => imageOf(spec))
    .filter((image) => images.get(image)?.warning !== null)
  const usesSocket = services.some(({ spec }) =>
    readCleanMounts(spec).some(({ Source }) => Source.endsWith('/docker.sock')),
  )
  const ranked = facts.nodes.map((node) => {
    const { id } = node
    const load = structuredClone(loads.get(id)) ?? emptyLoad()
    let obstacle: string | undefined
    for (const { task, spec } of services)
      for (let left = replicaCount(spec) ?? 1; left > 0 && obstacle === undefined; left -= 1) {
        obstacle = findPlacementFailure(node, task, load)?.why
        addToLoad(load, task)
      }
    const copies = group.data.map((mount) => findCopy(mount, id, found))
    const inputs = group.inputs.map((mount) => findCopy(mount, id, found))
    const isUnchecked = copies.includes('unknown')
    const dataCount = count(copies, 'data', 'notLocal')
    const evidence = [
      group.keptOn.includes(id),
      group.lastOn.includes(id) && (isUnchecked || dataCount > 0),
      // A service that mounts a parent folder on another node must not outweigh the data itself.
      group.usedOn.includes(id) && (isUnchecked || dataCount > 0),
      dataCount,
      group.usedOn.includes(id),
    ]
    const preferences = [
      obstacle === undefined,
      count(copies, 'file') + count(inputs, 'data', 'file', 'notLocal'),
      count(inputs, 'empty'),
      localImages.filter((image) => found.images?.get(id)?.includes(image)).length,
      usesSocket && node.role === 'manager',
      !found.holders.get(id)?.some(({ port, service }) => service === null && ports.includes(port)),
      count(copies, 'empty'),
      !isUnchecked,
      Math.round((freeDisk.get(id) ?? 0) / DISK_STEP_BYTES),
      // A full disk on a manager can stop the cluster.
      node.role === 'worker',
    ]
    const available = { ...node, state: 'ready', availability: 'active' } as const
    return {
      node,
      isSuitable: services.every(({ task }) => findPlacementFailure(available, task) === null),
      obstacle,
      load,
      copies,
      hasData: evidence.some(Boolean),
      isUnchecked,
      score: [...evidence, ...preferences].map(Number),
    }
  })
  return ranked.sort(
    (a, b) =>
      a.score.map((value, index) => (b.score[index] ?? 0) - value).find(Boolean) ??
      byName(a.node.hostname, b.node.hostname),
  )
}

const count = (copies: readonly Copy[], ...kinds: Copy[]): number =>
  copies.filter((each) => kinds.includes(each)).length
