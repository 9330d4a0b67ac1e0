// Predicts what would happen if a node failed now. Uses only the cluster state and contacts no node.
import type { FailureFinding, NodeFailure } from '../../../shared/model/failure.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import { hostPortsOf } from '../../../shared/swarm/placement.ts'
import { counted, listed } from '../../core/actions/consequence.ts'
import type { Work } from '../../core/jobs/inPortions.ts'
import { groundOf, movesOf, type DrainScene, type Move } from './drainPlan.ts'
import { quorumOf } from './quorum.ts'
import {
  type Picture,
  nameOf,
  named,
  breaksQuorum,
  type Loss,
  lossOf,
  placementCauses,
  causesOf,
  managersRemedy,
} from './serviceLoss.ts'

const sceneOf = ({ nodes, services, tasks }: Picture, node: SwarmNode): DrainScene => ({
  node,
  nodes,
  services,
  tasks: [...tasks.values()],
  together: new Set(),
})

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
        ? [finding('ok', 'No service would be affected.', `No tasks are running on ${nameOf(node)}.`)]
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
          ? 'With no manager left, the swarm cannot be changed and no tasks are rescheduled.'
          : `Only ${left} of ${managers} managers ${left === 1 ? 'remains' : 'remain'}, but ${needed} are needed. The swarm cannot be changed and no tasks are rescheduled.`,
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
          'One more manager failure would break the quorum.',
        ),
      ]
    : [finding('ok', `The other ${left} managers keep the swarm working.`)]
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
    const text = `${counted(fewer.length, 'service')} ${fewer.length === 1 ? 'keeps' : 'keep'} running with fewer replicas.`
    return [finding('warn', text, `${listed(fewer.map(serviceName), 6)}.`)]
  }
  return fewer.map((loss) => {
    const { id, name, desired, restart } = loss.move.service
    const causes = restart === 'none' ? [] : placementCauses(loss.move, scene.node, loss.move.refused)
    return finding('warn', `${name} runs ${loss.left} of ${desired} replicas.`, loss.move.why, {
      remedies: causes.flatMap(({ kind, remedy }) =>
        kind === 'constraint' ? ['Make another node meet its constraints.'] : [remedy],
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
      'Docker waits about 15 s for an unresponsive node before it reschedules tasks.',
      rest.length === 1
        ? { remedies: causes.map(({ remedy }) => remedy), action: causes[0]?.action ?? null }
        : { remedies: ['Run 2 replicas of each service that supports it.'] },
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
      : [finding('warn', `Data on ${host} is unavailable.`, `${listed(kept, 6)}.`)]),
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

/** For example `2026-01-31 10:00 UTC`. */
const minute = (at: string): string => `${at.slice(0, 10)} ${at.slice(11, 16)} UTC`

/** Docker does not reschedule a job's tasks when their node goes down. */
function jobFindings(moves: readonly Move[]): FailureFinding[] {
  const jobs = moves.filter(({ fate }) => fate === 'finishes').map(({ service }) => service.name)
  if (jobs.length === 0) return []
  return [
    finding(
      'warn',
      `${counted(jobs.length, 'job')} ${jobs.length === 1 ? 'stops' : 'stop'} halfway.`,
      `${listed(jobs)}: Docker does not restart ${jobs.length === 1 ? 'it' : 'them'} automatically.`,
      { remedies: [`Run ${jobs.length === 1 ? 'it' : 'them'} again afterward.`] },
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
      `${address} no longer responds on ${listed(published.map(({ port }) => port))}.`,
      `${listed(names)} ${names.length === 1 ? 'publishes' : 'publish'} ports in host mode.`,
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
      `${counted(tasks, 'task')} ${tasks === 1 ? 'starts' : 'start'} on other nodes, which have enough capacity.`,
      `${listed(moving.map(serviceName), 6)} ${moving.length === 1 ? 'stays' : 'stay'} available in the meantime.`,
    ),
  ]
}
