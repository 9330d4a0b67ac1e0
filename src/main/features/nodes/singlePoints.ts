// Which services and managers depend on one node alone, by the live picture. Pure.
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

/** What depends on one node alone: for good first, then by name. The answer stands until something changes. */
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
        text: `${nameOf(only)} is the only node that takes tasks`,
        effect: 'If it fails, every service is down until it is back.',
        causes: [{ kind: 'onlyNode', text: 'No other node takes tasks.', remedy, action: null }],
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
      // Where replicas are missing, that is the trouble, and told as such.
      if (service.mode.kind === 'replicated' && move.tasks < service.mode.replicas) continue
      const causes = causesOf(loss, scene)
      const isEmpty = causes[0]?.kind === 'volume'
      const host = nameOf(node)
      // What keeps it from another node then is the managers' own single point, told before.
      const effect = quorumLost
        ? `If ${host} fails, it is down until the node is back: no majority of managers is left to start it elsewhere.`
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

/** The swarm itself, then what stays down, what comes back without its data, and what is down for moments. */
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
        ? `none of the ${managers} managers may fail`
        : `only ${answering} of ${managers} managers answer, and none of them may fail`
  const cause =
    managers === 2 ? 'Of 2 managers, both are needed: one more tolerates a failure.' : `${capital(text)}.`
  return [
    {
      service: null,
      nodes: critical.map(named),
      outcome: 'down',
      text,
      effect: `If ${critical.length === 1 ? 'it' : 'one'} fails, nothing can be changed and no task is started again until it is back.`,
      causes: [{ kind: 'managers', text: cause, remedy: managersRemedy(nodes), action: null }],
    },
  ]
}
