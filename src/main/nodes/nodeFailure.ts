// What would happen if a node failed now, and which services and managers depend on one node alone: by the drain's own forecast,
// over the live picture, without asking any node. Pure.
import { byName } from '../../shared/byName.ts'
import type { Action } from '../../shared/actions/index.ts'
import { imageLabels } from '../../shared/appRecord.ts'
import { constraintLabel, labelKeyOf, meetsConstraints } from '../../shared/constraintMatch.ts'
import type { FailureCause, FailureFinding, NodeFailure, SinglePoint } from '../../shared/model/failure.ts'
import type { SwarmNode } from '../../shared/model/node.ts'
import { hostPortsOf, refusalOf, type Obstacle, type Refused } from '../../shared/placement.ts'
import { counted, listed } from '../actions/consequence.ts'
import { inPortions, type Work } from '../inPortions.ts'
import type { ClusterState } from '../live/clusterState.ts'
import { remembered } from '../../shared/remembered.ts'
import { groundOf, movesOf, movesOfAlone, type DrainScene, type Ground, type Move } from './drainPlan.ts'
import { quorumOf, spare } from './quorum.ts'
import { capital } from '../../shared/words.ts'

type Picture = Pick<ClusterState, 'nodes' | 'services' | 'tasks' | 'backups'>

const nameOf = ({ hostname, id }: SwarmNode): string => (hostname === '' ? id.slice(0, 12) : hostname)
const named = (node: SwarmNode) => ({ id: node.id, name: nameOf(node) })

const sceneOf = ({ nodes, services, tasks }: Picture, node: SwarmNode): DrainScene => ({
  node,
  nodes,
  services,
  tasks: [...tasks.values()],
  together: new Set(),
})

/** Without this node too few managers are left to decide anything; false where that is so already. */
function breaksQuorum(nodes: Picture['nodes'], { manager, state }: SwarmNode): boolean {
  return manager?.reachability === 'reachable' && state === 'ready' && spare(quorumOf(nodes.values())) === 0
}

const takesTasks = ({ state, availability }: SwarmNode): boolean =>
  state === 'ready' && availability === 'active'

/** What would be left of one service. */
interface Loss {
  readonly move: Move
  /** `fewer`: it goes on with fewer replicas. `moves`: another node takes what ends here. */
  readonly outcome: 'down' | 'interrupted' | 'fewer' | 'moves'
  readonly left: number
}

/** Jobs are told apart: their tasks are no replicas. Global services lose no more than the task of that node. */
function lossOf(move: Move, node: SwarmNode, ground: Ground, quorumLost: boolean): Loss | null {
  const { service, tasks, fate, alone } = move
  if (fate === 'finishes') return null
  const placed = quorumLost ? 0 : move.placed
  const left = Math.max(0, service.running - tasks) + placed
  const ran = ground.runsOn.get(service.id)?.has(node.id) === true
  if (alone && ran) return { move, outcome: placed === 0 ? 'down' : 'interrupted', left }
  const isFewer = placed < tasks && service.mode.kind !== 'global'
  return { move, outcome: isFewer ? 'fewer' : 'moves', left }
}

const obstacleKinds: Readonly<Partial<Record<Obstacle, FailureCause['kind']>>> = {
  platform: 'image',
  plugin: 'plugin',
  hostPort: 'hostPort',
  full: 'maxPerNode',
  resources: 'room',
}
const obstacleRemedies: Readonly<Partial<Record<Obstacle, string>>> = {
  platform: 'Build the image for the other nodes’ processors too.',
  plugin: 'Install the plugin on a second node.',
  hostPort: 'Free the port on a second node, or publish it in ingress mode.',
  full: 'Raise its maximum of replicas per node, or add a node.',
  resources: 'Free capacity on another node, lower its reservation, or add a node.',
}

/** Why the tasks of a service have no place on any other node. */
function placementCauses({ service }: Move, node: SwarmNode, refused: readonly Refused[]): FailureCause[] {
  const open = refused.filter(({ obstacle }) => obstacle !== 'down' && obstacle !== 'inactive')
  if (open.length === 0) {
    const remedy = 'Add a node, or activate one that is drained or paused.'
    return [{ kind: 'onlyNode', text: 'No other node takes tasks.', remedy, action: null }]
  }
  if (open.every(({ obstacle }) => obstacle === 'constraints')) {
    const unmet = service.constraints.filter(
      (constraint) => !open.some((each) => meetsConstraints(each.node, [constraint])),
    )
    const which = unmet.length === 0 ? service.constraints : unmet
    // Set by the deploy of an app: with the label alone, a node without the image would only fail its tasks.
    if (which.some((each) => each.startsWith(`node.labels.${imageLabels}`))) {
      const remedy =
        'Connect another node on the Nodes page, then deploy the app again: it gets the image, too.'
      return [{ kind: 'constraint', text: `Only ${nameOf(node)} has its image.`, remedy, action: null }]
    }
    const text = `Only ${nameOf(node)} meets ${listed(which)}.`
    return [{ kind: 'constraint', text, remedy: constraintRemedy(which), action: null }]
  }
  const kinds = Map.groupBy(
    open.filter(({ obstacle }) => obstacle !== 'constraints'),
    ({ obstacle }) => obstacle,
  )
  return [...kinds].map(([obstacle, all]) => {
    const clauses =
      all.length > 2
        ? [...all.slice(0, 1).map(({ why }) => why), 'others lack it too']
        : all.map(({ why }) => why)
    return {
      kind: obstacleKinds[obstacle] ?? 'room',
      text: `${capital(clauses.join('; '))}.`,
      remedy: obstacleRemedies[obstacle] ?? 'Add a node.',
      action: null,
    }
  })
}

function constraintRemedy(constraints: readonly string[]): string {
  const labels = constraints.filter((each) => labelKeyOf(each) !== null && each.includes('=='))
  if (constraints.some((each) => /^node\.(?:hostname|id)\s*==/i.test(each.trim())))
    return 'Constrain it to a label that several nodes have, instead of one node.'
  if (constraints.some((each) => /^node\.role\s*==\s*manager/i.test(each.trim())))
    return 'Promote a second node to manager, or drop the constraint.'
  if (labels.length === constraints.length)
    return `Add the label ${listed(labels.map((each) => constraintLabel(each).replace(' = ', '=')))} to a second node.`
  return 'Let a second node meet it, or drop the constraint.'
}

/** Everything that ties a service to this node, with what removes it. */
function causesOf({ move, outcome }: Loss, scene: DrainScene): FailureCause[] {
  const { service, fate, tasks } = move
  const { node } = scene
  const host = nameOf(node)
  const { localVolumes, hostPaths, written } = service.data
  const causes: FailureCause[] = []
  const say = (
    kind: FailureCause['kind'],
    text: string,
    remedy: string,
    action: FailureCause['action'] = null,
  ) => causes.push({ kind, text, remedy, action })
  const kept = [...localVolumes, ...hostPaths.filter((path) => !localVolumes.includes(path))]
  if (kept.length > 0) {
    say(
      'volume',
      `Its data in ${listed(kept)} is on ${host} only.`,
      'Keep this data on a share that other nodes reach, or let the application replicate it.',
    )
  }
  if (service.restart === 'none' && service.mode.kind === 'replicated') {
    const text = 'Its restart condition is none, so Docker does not start it again.'
    say('restart', text, 'Set its restart condition to any.')
  } else if (outcome === 'down') {
    const refused =
      fate === 'ends'
        ? [...scene.nodes.values()].flatMap((each) => (each === node ? [] : (refusalOf(each, service) ?? [])))
        : move.refused
    causes.push(...placementCauses(move, node, refused))
  }
  const ports = hostPortsOf(service)
  if (ports.length > 0 && outcome !== 'fewer' && !causes.some(({ kind }) => kind === 'hostPort')) {
    say(
      'hostPort',
      `It publishes ${listed(ports)} on ${host} itself, not on every node.`,
      `Publish ${ports.length === 1 ? 'it' : 'them'} in ingress mode: then every node answers.`,
    )
  }
  if (service.mode.kind !== 'replicated' || kept.length > 0 || outcome === 'fewer') return causes
  const { replicas } = service.mode
  if (replicas === 1) {
    const fits = outcome === 'interrupted' && written.length === 0 && ports.length === 0
    const scale = { kind: 'service.scale', service: service.name, replicas: 2, from: 1 } as const
    say(
      'oneReplica',
      'It runs one replica.',
      written.length === 0 ? 'Run 2 replicas.' : `Run 2 replicas if both may write to ${listed(written)}.`,
      fits ? { label: 'Scale to 2…', action: scale } : null,
    )
  } else if (outcome === 'interrupted' && tasks > 1) {
    const action: Action = { kind: 'cluster.rebalance', services: [service.name] }
    const text = `All ${tasks} replicas are on ${host}.`
    say('sameNode', text, 'Rebalance it, so that its replicas spread.', { label: 'Rebalance…', action })
  }
  return causes
}

/** @param node whose failure is asked about */
export function* nodeFailure(picture: Picture, node: SwarmNode): Work<NodeFailure> {
  const { nodes } = picture
  const scene = sceneOf(picture, node)
  const ground = yield* groundOf(scene)
  const moves = yield* movesOf(scene, ground)
  const quorumLost = breaksQuorum(nodes, node)
  const losses = moves.flatMap((move) => lossOf(move, node, ground, quorumLost) ?? [])
  const of = (outcome: Loss['outcome']): Loss[] => losses.filter((each) => each.outcome === outcome)
  const [down, interrupted, fewer] = [of('down'), of('interrupted'), of('fewer')]
  const data = moves.flatMap(({ service, alone }) =>
    [...new Set([...service.data.localVolumes, ...service.data.hostPaths])].map((source) => ({
      service: service.name,
      source,
      only: alone,
    })),
  )
  const findings = [
    ...quorumFindings(nodes, node, quorumLost),
    ...downFindings(down, scene, quorumLost),
    ...fewerFindings(fewer, scene, quorumLost),
    ...interruptedFindings(interrupted, scene),
    ...dataFindings(data, node, picture),
    ...jobFindings(moves),
    ...portFindings(moves, node),
    ...movingFindings(losses, quorumLost),
  ]
  const order = ['bad', 'warn', 'idle', 'ok']
  return {
    node: named(node),
    quorumLost,
    down: down.map(serviceName),
    interrupted: interrupted.map(serviceName),
    reduced: fewer.map(({ move: { service }, left }) => ({
      name: service.name,
      running: left,
      desired: service.desired,
    })),
    data,
    findings:
      findings.length === 0
        ? [finding('ok', 'No service would notice.', `No task runs on ${nameOf(node)}.`)]
        : findings.sort((a, b) => order.indexOf(a.tone) - order.indexOf(b.tone)),
  }
}

const serviceName = ({ move }: Loss): string => move.service.name

const finding = (
  tone: FailureFinding['tone'],
  text: string,
  detail = '',
  more: Partial<FailureFinding> = {},
): FailureFinding => ({ tone, text, detail, remedies: [], action: null, service: null, ...more })

function quorumFindings(nodes: Picture['nodes'], node: SwarmNode, quorumLost: boolean): FailureFinding[] {
  if (node.manager === null) return []
  const { managers, answering, needed } = quorumOf(nodes.values())
  const left = answering - 1
  if (quorumLost) {
    return [
      finding(
        'bad',
        'The swarm loses its quorum.',
        left === 0
          ? 'No manager is left: nothing can be changed, and no task starts on another node.'
          : `${left} of ${managers} managers ${left === 1 ? 'answers' : 'answer'} and ${needed} are needed: nothing can be changed, and no task starts on another node.`,
        { remedies: [managersRemedy(nodes)] },
      ),
    ]
  }
  if (left < needed) return []
  return left === needed
    ? [
        finding(
          'ok',
          `The other ${counted(left, 'manager')} ${left === 1 ? 'keeps' : 'keep'} the swarm working.`,
          'No further manager may fail then.',
        ),
      ]
    : [finding('ok', `The other ${left} managers keep the swarm working.`)]
}

function managersRemedy(nodes: Picture['nodes']): string {
  const all = [...nodes.values()].filter(({ manager }) => manager !== null)
  const away = all.filter(({ manager, state }) => manager?.reachability !== 'reachable' || state !== 'ready')
  if (all.length > 2 && away.length > 0) return `Bring ${listed(away.map(nameOf))} back.`
  const missing = 3 - all.length
  const enough = nodes.size >= 3
  return enough
    ? `Promote ${counted(missing, 'worker')} to manager: of 3 managers, one may fail.`
    : 'Use 3 managers: then one may fail.'
}

function downFindings(down: readonly Loss[], scene: DrainScene, quorumLost: boolean): FailureFinding[] {
  const host = nameOf(scene.node)
  if (quorumLost && down.length > 0) {
    const names = listed(down.map(serviceName), 6)
    const text = `${counted(down.length, 'service')} ${down.length === 1 ? 'stays' : 'stay'} down until ${host} is back.`
    return [finding('bad', text, `${names}.`)]
  }
  return down.map((loss) => {
    const { id, name } = loss.move.service
    const causes = causesOf(loss, scene)
    return finding(
      'bad',
      `${name} stays down until ${host} is back.`,
      causes.map(({ text }) => text).join(' '),
      {
        remedies: causes.map(({ remedy }) => remedy),
        service: { id, name },
      },
    )
  })
}

function fewerFindings(fewer: readonly Loss[], scene: DrainScene, quorumLost: boolean): FailureFinding[] {
  if (quorumLost && fewer.length > 0) {
    const text = `${counted(fewer.length, 'service')} ${fewer.length === 1 ? 'goes' : 'go'} on with fewer replicas.`
    return [finding('warn', text, `${listed(fewer.map(serviceName), 6)}.`)]
  }
  return fewer.map((loss) => {
    const { id, name, desired, restart } = loss.move.service
    const causes = restart === 'none' ? [] : placementCauses(loss.move, scene.node, loss.move.refused)
    return finding('warn', `${name} runs ${loss.left} of ${desired} replicas.`, loss.move.why, {
      remedies: causes.flatMap(({ kind, remedy }) =>
        kind === 'constraint' ? ['Let another node meet its constraints.'] : [remedy],
      ),
      service: { id, name },
    })
  })
}

function interruptedFindings(interrupted: readonly Loss[], scene: DrainScene): FailureFinding[] {
  const empty = interrupted.filter(({ move }) => move.leaves.length + move.leavesPaths.length > 0)
  const rest = interrupted.filter((each) => !empty.includes(each))
  const apart = (loss: Loss): FailureFinding => {
    const { id, name } = loss.move.service
    const causes = causesOf(loss, scene)
    const [first] = causes
    return finding('bad', `${name} starts on another node without its data.`, first?.text ?? '', {
      remedies: causes.map(({ remedy }) => remedy),
      service: { id, name },
    })
  }
  if (rest.length === 0) return empty.map(apart)
  const [only] = rest
  const causes = rest.length === 1 && only !== undefined ? causesOf(only, scene) : []
  return [
    ...empty.map(apart),
    finding(
      'warn',
      `${listed(rest.map(serviceName))} ${rest.length === 1 ? 'is' : 'are'} down until Docker starts ${rest.length === 1 ? 'it' : 'them'} on another node.`,
      'Docker gives a silent node about 15 s before it does.',
      rest.length === 1
        ? { remedies: causes.map(({ remedy }) => remedy), action: causes[0]?.action ?? null }
        : { remedies: ['Run 2 replicas of each that may run twice.'] },
    ),
  ]
}

function dataFindings(
  data: NodeFailure['data'],
  node: SwarmNode,
  { services, backups }: Pick<Picture, 'services' | 'backups'>,
): FailureFinding[] {
  const named = (only: boolean) =>
    data
      .filter((each) => each.only === only)
      .map(({ source, service }) => ({ service, text: `${source} of ${service}` }))
  const host = nameOf(node)
  const newest = new Map([...services.values()].map(({ id, name }) => [name, backups?.get(id) ?? null]))
  const [kept, lost] = [true, false].map((isKept) =>
    named(true).flatMap(({ service, text }) => {
      const at = newest.get(service) ?? null
      if ((at !== null) !== isKept) return []
      return at === null ? text : `${text} (backup of ${minute(at)})`
    }),
  )
  const others = listed(
    named(false).map(({ text }) => text),
    6,
  )
  return [
    ...(lost === undefined || lost.length === 0
      ? []
      : [
          finding(
            'bad',
            `Data on ${host} has no backup.`,
            `${listed(lost, 6)}. If its disk is lost, so is this data.`,
            {
              remedies: ['Back it up under Storage ▸ Backups.'],
            },
          ),
        ]),
    ...(kept === undefined || kept.length === 0
      ? []
      : [finding('warn', `Data on ${host} is out of reach.`, `${listed(kept, 6)}.`)]),
    ...(others === ''
      ? []
      : [
          finding(
            'idle',
            `Replicas on ${host} leave their own volumes behind.`,
            `${others}: ${data.filter(({ only }) => !only).length === 1 ? 'it runs' : 'they run'} on other nodes too, each with its own volume.`,
          ),
        ]),
  ]
}

/** `2026-01-31 10:00 UTC`. */
const minute = (at: string): string => `${at.slice(0, 10)} ${at.slice(11, 16)} UTC`

/** Docker starts no task of a job again because its node is gone. */
function jobFindings(moves: readonly Move[]): FailureFinding[] {
  const jobs = moves.filter(({ fate }) => fate === 'finishes').map(({ service }) => service.name)
  if (jobs.length === 0) return []
  return [
    finding(
      'warn',
      `${counted(jobs.length, 'job')} ${jobs.length === 1 ? 'stops' : 'stop'} halfway.`,
      `${listed(jobs)}: Docker does not start ${jobs.length === 1 ? 'it' : 'them'} again by itself.`,
      { remedies: [`Run ${jobs.length === 1 ? 'it' : 'them'} again afterwards.`] },
    ),
  ]
}

function portFindings(moves: readonly Move[], node: SwarmNode): FailureFinding[] {
  const published = moves.flatMap(({ service }) =>
    hostPortsOf(service).map((port) => ({ port, name: service.name })),
  )
  if (published.length === 0) return []
  const names = [...new Set(published.map(({ name }) => name))]
  const address = node.address === '' ? nameOf(node) : node.address
  return [
    finding(
      'idle',
      `${address} no longer answers on ${listed(published.map(({ port }) => port))}.`,
      `${listed(names)} ${names.length === 1 ? 'publishes' : 'publish'} there on the node itself.`,
      { remedies: ['Point clients at several nodes, or at a load balancer.'] },
    ),
  ]
}

function movingFindings(losses: readonly Loss[], quorumLost: boolean): FailureFinding[] {
  if (quorumLost) return []
  const moving = losses.filter(({ move, outcome }) => outcome === 'moves' && move.fate === 'moves')
  const tasks = moving.reduce((sum, { move }) => sum + move.placed, 0)
  if (tasks === 0) return []
  return [
    finding(
      'ok',
      `${counted(tasks, 'task')} ${tasks === 1 ? 'starts' : 'start'} on other nodes, which have room.`,
      `${listed(moving.map(serviceName), 6)} ${moving.length === 1 ? 'goes' : 'go'} on meanwhile.`,
    ),
  ]
}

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
