// Predicts what would happen if a node failed now. Reads only the cached cluster state and sends no requests.
import type { FailureFinding, NodeFailure } from '#shared/state/nodeFailure.ts'
import { localData } from '#shared/model/swarm/service.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { hostPortsOf } from '#shared/swarm/placement.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import type { SliceableWork } from '#core/jobs/runInSlices.ts'
import { buildPlacementIndex, planMoves, type DrainContext, type ServiceMove } from './drain/drainPlan.ts'
import { quorumOf } from './roles/quorum.ts'
import {
  type FailureAnalysisState,
  nameOf,
  toNodeRef,
  breaksQuorum,
  type ServiceImpact,
  impactOf,
  findPlacementCauses,
  causesOf,
  suggestQuorumFix,
} from './failureImpact.ts'
import { usesShareOn } from '#shared/storage/fileServer.ts'
import { formatUtcTime } from '#shared/text/times.ts'

const toDrainContext = ({ nodes, services, tasks }: FailureAnalysisState, node: SwarmNode): DrainContext => ({
  node,
  nodes,
  services,
  tasks: [...tasks.values()],
  together: new Set(),
})

export function* predictNodeFailure(
  state: FailureAnalysisState,
  node: SwarmNode,
): SliceableWork<NodeFailure> {
  const { nodes } = state
  const context = toDrainContext(state, node)
  const placement = yield* buildPlacementIndex(context)
  const moves = yield* planMoves(context, placement)
  const quorumLost = breaksQuorum(nodes, node)
  const shareUsers = [...state.services.values()].flatMap((service) =>
    service.health !== 'stopped' && service.health !== 'complete' && usesShareOn(node, service)
      ? service.name
      : [],
  )
  const impacts = moves
    .filter(({ service }) => !shareUsers.includes(service.name))
    .flatMap((move) => impactOf(move, node, placement, quorumLost) ?? [])
  const withOutcome = (outcome: ServiceImpact['outcome']): ServiceImpact[] =>
    impacts.filter((each) => each.outcome === outcome)
  const [down, interrupted, reduced] = [withOutcome('down'), withOutcome('interrupted'), withOutcome('fewer')]
  const data = moves.flatMap(({ service, runsOnlyHere }) =>
    [...new Set(localData(service.data))].map((source) => ({
      service: service.name,
      source,
      only: runsOnlyHere,
    })),
  )
  const findings = [
    ...quorumFindings(nodes, node, quorumLost),
    ...shareFindings(shareUsers, node),
    ...downFindings(down, context, quorumLost),
    ...reducedFindings(reduced, context, quorumLost),
    ...interruptedFindings(interrupted, context),
    ...dataFindings(data, node, state),
    ...jobFindings(moves),
    ...portFindings(moves, node),
    ...movingFindings(impacts, quorumLost),
  ]
  const order = ['bad', 'warn', 'idle', 'ok']
  return {
    node: toNodeRef(node),
    quorumLost,
    down: [...shareUsers, ...down.map(serviceName)],
    interrupted: interrupted.map(serviceName),
    reduced: reduced.map(({ move: { service }, remaining }) => ({
      name: service.name,
      running: remaining,
      desired: service.desired,
    })),
    data,
    findings:
      findings.length === 0
        ? [finding('ok', 'No service would be affected.', `No tasks are running on ${nameOf(node)}.`)]
        : findings.sort((a, b) => order.indexOf(a.tone) - order.indexOf(b.tone)),
  }
}

const serviceName = ({ move }: ServiceImpact): string => move.service.name

const finding = (
  tone: FailureFinding['tone'],
  text: string,
  detail = '',
  overrides: Partial<FailureFinding> = {},
): FailureFinding => ({ tone, text, detail, remedies: [], action: null, service: null, ...overrides })

function quorumFindings(
  nodes: FailureAnalysisState['nodes'],
  node: SwarmNode,
  quorumLost: boolean,
): FailureFinding[] {
  if (node.manager === null) return []
  const { managers, reachable, needed } = quorumOf(nodes.values())
  const remaining = reachable - 1
  if (quorumLost) {
    return [
      finding(
        'bad',
        'The swarm would lose its quorum.',
        remaining === 0
          ? 'With no manager left, the swarm would not accept changes or reschedule tasks.'
          : `Only ${remaining} of ${managers} managers would remain, but ${needed} are needed. The swarm would not accept changes or reschedule tasks.`,
        { remedies: [suggestQuorumFix(nodes)] },
      ),
    ]
  }
  if (remaining < needed) return []
  return remaining === needed
    ? [
        finding(
          'ok',
          `The other ${pluralize(remaining, 'manager')} would keep the swarm working.`,
          'One more manager failure would break the quorum.',
        ),
      ]
    : [finding('ok', `The other ${remaining} managers would keep the swarm working.`)]
}

function shareFindings(names: readonly string[], node: SwarmNode): FailureFinding[] {
  if (names.length === 0) return []
  const host = nameOf(node)
  return [
    finding(
      'bad',
      `${formatList(names, 6)} would lose access to shared data until ${host} is back.`,
      `${host} is also the file server.`,
      {
        remedies: ['Move the share to a server outside the swarm.'],
      },
    ),
  ]
}

function downFindings(
  down: readonly ServiceImpact[],
  context: DrainContext,
  quorumLost: boolean,
): FailureFinding[] {
  const host = nameOf(context.node)
  if (quorumLost && down.length > 0) {
    const names = formatList(down.map(serviceName), 6)
    const text = `${pluralize(down.length, 'service')} would stay down until ${host} is back.`
    return [finding('bad', text, `${names}.`)]
  }
  return down.map((impact) => {
    const { id, name } = impact.move.service
    const causes = causesOf(impact, context)
    return finding(
      'bad',
      `${name} would stay down until ${host} is back.`,
      causes.map(({ text }) => text).join(' '),
      {
        remedies: [...new Set(causes.map(({ remedy }) => remedy))],
        action: causes.find(({ action }) => action !== null)?.action ?? null,
        service: { id, name },
      },
    )
  })
}

function reducedFindings(
  reduced: readonly ServiceImpact[],
  context: DrainContext,
  quorumLost: boolean,
): FailureFinding[] {
  if (quorumLost && reduced.length > 0) {
    const text = `${pluralize(reduced.length, 'service')} would keep running with fewer replicas.`
    return [finding('warn', text, `${formatList(reduced.map(serviceName), 6)}.`)]
  }
  return reduced.map((impact) => {
    const { id, name, desired, restart } = impact.move.service
    const causes =
      restart === 'none' ? [] : findPlacementCauses(impact.move, context.node, impact.move.refused)
    return finding('warn', `${name} would run ${impact.remaining} of ${desired} replicas.`, impact.move.why, {
      remedies: causes.flatMap(({ kind, remedy }) =>
        kind === 'constraint'
          ? ['Add or label another node so that it meets the service’s constraints.']
          : [remedy],
      ),
      service: { id, name },
    })
  })
}

function interruptedFindings(interrupted: readonly ServiceImpact[], context: DrainContext): FailureFinding[] {
  const losingData = interrupted.filter(({ move }) => move.localVolumes.length + move.hostPaths.length > 0)
  const stateless = interrupted.filter((each) => !losingData.includes(each))
  const toDataLossFinding = (impact: ServiceImpact): FailureFinding => {
    const { id, name } = impact.move.service
    const causes = causesOf(impact, context)
    const [first] = causes
    return finding('bad', `${name} would start on another node without its data.`, first?.text ?? '', {
      remedies: causes.map(({ remedy }) => remedy),
      service: { id, name },
    })
  }
  if (stateless.length === 0) return losingData.map(toDataLossFinding)
  const [only] = stateless
  const causes = stateless.length === 1 && only !== undefined ? causesOf(only, context) : []
  return [
    ...losingData.map(toDataLossFinding),
    finding(
      'warn',
      `${formatList(stateless.map(serviceName))} would be down until Docker starts ${stateless.length === 1 ? 'it' : 'them'} on another node.`,
      'Docker waits about 15 s for an unresponsive node before it reschedules tasks.',
      stateless.length === 1
        ? { remedies: causes.map(({ remedy }) => remedy), action: causes[0]?.action ?? null }
        : { remedies: ['Run 2 replicas of each stateless service. Keep databases at one replica.'] },
    ),
  ]
}

function dataFindings(
  data: NodeFailure['data'],
  node: SwarmNode,
  { services, backups }: Pick<FailureAnalysisState, 'services' | 'backups'>,
): FailureFinding[] {
  const listData = (only: boolean) =>
    data
      .filter((each) => each.only === only)
      .map(({ source, service }) => ({ service, text: `${source} of ${service}` }))
  const host = nameOf(node)
  const latestBackups = new Map(
    [...services.values()].map(({ id, name }) => [name, backups?.get(id) ?? null]),
  )
  const [backedUp, unprotected] = [true, false].map((hasBackup) =>
    listData(true).flatMap(({ service, text }) => {
      const at = latestBackups.get(service) ?? null
      if ((at !== null) !== hasBackup) return []
      return at === null ? text : `${text} (last backup: ${formatUtcTime(at)})`
    }),
  )
  const others = formatList(
    listData(false).map(({ text }) => text),
    6,
  )
  return [
    ...(unprotected === undefined || unprotected.length === 0
      ? []
      : [
          finding(
            'bad',
            `Data on ${host} has no backup.`,
            `${formatList(unprotected, 6)}. If the node’s disk fails, this data will be lost.`,
            {
              remedies: ['Back up the data on the Backups page.'],
            },
          ),
        ]),
    ...(backedUp === undefined || backedUp.length === 0
      ? []
      : [finding('warn', `Data on ${host} would be unavailable.`, `${formatList(backedUp, 6)}.`)]),
    ...(others === ''
      ? []
      : [
          finding(
            'idle',
            `Data that replicas store locally on ${host} would be unavailable.`,
            `${others}: ${data.filter(({ only }) => !only).length === 1 ? 'this service runs' : 'these services run'} on other nodes too, and each node has its own volume.`,
          ),
        ]),
  ]
}

/** Docker does not reschedule a job's tasks when their node goes down. */
function jobFindings(moves: readonly ServiceMove[]): FailureFinding[] {
  const jobs = moves.filter(({ fate }) => fate === 'finishes').map(({ service }) => service.name)
  if (jobs.length === 0) return []
  return [
    finding(
      'warn',
      `${pluralize(jobs.length, 'job')} would be interrupted.`,
      `Docker would not restart ${formatList(jobs)} automatically.`,
      { remedies: [`Run the ${jobs.length === 1 ? 'job' : 'jobs'} again afterward.`] },
    ),
  ]
}

function portFindings(moves: readonly ServiceMove[], node: SwarmNode): FailureFinding[] {
  const published = moves.flatMap(({ service }) =>
    hostPortsOf(service).map((port) => ({ port, name: service.name })),
  )
  if (published.length === 0) return []
  const names = [...new Set(published.map(({ name }) => name))]
  const address = node.address === '' ? nameOf(node) : node.address
  return [
    finding(
      'idle',
      `${address} would stop responding on ${formatList(published.map(({ port }) => port))}.`,
      `${formatList(names)} ${names.length === 1 ? 'publishes' : 'publish'} ports in host mode.`,
      { remedies: ['Point clients at several nodes, or at a load balancer.'] },
    ),
  ]
}

function movingFindings(impacts: readonly ServiceImpact[], quorumLost: boolean): FailureFinding[] {
  if (quorumLost) return []
  const moving = impacts.filter(({ move, outcome }) => outcome === 'moves' && move.fate === 'moves')
  const tasks = moving.reduce((sum, { move }) => sum + move.placed, 0)
  if (tasks === 0) return []
  return [
    finding(
      'ok',
      `${pluralize(tasks, 'task')} would start on other nodes, which have enough capacity.`,
      `${formatList(moving.map(serviceName), 6)} would stay available in the meantime.`,
    ),
  ]
}
