// Builds the graph of networks, services and nodes, and computes what a selection or filter highlights.
import { byName } from '#shared/text/naturalSort.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { currentTasks } from '#ui/status/taskPhases.ts'
import { sortedBy } from '#ui/table/sortedBy.ts'
import { nodeStatus, serviceStatus } from '#ui/status/status.ts'

/** A service with its networks and tasks. */
export class LinkedService {
  readonly service: Service
  /** Empty if the service is not in a stack. */
  readonly stack: string
  readonly networks: readonly Network[]
  /** Unfinished tasks, sorted by slot. */
  readonly tasks: readonly Task[]

  constructor(service: Service, all: readonly Task[], networks: ReadonlyMap<string, Network>) {
    const ingress = service.ports.some(({ mode }) => mode === 'ingress') ? ingressOf(networks) : undefined
    const attachedNetworks = new Set([ingress, ...service.networks.map((target) => networks.get(target))])
    this.service = service
    this.stack = service.stack ?? ''
    this.networks = [...attachedNetworks].filter((each) => each !== undefined)
    this.tasks = currentTasks(all)
  }

  /** The number of tasks on each node, by node ID. Computed on first use. */
  get taskCounts(): ReadonlyMap<string, number> {
    return countTasksByNode(this.tasks)
  }
}

export interface Topology {
  /** Sorted by name, ingress first. Node-local networks are included only if a service uses them. */
  readonly networks: readonly Network[]
  /** Sorted by stack, then by name. */
  readonly services: readonly LinkedService[]
  readonly nodes: readonly SwarmNode[]
  /** The node label that groups nodes into zones, if any. */
  readonly zoneKey: string | null
  readonly servicesById: ReadonlyMap<string, LinkedService>
  /** Keyed by stack name, in display order. */
  readonly stacks: ReadonlyMap<string, readonly LinkedService[]>
  /** Keyed by network ID. */
  readonly servicesByNetwork: ReadonlyMap<string, readonly LinkedService[]>
  /** Keyed by node ID. Within each list, the tasks are grouped by service. */
  readonly tasksByNode: ReadonlyMap<string, readonly Task[]>
}

type TopologyInput = Pick<ClusterSnapshot, 'networks' | 'services' | 'nodes' | 'tasksByService'>

/** The result is memoized. A service that has not changed keeps the same `LinkedService` object. */
export const topologyOf = ({ networks, services, nodes, tasksByService }: TopologyInput): Topology =>
  buildTopologyCached(services, networks, nodes, tasksByService)

const buildTopologyCached = memoize(buildTopology)

function buildTopology(
  services: TopologyInput['services'],
  networks: TopologyInput['networks'],
  nodes: TopologyInput['nodes'],
  tasksByService: TopologyInput['tasksByService'],
): Topology {
  const networkLookup = networksByReference(networks)
  // Services are already sorted by name.
  const linkedServices = services.map((service) =>
    linkedService(service, tasksByService.get(service.id) ?? noTasks, networkLookup),
  )
  const stacks = new Map(
    sortedBy([...Map.groupBy(linkedServices, ({ stack }) => stack)], ([stack]) =>
      stack === '' ? null : stack,
    ),
  )
  const linked = [...stacks.values()].flat()
  const servicesByNetwork = new Map<string, LinkedService[]>()
  const tasksByNode = new Map<string, Task[]>()
  for (const each of linked) {
    for (const { id } of each.networks) getOrCreateList(servicesByNetwork, id).push(each)
    for (const task of each.tasks)
      if (task.nodeId !== null) getOrCreateList(tasksByNode, task.nodeId).push(task)
  }
  return {
    networks: networks
      .filter(({ scope, id }) => scope === 'swarm' || servicesByNetwork.has(id))
      .sort((a, b) => Number(b.ingress) - Number(a.ingress) || byName(a.name, b.name)),
    services: linked,
    nodes: sortedBy(
      sortedBy(nodes, ({ hostname }) => hostname),
      ({ role }) => role,
    ),
    zoneKey: zoneKeyOf(nodes),
    servicesById: new Map(linked.map((each) => [each.service.id, each])),
    stacks,
    servicesByNetwork,
    tasksByNode,
  }
}

const noTasks: readonly Task[] = []

/** Indexes networks by both ID and name, because a service can refer to a network by either. */
const networksByReference = memoize(
  (networks: TopologyInput['networks']): ReadonlyMap<string, Network> =>
    new Map(networks.flatMap((each) => [[each.name, each] as const, [each.id, each] as const])),
)

const ingressOf = memoize((networks: ReadonlyMap<string, Network>) =>
  [...networks.values()].find((each) => each.ingress),
)

const linkedService = memoize(
  (service: Service, all: readonly Task[], networks: ReadonlyMap<string, Network>) =>
    new LinkedService(service, all, networks),
)

const countTasksByNode = memoize((tasks: readonly Task[]): ReadonlyMap<string, number> => {
  const taskCounts = new Map<string, number>()
  for (const { nodeId } of tasks)
    if (nodeId !== null) taskCounts.set(nodeId, (taskCounts.get(nodeId) ?? 0) + 1)
  return taskCounts
})

function getOrCreateList<T>(lists: Map<string, T[]>, key: string): T[] {
  let found = lists.get(key)
  if (found === undefined) lists.set(key, (found = []))
  return found
}

/**
 * In the URL, an item is identified by its kind and name, as in `service:shop_api`. A node is identified by ID,
 * because hostnames are not unique.
 */
export type MapItemKind = 'network' | 'stack' | 'service' | 'zone' | 'node'
export interface MapItemRef {
  readonly kind: MapItemKind
  readonly id: string
}
export const keyOf = ({ kind, id }: MapItemRef): string => `${kind}:${id}`

const kinds: readonly MapItemKind[] = ['network', 'stack', 'service', 'zone', 'node']
export function parseItemKey(key: string | undefined): MapItemRef | null {
  const [, word, id = ''] = /^(\w+):(.+)$/s.exec(key ?? '') ?? []
  const kind = kinds.find((each) => each === word)
  return kind === undefined ? null : { kind, id }
}

/** Returns `-` for the group of items that have no stack or no zone. */
export const idOfGroup = (name: string): string => (name === '' ? '-' : name)
export const zoneOf = ({ zoneKey }: Pick<Topology, 'zoneKey'>, { labels }: SwarmNode): string =>
  zoneKey === null ? '' : (labels[zoneKey] ?? '')

/**
 * The items to highlight. They are determined by the selection or, if nothing is selected, by the filter. All
 * other items are dimmed.
 */
export interface MapHighlight {
  /** The IDs of the services that belong to the selected item, such as the services on a selected node. */
  readonly chosen: ReadonlySet<string>
  /** The IDs of services that share a network with the selected service or match the filter. */
  readonly related: ReadonlySet<string>
  readonly networks: ReadonlySet<string>
  readonly nodes: ReadonlySet<string>
  /** Limits the highlighted tasks to these nodes. Null means all nodes. */
  readonly onlyOnNodes: ReadonlySet<string> | null
}

const none: ReadonlySet<string> = new Set()

/** Returns null if there is no filter and no valid selection. */
export function highlightOf(
  topology: Topology,
  selected: MapItemRef | null,
  filter: Filter,
): MapHighlight | null {
  const selectedServices = selected === null ? null : selectedServicesOf(topology, selected)
  if (selected === null || selectedServices === null) return filterHighlightOf(topology, filter)
  const [firstService] = selectedServices
  const related =
    selected.kind === 'service' && firstService !== undefined
      ? findReachableServices(topology, firstService)
      : filteredServices(topology, filter)
  const nodes = nodesOf(topology, selected)
  return {
    chosen: idsOf(selectedServices),
    related: related === null ? none : idsOf(related),
    networks:
      selected.kind === 'network'
        ? new Set(topology.networks.flatMap(({ name, id }) => (name === selected.id ? [id] : [])))
        : nodes === null
          ? new Set(selectedServices.flatMap(({ networks }) => networks.map(({ id }) => id)))
          : none,
    nodes: nodes ?? new Set(selectedServices.flatMap(({ taskCounts }) => [...taskCounts.keys()])),
    onlyOnNodes: nodes,
  }
}

/** Returns the ID of the selected node, or the node IDs of the selected zone. Returns null for other items. */
function nodesOf(topology: Topology, { kind, id }: MapItemRef): ReadonlySet<string> | null {
  if (kind === 'node') return new Set([id])
  if (kind !== 'zone') return null
  return new Set(
    topology.nodes.filter((node) => idOfGroup(zoneOf(topology, node)) === id).map((node) => node.id),
  )
}

const idsOf = (services: readonly LinkedService[]): ReadonlySet<string> =>
  new Set(services.map(({ service }) => service.id))

/** Returns null if the selected item no longer exists. */
function selectedServicesOf(topology: Topology, { kind, id }: MapItemRef): readonly LinkedService[] | null {
  switch (kind) {
    case 'service': {
      const found = topology.services.find(({ service }) => service.name === id)
      return found === undefined ? null : [found]
    }
    case 'stack': {
      const found = topology.services.filter(({ stack }) => idOfGroup(stack) === id)
      return found.length === 0 ? null : found
    }
    case 'network': {
      const found = topology.networks.find(({ name }) => name === id)
      return found === undefined ? null : (topology.servicesByNetwork.get(found.id) ?? [])
    }
    default: {
      const nodes = nodesOf(topology, { kind, id }) ?? none
      return topology.nodes.some((each) => nodes.has(each.id))
        ? topology.services.filter(({ taskCounts }) => [...taskCounts.keys()].some((each) => nodes.has(each)))
        : null
    }
  }
}

/** Finds services on the same networks. Ingress does not count, because it only carries incoming traffic. */
export function findReachableServices(
  topology: Topology,
  { service, networks }: LinkedService,
): readonly LinkedService[] {
  const found = new Set(
    networks.filter(({ ingress }) => !ingress).flatMap(({ id }) => topology.servicesByNetwork.get(id) ?? []),
  )
  return [...found].filter((each) => each.service.id !== service.id)
}

/** The toolbar's filters. An empty filter matches everything. */
export interface Filter {
  readonly query: string
  readonly stacks: readonly string[]
  /** Node labels, such as `zone=a`. */
  readonly labels: readonly string[]
  readonly problems: boolean
}

const matchesQuery = (text: string, query: string): boolean =>
  query
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.toLowerCase().includes(word))

export function isUnhealthy({ service }: LinkedService): boolean {
  const { status } = serviceStatus(service)
  return status === 'bad' || status === 'warn'
}

export const labelsOf = ({ labels }: SwarmNode): readonly string[] =>
  Object.entries(labels).map(([key, value]) => (value === '' ? key : `${key}=${value}`))

/** Returns null if no filter applies to services. */
function filteredServices(topology: Topology, filter: Filter): readonly LinkedService[] | null {
  const { query, stacks, problems } = filter
  if (query === '' && stacks.length === 0 && !problems) return null
  return topology.services.filter(
    (each) =>
      (query === '' || matchesQuery(each.service.name, query)) &&
      (stacks.length === 0 || stacks.includes(each.stack)) &&
      (!problems || isUnhealthy(each)),
  )
}

function filterHighlightOf(topology: Topology, filter: Filter): MapHighlight | null {
  const services = filteredServices(topology, filter)
  const { query, labels, problems } = filter
  const nodes =
    query === '' && labels.length === 0 && !problems
      ? null
      : topology.nodes.filter(
          (node) =>
            (query === '' || matchesQuery(node.hostname, query)) &&
            (labels.length === 0 || labelsOf(node).some((label) => labels.includes(label))) &&
            (!problems || nodeStatus(node).status === 'bad'),
        )
  if (services === null && nodes === null) return null
  const onNodes = new Set(nodes?.map(({ id }) => id))
  return {
    chosen: none,
    related:
      services === null
        ? idsOf(
            topology.services.filter(({ taskCounts }) =>
              [...taskCounts.keys()].some((id) => onNodes.has(id)),
            ),
          )
        : idsOf(services),
    networks: none,
    nodes: onNodes,
    onlyOnNodes: null,
  }
}

/**
 * Picks a label to group nodes by, such as `zone` or `rack`. A label qualifies if:
 * - at least 80% of the nodes have it
 * - it has at least two distinct values
 * - the number of distinct values is at most half the number of nodes
 */
function zoneKeyOf(nodes: readonly SwarmNode[]): string | null {
  const keys = new Map<string, Set<string>>()
  const counts = new Map<string, number>()
  for (const { labels } of nodes) {
    for (const [key, value] of Object.entries(labels)) {
      if (!/(?:^|[^a-z])(?:zone|az|region|datacenter|dc|rack|site)$/i.test(key)) continue
      keys.set(key, (keys.get(key) ?? new Set()).add(value))
      counts.set(key, (counts.get(key) ?? 0) + 1)
    }
  }
  const candidates = [...keys].filter(
    ([key, values]) =>
      (counts.get(key) ?? 0) >= nodes.length * 0.8 && values.size > 1 && values.size <= nodes.length / 2,
  )
  return candidates.sort((a, b) => a[1].size - b[1].size)[0]?.[0] ?? null
}

/** Summarizes the selected item for the bar below the map. Returns null if the item no longer exists. */
export function describeSelection(topology: Topology, selected: MapItemRef): string | null {
  const selectedServices = selectedServicesOf(topology, selected)
  if (selectedServices === null) return null
  const tasks = selectedServices.reduce((sum, each) => sum + each.tasks.length, 0)
  const nodes = new Set(selectedServices.flatMap(({ taskCounts }) => [...taskCounts.keys()]))
  const count = (number: number, noun: string): string =>
    `${number.toLocaleString('en-US')} ${noun}${number === 1 ? '' : 's'}`
  const [firstService] = selectedServices
  switch (selected.kind) {
    case 'service': {
      if (firstService === undefined) return null
      const sharedNetworks = firstService.networks.filter(({ ingress }) => !ingress)
      const reachabilityText =
        sharedNetworks.length === 0
          ? 'This service shares no network with other services.'
          : `This service can reach ${count(findReachableServices(topology, firstService).length, 'service')} through ${sharedNetworks.length > 2 ? `${sharedNetworks.length} networks` : sharedNetworks.map(({ name }) => name).join(' and ')}.`
      return `${count(tasks, 'task')} on ${count(nodes.size, 'node')}. ${reachabilityText}`
    }
    case 'stack':
      return `${count(selectedServices.length, 'service')} with ${count(tasks, 'task')} on ${count(nodes.size, 'node')}.`
    case 'network':
      return selectedServices.length === 0
        ? 'No service uses this network.'
        : `${count(selectedServices.length, 'service')} with ${count(tasks, 'task')} on ${count(nodes.size, 'node')}.`
    default: {
      const nodeIds = [...(nodesOf(topology, selected) ?? [])]
      const taskCount = nodeIds.reduce((sum, id) => sum + (topology.tasksByNode.get(id)?.length ?? 0), 0)
      if (taskCount === 0)
        return selected.kind === 'node' ? 'This node has no tasks.' : 'This zone has no tasks.'
      const where = selected.kind === 'node' ? '' : ` on ${count(nodeIds.length, 'node')}`
      return `${count(taskCount, 'task')} from ${count(selectedServices.length, 'service')}${where}.`
    }
  }
}
