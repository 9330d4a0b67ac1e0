// Finds services that no node can run because of constraints, platform, plugins or reservations.
import type { PlanFinding, PlanItem } from '../../../shared/model/stack.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { obstaclesBeside, refusalOf, type Placeable, type Refused } from '../../../shared/swarm/placement.ts'
import type { Json } from '../../core/compose/stackRequests.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { listed } from '../../core/actions/consequence.ts'
import { specFacts } from './specFacts.ts'
import { publishedPorts } from './findPorts.ts'

function asService(name: string, spec: Json, id = name): Placeable {
  const { constraints, needs } = specFacts(spec)
  const ports = publishedPorts(name, spec).map(({ port, host }) => {
    const [published = '', protocol = ''] = port.split('/')
    return { published: Number(published), protocol, mode: host ? 'host' : 'ingress' } as const
  })
  return { id, name, ports, constraints: [...constraints], needs }
}

/** The nodes that could run a task of this service, ignoring their current load. */
export function nodesFor(name: string, spec: Json, nodes: readonly SwarmNode[]): SwarmNode[] {
  const service = asService(name, spec)
  return nodes.filter((node) => refusalOf(node, service) === null)
}

export function findPlaces(
  services: ReadonlyArray<{ readonly name: string; readonly spec: Json }>,
  nodes: readonly SwarmNode[],
): PlanFinding[] {
  return services.flatMap(({ name, spec }) => {
    const service = asService(name, spec)
    const refused = nodes.flatMap((node) => refusalOf(node, service) ?? [])
    if (nodes.length === 0 || refused.length < nodes.length) return []
    return [
      {
        severity: 'warning' as const,
        code: 'plan.noNodeFits',
        message: `No node can run ${name}: ${reasons(refused)}.`,
        hint: hintOf(refused),
        item: name,
        place: null,
      },
    ]
  })
}

/** Finds start-first updates that would hang because the old task holds resources that the new task needs. */
export function findStartFirst(
  wanted: ReadonlyArray<{
    readonly name: string
    readonly spec: Json
    readonly live: { readonly id: string } | null
  }>,
  items: readonly PlanItem[],
  state: ClusterState,
): PlanFinding[] {
  const restarting = new Set(items.filter(({ restarts }) => restarts).map(({ name }) => name))
  return wanted.flatMap(({ name, spec, live }) => {
    if (live === null || !restarting.has(name)) return []
    if (specFacts(spec).update.order !== 'start-first') return []
    const service = asService(name, spec, live.id)
    const refused = obstaclesBeside(service, [...state.tasks.values()], state.services, [
      ...state.nodes.values(),
    ])
    if (refused === null) return []
    return [
      {
        severity: 'warning' as const,
        code: 'plan.startFirst',
        message: `The update of ${name} cannot finish: with start-first, the old and new tasks must run at the same time, but ${reasons(refused)}.`,
        hint: 'Set update_config.order to stop-first.',
        item: name,
        place: null,
      },
    ]
  })
}

/** Lists each kind of reason once, using the first affected node as the example. */
function reasons(refused: readonly Refused[]): string {
  const kinds = Map.groupBy(refused, ({ obstacle }) => obstacle)
  return listed(
    [...kinds.values()].map(
      ([first, ...more]) =>
        `${first?.why ?? ''}${more.length === 0 ? '' : ` (the same on ${more.length} more ${more.length === 1 ? 'node' : 'nodes'})`}`,
    ),
  )
}

const hintOf = (refused: readonly Refused[]): string =>
  refused.some(({ obstacle }) => obstacle === 'constraints')
    ? 'Add a matching label to a node, or change the constraint. The tasks stay pending until then.'
    : 'The tasks stay pending until a node is eligible.'
