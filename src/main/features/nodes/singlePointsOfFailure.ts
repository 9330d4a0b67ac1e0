// Finds the nodes whose failure alone would take down a service or break the quorum.
import { byName } from '#shared/text/naturalSort.ts'
import type { SinglePoint } from '#shared/state/nodeFailure.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { formatList } from '#core/actions/previewText.ts'
import { runInSlices, type SliceableWork } from '#core/jobs/runInSlices.ts'
import { memoize } from '#shared/util/memoize.ts'
import {
  buildPlacementIndex,
  planSingleNodeMoves,
  type DrainContext,
  type PlacementIndex,
} from './drain/drainPlan.ts'
import { quorumOf } from './roles/quorum.ts'
import { capitalize } from '#shared/text/strings.ts'
import {
  type FailureAnalysisState,
  nameOf,
  toNodeRef,
  breaksQuorum,
  acceptsTasks,
  impactOf,
  causesOf,
  suggestQuorumFix,
} from './failureImpact.ts'

/** The result is sorted by severity and then by name. It is cached until the cluster state changes. */
export const getSinglePointsOfFailure = ({
  nodes,
  services,
  tasks,
}: FailureAnalysisState): Promise<SinglePoint[]> => findCached(tasks, services, nodes)

const findCached = memoize(
  (
    tasks: FailureAnalysisState['tasks'],
    services: FailureAnalysisState['services'],
    nodes: FailureAnalysisState['nodes'],
  ) => runInSlices(findSinglePoints({ nodes, services, tasks })),
)

function* findSinglePoints(state: FailureAnalysisState): SliceableWork<SinglePoint[]> {
  const { nodes, services } = state
  const all = [...nodes.values()]
  const activeNodes = all.filter(acceptsTasks)
  const points: SinglePoint[] = [...findCriticalManagers(nodes, all)]
  const [onlyActiveNode] = activeNodes
  if (activeNodes.length === 1 && onlyActiveNode !== undefined) {
    if (services.size === 0) return points
    const remedy = 'Add a node, or activate one that is drained or paused.'
    return [
      ...points,
      {
        service: null,
        nodes: [toNodeRef(onlyActiveNode)],
        outcome: 'down',
        text: `${nameOf(onlyActiveNode)} is the only node that accepts tasks`,
        effect: 'If this node fails, every service will be down until the node is back.',
        causes: [{ kind: 'onlyNode', text: 'No other node accepts tasks.', remedy, action: null }],
      },
    ]
  }
  const tasks = [...state.tasks.values()]
  const placement = yield* buildPlacementIndex({ nodes, services, tasks })
  for (const node of all) {
    yield
    if (node.state === 'down' || !hasSingleNodeService(node, placement)) continue
    const context: DrainContext = { node, nodes, services, tasks, together: new Set() }
    const quorumLost = breaksQuorum(nodes, node)
    for (const move of yield* planSingleNodeMoves(context, placement)) {
      const impact = impactOf(move, node, placement, false)
      if (impact === null || (impact.outcome !== 'down' && impact.outcome !== 'interrupted')) continue
      const { service } = move
      // Skip the service if it has fewer tasks than its replica count. The missing replicas are reported as a
      // separate problem.
      if (service.mode.kind === 'replicated' && move.tasks < service.mode.replicas) continue
      const causes = causesOf(impact, context)
      const losesData = causes[0]?.kind === 'volume'
      const host = nameOf(node)
      // Mention a lost quorum only in `effect`. It is left out of `causes` because the quorum has its own
      // entry in the results.
      const effect = quorumLost
        ? `If ${host} fails, the service will be down until the node is back, because Docker cannot reschedule tasks without a quorum.`
        : impact.outcome === 'down'
          ? `If ${host} fails, the service will be down until the node is back.`
          : losesData
            ? `If ${host} fails, the service will start on another node without its data.`
            : `If ${host} fails, the service will be down until Docker starts it on another node.`
      points.push({
        service: { id: service.id, name: service.name },
        nodes: [toNodeRef(node)],
        outcome: quorumLost ? 'down' : impact.outcome,
        text: `${service.name} runs on ${host} only`,
        effect,
        causes,
      })
    }
  }
  return points.sort(
    (a, b) => getSeverityRank(a) - getSeverityRank(b) || byName(a.service?.name ?? '', b.service?.name ?? ''),
  )
}

const hasSingleNodeService = ({ id }: SwarmNode, { tasks, runsOn }: PlacementIndex): boolean =>
  [...(tasks.get(id)?.keys() ?? [])].some((serviceId) => runsOn.get(serviceId)?.size === 1)

/**
 * Ranks a point of failure by severity, most severe first:
 * - risks to the swarm itself
 * - services that would stay down
 * - services that would restart without their data
 * - brief outages
 */
const getSeverityRank = ({ service, outcome, causes }: SinglePoint): number => {
  if (service === null) return 0
  if (causes.every(({ kind }) => kind === 'oneReplica')) return 4
  return outcome === 'down' ? 1 : causes[0]?.kind === 'volume' ? 2 : 3
}

function findCriticalManagers(
  nodes: FailureAnalysisState['nodes'],
  all: readonly SwarmNode[],
): SinglePoint[] {
  const critical = all.filter((node) => breaksQuorum(nodes, node))
  if (critical.length === 0) return []
  const { managers, reachable } = quorumOf(all)
  const names = formatList(critical.map(nameOf))
  const text =
    managers === 1
      ? `${names} is the only manager`
      : managers === reachable
        ? `the swarm cannot tolerate losing any of its ${managers} managers`
        : `only ${reachable} of ${managers} managers are available, and the swarm cannot tolerate losing another`
  const cause =
    managers === 2
      ? 'With 2 managers, both are needed for a quorum (a majority). A third manager lets the swarm tolerate one failure.'
      : `${capitalize(text)}.`
  return [
    {
      service: null,
      nodes: critical.map(toNodeRef),
      outcome: 'down',
      text,
      effect: `If ${critical.length === 1 ? 'this manager' : 'one manager'} fails, the swarm will not accept changes or reschedule tasks until the manager is back.`,
      causes: [{ kind: 'managers', text: cause, remedy: suggestQuorumFix(nodes), action: null }],
    },
  ]
}
