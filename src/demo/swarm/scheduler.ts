// Assigns tasks to nodes. Applies the same filters as swarmkit's scheduler, in the same order and with the
// same error messages.
import type { DemoNode, DemoService, DemoTask, PortConfig } from '../swarmObjectSchemas.ts'
import { isPastRunning } from '../swarmObjectSchemas.ts'
import type { Cluster } from './cluster.ts'
import { shouldBeRunning } from './cluster.ts'
import { parseConstraints, satisfies } from './constraints.ts'

type Filter = 'ready' | 'resources' | 'constraints' | 'hostPort' | 'maxReplicas'
export type Placement = { readonly node: DemoNode } | { readonly reason: string }

/**
 * If the swarm has more nodes or tasks than this, the scheduler compares only two nodes per task. That is
 * much faster than comparing all nodes, and spreads tasks almost as evenly.
 */
const smallSwarm = { nodes: 100, tasks: 1000 } as const
const LARGE_SWARM_CANDIDATES = 2

/** Prefers the node with the fewest tasks of this service, then the fewest tasks overall. Ties are broken randomly. */
export function placeTask(cluster: Cluster, service: DemoService, task: DemoTask): Placement {
  const nodes = cluster.nodeList
  const rejectionCounts = new Map<Filter, number>()
  const start = cluster.random.between(0, Math.max(0, nodes.length - 1))
  let best: { node: DemoNode; ofService: number; total: number } | null = null
  let candidates = 0
  const isSmall = nodes.length <= smallSwarm.nodes && cluster.tasks.size <= smallSwarm.tasks
  const maxCandidates = isSmall ? nodes.length : LARGE_SWARM_CANDIDATES
  for (let step = 0; step < nodes.length && candidates < maxCandidates; step++) {
    const node = nodes[(start + step) % nodes.length]
    if (!node) continue
    const load = loadOf(cluster, node, service, task)
    const failed = firstFailure(node, service, task, load)
    if (failed) {
      rejectionCounts.set(failed, (rejectionCounts.get(failed) ?? 0) + 1)
      continue
    }
    candidates += 1
    const better =
      !best ||
      load.ofService < best.ofService ||
      (load.ofService === best.ofService && load.total < best.total)
    if (better) best = { node, ofService: load.ofService, total: load.total }
  }
  return best ? { node: best.node } : { reason: explain(rejectionCounts) }
}

/** A global service's task is tied to one node. Returns why that node cannot run the task, or null if it can. */
export function checkAssignedNode(
  cluster: Cluster,
  node: DemoNode,
  service: DemoService,
  task: DemoTask,
): string | null {
  const failed = firstFailure(node, service, task, loadOf(cluster, node, service, task))
  return failed ? explain(new Map([[failed, 1]])) : null
}

interface Load {
  readonly nanoCpus: number
  readonly memoryBytes: number
  readonly ofService: number
  readonly total: number
  readonly hostPorts: ReadonlySet<string>
}

/** Returns the resources and host ports that are in use on the node, not counting `task` itself. */
function loadOf(cluster: Cluster, node: DemoNode, service: DemoService, task: DemoTask): Load {
  const { nanoCpus, memoryBytes, tasks } = cluster.loadOf(node.ID)
  const isCounted = task.nodeId === node.ID && !isPastRunning(task.state)
  const reserved = isCounted ? task.spec.Resources?.Reservations : undefined
  let ofService = 0
  for (const other of cluster.tasksOf(service.ID))
    if (other !== task && other.nodeId === node.ID && !isPastRunning(other.state) && shouldBeRunning(other))
      ofService += 1
  return {
    nanoCpus: nanoCpus - (reserved?.NanoCPUs ?? 0),
    memoryBytes: memoryBytes - (reserved?.MemoryBytes ?? 0),
    total: tasks - (isCounted ? 1 : 0),
    ofService,
    hostPorts: hostPorts(service).length === 0 ? new Set() : hostPortsOn(cluster, node, task),
  }
}

function hostPortsOn(cluster: Cluster, node: DemoNode, task: DemoTask): ReadonlySet<string> {
  const usedPorts = new Set<string>()
  for (const other of cluster.tasksOn(node.ID)) {
    const owner = cluster.services.get(other.serviceId)
    if (other === task || isPastRunning(other.state) || owner === undefined) continue
    for (const port of hostPorts(owner)) usedPorts.add(port)
  }
  return usedPorts
}

function firstFailure(node: DemoNode, service: DemoService, task: DemoTask, load: Load): Filter | null {
  if (node.Status.State !== 'ready' || node.Spec.Availability !== 'active') return 'ready'
  const reservations = task.spec.Resources?.Reservations
  const { NanoCPUs, MemoryBytes } = node.Description.Resources
  if (
    load.nanoCpus + (reservations?.NanoCPUs ?? 0) > NanoCPUs ||
    load.memoryBytes + (reservations?.MemoryBytes ?? 0) > MemoryBytes
  )
    return 'resources'
  if (!satisfies(node, parseConstraints(task.spec.Placement?.Constraints))) return 'constraints'
  if (hostPorts(service).some((port) => load.hostPorts.has(port))) return 'hostPort'
  const maxReplicas = task.spec.Placement?.MaxReplicas ?? 0
  if (maxReplicas > 0 && load.ofService >= maxReplicas) return 'maxReplicas'
  return null
}

function hostPorts(service: DemoService): string[] {
  const ports: readonly PortConfig[] = service.Spec.EndpointSpec?.Ports ?? []
  if (ports.length === 0) return []
  return ports
    .filter((port) => port.PublishMode === 'host' && (port.PublishedPort ?? 0) > 0)
    .map((port) => `${port.PublishedPort}/${port.Protocol ?? 'tcp'}`)
}

/** Builds the "no suitable node" error. As in swarmkit, the most common reason is listed first. */
function explain(rejectionCounts: ReadonlyMap<Filter, number>): string {
  const reasons = [...rejectionCounts]
    .sort((left, right) => right[1] - left[1])
    .map(([filter, n]) => describeFilter(filter, n))
  return reasons.length > 0 ? `no suitable node (${reasons.join('; ')})` : 'no suitable node'
}

function describeFilter(filter: Filter, n: number): string {
  const nodes = n === 1 ? '1 node' : `${n} nodes`
  const messages: Readonly<Record<Filter, string>> = {
    ready: `${nodes} not available for new tasks`,
    resources: `insufficient resources on ${nodes}`,
    constraints: `scheduling constraints not satisfied on ${nodes}`,
    hostPort: `host-mode port already in use on ${nodes}`,
    maxReplicas: 'max replicas per node limit exceed',
  }
  return messages[filter]
}
