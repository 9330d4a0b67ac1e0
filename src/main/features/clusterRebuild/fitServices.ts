// Finds the restored services that cannot start as they are, and applies the remedies that the user chose.
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { eligibleNodes, meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import { addToNode, assignTasks, findPlacementFailure, loadsOf } from '#shared/swarm/placement.ts'
import { forService, consequence } from '#core/actions/previewText.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { replicasOf, type RawSpec } from '#core/state/read/rawService.ts'
import { formatPlacementFailures, toPlaceable } from '../services/index.ts'
import { withConstraints } from '../storage/index.ts'
import { isStoppedSpec } from '#core/state/read/stoppedSpec.ts'
import { checkDigests } from './missingDigests.ts'
import { mustKeep, pinSpec, placementOf, weighUnmet } from './nodeMapping.ts'
import type { RebuildOptions } from './rebuildPlan.ts'
import type { RebuildContext } from './rebuildTools.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'

type Nodes = ReadonlyMap<string, SwarmNode>

interface PlannedService {
  readonly name: string
  readonly spec: RawSpec
  /** The nodes that will have the service's data. Empty if it can run anywhere. */
  readonly pinnedTo: readonly SwarmNode[]
}

interface FitInput {
  /** The nodes, with the labels that the restore adds. */
  readonly nodes: Nodes
  readonly definition: Pick<ClusterDefinition, 'images' | 'registries'>
  readonly options: RebuildOptions
}

/** Returns the services with their final specs and the nodes that meet their constraints. */
export async function fitServices<Planned extends PlannedService>(
  planned: readonly Planned[],
  { nodes, definition, options }: FitInput,
  context: RebuildContext,
) {
  const images = await checkDigests(
    planned.map(({ spec }) => spec),
    { ...definition, ...options },
    context,
  )
  const relaxed = new Map(planned.map((service) => [service.name, dropUnmetConstraints(service, nodes)]))
  const services = planned.map((service) => {
    const spec = images.apply((options.dropConstraints === true && relaxed.get(service.name)) || service.spec)
    return { ...service, spec, nodes: eligibleNodes(nodes.values(), placementOf(spec)) }
  })
  const state = await context.tools.clusterState(context.signal)
  const unplaced = findUnplaced(
    services.map(({ spec }) => spec),
    { ...state, nodes },
  )
  return {
    services,
    notes: [
      ...[...unplaced].map(([name, { summary, reason }]) =>
        forService(
          name,
          consequence('bad', `${name} will be created, but ${summary}.`, `${reason}.`),
          `Will be created, but ${summary}.`,
        ),
      ),
      ...images.notes,
    ],
    offers: {
      dropConstraints: [...relaxed].flatMap(([name, spec]) => (spec === null ? [] : name)),
      useCurrentImages: images.services,
    },
  }
}

/**
 * Drops the constraints that the closest node does not meet. Returns null if a node meets all constraints, or if
 * the service would not fit without them either.
 */
function dropUnmetConstraints({ spec, pinnedTo }: PlannedService, nodes: Nodes): RawSpec | null {
  const constraints = placementOf(spec)
  if (eligibleNodes(nodes.values(), constraints).length > 0) return null
  const [closest] = eligibleNodes(nodes.values(), [])
    .filter(({ id }) => pinnedTo.length === 0 || pinnedTo.some((node) => node.id === id))
    .sort((a, b) => weighUnmet(a, constraints) - weighUnmet(b, constraints))
  if (closest === undefined) return null
  const kept = constraintsOf(spec).filter(
    (each) => isImageConstraint(each) || mustKeep(each, nodes) || meetsConstraints(closest, [each]),
  )
  const relaxed = pinSpec(withConstraints(spec, kept), pinnedTo, nodes)
  return meetsConstraints(closest, placementOf(relaxed)) ? relaxed : null
}

interface Shortfall {
  /** The number of tasks that fit. */
  readonly placed: number
  readonly summary: string
  readonly reason: string
}

/**
 * Predicts which services will have tasks without a node, if they start in this order. The specs replace any
 * services of the same name.
 */
export function findUnplaced(
  specs: readonly RawSpec[],
  state: Pick<ClusterState, 'nodes' | 'services' | 'tasks'>,
): Map<string, Shortfall> {
  const names = new Set(specs.map(({ Name }) => Name))
  const others = new Map([...state.services].filter(([, { name }]) => !names.has(name)))
  const loads = loadsOf(state.tasks.values(), others)
  const nodes = [...state.nodes.values()]
  const unplaced = new Map<string, Shortfall>()
  for (const spec of specs) {
    if (isStoppedSpec(spec)) continue
    const service = { ...toPlaceable(spec.Name, spec), constraints: placementOf(spec) }
    const findFailure = (node: SwarmNode) => findPlacementFailure(node, service, loads.get(node.id))
    const available = nodes.filter((node) => findFailure(node) === null)
    const count = replicasOf(spec) ?? (spec.Mode.Global ? Math.max(1, available.length) : 1)
    const placed = assignTasks(
      service,
      count,
      available,
      (id) => loads.get(id),
      (id) => addToNode(loads, id, service),
    )
    if (placed === count) continue
    const eligible = eligibleNodes(nodes, service.constraints)
    const failures = (eligible.length > 0 ? eligible : nodes).flatMap((node) => findFailure(node) ?? [])
    unplaced.set(spec.Name, {
      placed,
      summary: placed === 0 ? 'no node can run it' : `only ${placed} of its ${count} replicas can run`,
      reason: formatPlacementFailures(failures),
    })
  }
  return unplaced
}
