// Finds services and managers that depend on a single node.
import { byName } from '../../../shared/text/byName.ts'
import type { SinglePoint } from '../../../shared/model/failure.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { listed } from '../../core/actions/consequence.ts'
import { inPortions, type Work } from '../../core/jobs/inPortions.ts'
import { remembered } from '../../../shared/util/remembered.ts'
import { groundOf, movesOfAlone, type DrainScene, type Ground } from './drainPlan.ts'
import { quorumOf } from './quorum.ts'
import { capital } from '../../../shared/text/words.ts'
import {
  type Picture,
  nameOf,
  named,
  breaksQuorum,
  takesTasks,
  lossOf,
  causesOf,
  managersRemedy,
} from './serviceLoss.ts'

/** Sorted by severity, then by name. Cached until the cluster state changes. */
export const singlePoints = ({ nodes, services, tasks }: Picture): Promise<SinglePoint[]> =>
  pointsOf(tasks, services, nodes)

const pointsOf = remembered(
  (tasks: Picture['tasks'], services: Picture['services'], nodes: Picture['nodes']) =>
    inPortions(findSinglePoints({ nodes, services, tasks })),
)

function* findSinglePoints(picture: Picture): Work<SinglePoint[]> {
  const { nodes, services } = picture
  const all = [...nodes.values()]
  const takers = all.filter(takesTasks)
  const points: SinglePoint[] = [...managerPoints(nodes, all)]
  const [only] = takers
  if (takers.length === 1 && only !== undefined) {
    if (services.size === 0) return points
    const remedy = 'Add a node, or activate one that is drained or paused.'
    return [
      ...points,
      {
        service: null,
        nodes: [named(only)],
        outcome: 'down',
        text: `${nameOf(only)} is the only node that accepts tasks`,
        effect: 'If it fails, every service is down until it is back.',
        causes: [{ kind: 'onlyNode', text: 'No other node accepts tasks.', remedy, action: null }],
      },
    ]
  }
  const tasks = [...picture.tasks.values()]
  const ground = yield* groundOf({ nodes, services, tasks })
  for (const node of all) {
    yield
    if (node.state === 'down' || !isAloneFor(node, ground)) continue
    const scene: DrainScene = { node, nodes, services, tasks, together: new Set() }
    const quorumLost = breaksQuorum(nodes, node)
    for (const move of yield* movesOfAlone(scene, ground)) {
      const loss = lossOf(move, node, ground, false)
      if (loss === null || (loss.outcome !== 'down' && loss.outcome !== 'interrupted')) continue
      const { service } = move
      // Missing replicas are a separate problem, which is reported elsewhere.
      if (service.mode.kind === 'replicated' && move.tasks < service.mode.replicas) continue
      const causes = causesOf(loss, scene)
      const isEmpty = causes[0]?.kind === 'volume'
      const host = nameOf(node)
      // The loss of quorum is not added to the causes, because it has its own entry.
      const effect = quorumLost
        ? `If ${host} fails, it is down until the node is back: without a quorum, Docker cannot reschedule it.`
        : loss.outcome === 'down'
          ? `If ${host} fails, it is down until the node is back.`
          : isEmpty
            ? `If ${host} fails, it starts on another node without its data.`
            : `If ${host} fails, it is down until Docker starts it on another node.`
      points.push({
        service: { id: service.id, name: service.name },
        nodes: [named(node)],
        outcome: quorumLost ? 'down' : loss.outcome,
        text: `${service.name} runs on ${host} only`,
        effect,
        causes,
      })
    }
  }
  return points.sort((a, b) => rank(a) - rank(b) || byName(a.service?.name ?? '', b.service?.name ?? ''))
}

const isAloneFor = ({ id }: SwarmNode, { tasks, runsOn }: Ground): boolean =>
  [...(tasks.get(id)?.keys() ?? [])].some((serviceId) => runsOn.get(serviceId)?.size === 1)

/** Order: the swarm itself, lasting outages, restarts without data, then brief outages. */
const rank = ({ service, outcome, causes }: SinglePoint): number => {
  if (service === null) return 0
  if (causes.every(({ kind }) => kind === 'oneReplica')) return 4
  return outcome === 'down' ? 1 : causes[0]?.kind === 'volume' ? 2 : 3
}

function managerPoints(nodes: Picture['nodes'], all: readonly SwarmNode[]): SinglePoint[] {
  const critical = all.filter((node) => breaksQuorum(nodes, node))
  if (critical.length === 0) return []
  const { managers, answering } = quorumOf(all)
  const names = listed(critical.map(nameOf))
  const text =
    managers === 1
      ? `${names} is the only manager`
      : managers === answering
        ? `the swarm cannot tolerate losing any of its ${managers} managers`
        : `only ${answering} of ${managers} managers are available, and the swarm cannot tolerate losing another`
  const cause =
    managers === 2
      ? 'With 2 managers, both are needed for a quorum (a majority). A third lets the swarm tolerate one failure.'
      : `${capital(text)}.`
  return [
    {
      service: null,
      nodes: critical.map(named),
      outcome: 'down',
      text,
      effect: `If ${critical.length === 1 ? 'it' : 'one'} fails, nothing can be changed and no tasks are rescheduled until it is back.`,
      causes: [{ kind: 'managers', text: cause, remedy: managersRemedy(nodes), action: null }],
    },
  ]
}
