// Finds services that no node can run because of constraints, platform, plugins or reservations.
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { findPlacementFailure, type Placeable, type PlacementFailure } from '#shared/swarm/placement.ts'
import { meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { Json } from '#core/compose/buildDeployRequests.ts'
import { formatList } from '#core/actions/previewText.ts'
import { summarizeSpec } from './specSummary.ts'
import { publishedPorts } from './portConflicts.ts'

export function toPlaceable(name: string, spec: Json, id = name): Placeable {
  const { constraints, needs } = summarizeSpec(spec)
  const ports = publishedPorts(name, spec).map(({ port, host }) => {
    const [published = '', protocol = ''] = port.split('/')
    return { published: Number(published), protocol, mode: host ? 'host' : 'ingress' } as const
  })
  return { id, name, ports, constraints: [...constraints], needs }
}

/** The nodes that could run a task of this service, ignoring their current load. */
export function findEligibleNodes(name: string, spec: Json, nodes: readonly SwarmNode[]): SwarmNode[] {
  const service = toPlaceable(name, spec)
  return nodes.filter((node) => findPlacementFailure(node, service) === null)
}

export function findUnschedulable(
  services: ReadonlyArray<{ readonly name: string; readonly spec: Json }>,
  nodes: readonly SwarmNode[],
  subject = 'No node can',
): PlanFinding[] {
  return services.flatMap(({ name, spec }) => {
    const service = toPlaceable(name, spec)
    const rejections = nodes.flatMap((node) => findPlacementFailure(node, service) ?? [])
    if (nodes.length === 0 || rejections.length < nodes.length) return []
    return [
      {
        severity: 'warning' as const,
        code: 'plan.noNodeFits',
        message: `${subject} run ${name}: ${formatPlacementFailures(rejections)}.`,
        hint: hintOf(rejections, service.constraints),
        item: name,
        place: null,
      },
    ]
  })
}

/** Lists each kind of reason once, using the first affected node as the example. */
export function formatPlacementFailures(rejections: readonly PlacementFailure[]): string {
  const kinds = Map.groupBy(rejections, ({ obstacle }) => obstacle)
  return formatList(
    [...kinds.values()].map(
      ([first, ...more]) =>
        `${first?.why ?? ''}${more.length === 0 ? '' : ` (same problem on ${more.length} more ${more.length === 1 ? 'node' : 'nodes'})`}`,
    ),
  )
}

function hintOf(rejections: readonly PlacementFailure[], constraints: readonly string[]): string {
  const excluded = rejections.filter(({ obstacle }) => obstacle === 'constraints')
  if (excluded.length === 0) return 'The tasks will stay pending until a node is eligible.'
  const others = constraints.filter((each) => !/^\s*node\.labels\.[^!=]+==/i.test(each))
  const remedy = excluded.some(({ node }) => meetsConstraints(node, others))
    ? 'Add a matching label to a node, or change the constraint.'
    : excluded.length < rejections.length
      ? 'Make a matching node available, or change the constraint.'
      : 'Change the constraint to match a node.'
  return `${remedy} The tasks will stay pending until then.`
}
