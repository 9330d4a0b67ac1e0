// Builds the Overview page's list of problems: one row per cause, worst first. Advice is listed separately.
import type { HealthReason, SwarmEvent } from '../../../shared/state/cluster.ts'
import type { ExposureFinding } from '../../../shared/state/exposure.ts'
import type { SinglePoint } from '../../../shared/state/nodeFailure.ts'
import type { ClusterObjects } from '../../api/applyClusterChanges.ts'
import { address } from '../../api/pageUrls.ts'
import type { Status } from '../../ui/status/status.ts'
import { isAdvice, reasonAddress, toneOf } from './healthSentence.ts'

type Subject = NonNullable<HealthReason['link']>

export interface Problem {
  readonly id: string
  readonly status: Status
  readonly text: string
  readonly subject: Subject | null
  /** The explanation and the fix. */
  readonly details: readonly string[]
  readonly action: HealthReason['action']
  readonly page: { readonly label: string; readonly to: string } | null
  /** Set for an exposure finding, which the user can dismiss. */
  readonly findingId?: string
  /** Set for a past failure. */
  readonly at?: string
}

export interface ProblemRow {
  readonly id: string
  /** The worst status of the problems and of the affected services. */
  readonly status: Status
  /** The problems of one object, worst first. */
  readonly problems: readonly Problem[]
  /** The services that lack replicas because of this row's node, worst first. */
  readonly affected: readonly Subject[]
}

type Cluster = Pick<ClusterObjects, 'health' | 'nodesById' | 'servicesById'>

export interface ProblemSources {
  readonly connectionId: string
  readonly cluster: Cluster
  readonly exposure: readonly ExposureFinding[]
  /** Newest first. */
  readonly events: readonly SwarmEvent[]
  readonly hostProblems?: readonly Problem[]
  readonly now: number
}

const RECOVERED_VISIBLE_MS = 3_600_000
const RANKS: Readonly<Record<Status, number>> = { bad: 0, warn: 1, hold: 2, busy: 3, idle: 4, ok: 5, done: 5 }
const byStatus = (a: { status: Status }, b: { status: Status }): number => RANKS[a.status] - RANKS[b.status]

const NODE_KINDS: ReadonlySet<HealthReason['kind']> = new Set([
  'nodeDown',
  'nodeLeft',
  'managerUnreachable',
  'nodeDraining',
  'nodePaused',
])
const REPLICA_KINDS: ReadonlySet<HealthReason['kind']> = new Set([
  'serviceDown',
  'serviceDegraded',
  'serviceUpdating',
])

/** Whether these findings matter depends on the provider's firewall and network, which Swarmdeck cannot see. */
const isExposureHint = ({ kind }: ExposureFinding): boolean =>
  kind === 'swarmPorts' || kind === 'unencryptedOverlay'
const isOpen = ({ serious, dismissed }: ExposureFinding): boolean => serious && !dismissed

export function buildProblemRows({
  connectionId,
  cluster,
  exposure,
  events,
  hostProblems = [],
  now,
}: ProblemSources): ProblemRow[] {
  const { health, nodesById } = cluster
  const reasons = [...(health?.reasons ?? []), ...(health?.ongoing ?? [])].filter((each) => !isAdvice(each))
  const lostManager = reasons.find(
    ({ link, kind }) =>
      kind === 'managerUnreachable' ||
      ((kind === 'nodeDown' || kind === 'nodeLeft') &&
        nodesById.get(link?.id ?? '')?.manager?.reachability === 'unreachable'),
  )
  const byObject = Map.groupBy(
    reasons,
    ({ link, subject, kind }) => (kind === 'quorumTight' ? lostManager?.link : link)?.id ?? subject ?? kind,
  )
  const affected = findAffectedServices(byObject, cluster)
  const explained = new Set([...affected.values()].flat().map(({ subject }) => subject.id))
  const problems = new Map<string, Problem[]>()
  const add = (id: string, problem: Problem) => problems.set(id, [...(problems.get(id) ?? []), problem])
  for (const [id, group] of byObject)
    if (!explained.has(id)) for (const reason of group) add(id, fromReason(reason, connectionId))
  for (const problem of hostProblems) add(problem.id, problem)
  for (const finding of exposure)
    if (isOpen(finding) && !isExposureHint(finding))
      add(finding.service?.id ?? finding.id, fromExposure(finding, 'warn'))
  for (const event of events) {
    const isRecent = event.tone === 'bad' && now - Date.parse(event.at) <= RECOVERED_VISIBLE_MS
    if (!isRecent || problems.has(event.actorId) || explained.has(event.actorId)) continue
    const failure = fromFailure(event, cluster, connectionId)
    if (failure !== null) add(event.actorId, failure)
  }
  return [...problems]
    .map(([id, group]): ProblemRow => {
      const services = (affected.get(id) ?? []).toSorted(byStatus)
      const sorted = group.toSorted(byStatus)
      const [worst] = [...sorted.slice(0, 1), ...services.slice(0, 1)].toSorted(byStatus)
      return {
        id,
        status: worst?.status ?? 'idle',
        problems: sorted,
        affected: services.map(({ subject }) => subject),
      }
    })
    .sort(byStatus)
}

interface AffectedService {
  readonly subject: Subject
  readonly status: Status
}

/** Returns, by node ID, the services that have no problem other than the unavailable node. */
function findAffectedServices(
  byObject: ReadonlyMap<string, readonly HealthReason[]>,
  cluster: Cluster,
): ReadonlyMap<string, readonly AffectedService[]> {
  const hasRow = (nodeId: string): boolean =>
    byObject.get(nodeId)?.some(({ kind }) => NODE_KINDS.has(kind)) === true
  const affected = new Map<string, AffectedService[]>()
  for (const [id, reasons] of byObject) {
    const service = cluster.servicesById.get(id)
    const [worst] = reasons
    if (service === undefined || !worst?.link) continue
    const isOnlyMissingReplicas = reasons.every(
      ({ kind, cause }) => REPLICA_KINDS.has(kind) || (kind === 'siteDown' && cause === 'service'),
    )
    if (!isOnlyMissingReplicas) continue
    for (const nodeId of (service.reason?.unavailableNodes ?? []).filter(hasRow)) {
      const services = affected.get(nodeId) ?? []
      services.push({ subject: worst.link, status: toneOf(worst) })
      affected.set(nodeId, services)
    }
  }
  return affected
}

function fromReason(reason: HealthReason, connectionId: string): Problem {
  const { kind, text, because, remedy, action, link } = reason
  const isService = link?.kind === 'service'
  return {
    id: kind,
    status: toneOf(reason),
    text,
    subject: link,
    // A service's page compares the possible fixes, so its row only links there.
    details: (isService ? [because ?? remedy] : [because, remedy]).filter((each) => each !== null),
    action: isService ? null : action,
    page: pageOf(reason, connectionId),
  }
}

function pageOf(reason: HealthReason, connectionId: string): Problem['page'] {
  const { kind, link, action } = reason
  if (kind === 'notBackedUp') return { label: 'Show backups', to: address.backups(connectionId) }
  if (kind === 'shareHung' || kind === 'shareFull')
    return { label: 'Show storage', to: address.storage(connectionId) }
  if (link === null || (link.kind === 'node' && action !== null)) return null
  const label = link.kind === 'node' ? 'Open' : toneOf(reason) === 'busy' ? 'Follow' : 'Why?'
  return { label, to: reasonAddress(connectionId, kind, link) }
}

const fromExposure = (
  { id, title, reason, fix, action, service }: ExposureFinding,
  status: Status,
): Problem => ({
  id,
  status,
  text: title,
  subject: service && { kind: 'service', ...service },
  details: [reason, fix],
  action,
  page: null,
  findingId: id,
})

/** Returns null if the service or node has been removed. */
function fromFailure(
  { type, actorId, text, at, attributes }: SwarmEvent,
  { nodesById, servicesById }: Cluster,
  connectionId: string,
): Problem | null {
  const isNode = type === 'node'
  const name = isNode ? nodesById.get(actorId)?.hostname : servicesById.get(actorId)?.name
  if (name === undefined) return null
  // Only repeated failures have these attributes.
  const { summary = text, last } = type === 'task' ? attributes : {}
  return {
    id: 'failure',
    status: 'idle',
    text: `${name} ${isNode ? summary.replace(/^is /, 'was ') : summary}`,
    subject: { kind: isNode ? 'node' : 'service', id: actorId, name },
    details: [last === undefined ? 'recovered' : `${last}; recovered`],
    action: null,
    page: isNode
      ? { label: 'Open', to: address.node(connectionId, actorId) }
      : { label: 'Logs', to: address.service(connectionId, name, 'logs') },
    at,
  }
}

/** Keeping a service with its data is the recommended setup. The node's page still shows the effect of a failure. */
const isPinnedToData = ({ causes }: SinglePoint): boolean =>
  causes.some(({ kind }) => kind === 'volume') && causes.some(({ kind }) => kind === 'constraint')

/** Lists optional improvements. They never have a warning status. */
export function buildSuggestions(
  connectionId: string,
  health: Cluster['health'],
  exposure: readonly ExposureFinding[],
  singlePoints: readonly SinglePoint[],
): Problem[] {
  return [
    ...exposure
      .filter((each) => isOpen(each) && isExposureHint(each))
      .map((each) => fromExposure(each, 'idle')),
    ...(health?.ongoing ?? [])
      .filter(isAdvice)
      .map((reason): Problem => ({ ...fromReason(reason, connectionId), id: reason.text, status: 'idle' })),
    ...singlePoints
      .filter((each) => !isPinnedToData(each))
      .map((each) => fromSinglePoint(each, connectionId)),
  ]
}

function fromSinglePoint(
  { service, nodes: [node], text, effect, causes }: SinglePoint,
  connectionId: string,
): Problem {
  return {
    id: text,
    status: 'idle',
    text,
    subject:
      service === null
        ? node === undefined
          ? null
          : { kind: 'node', ...node }
        : { kind: 'service', ...service },
    details: [effect, ...new Set(causes.map(({ remedy }) => remedy))],
    action: causes.find(({ action }) => action !== null)?.action ?? null,
    page:
      service === null && node !== undefined
        ? { label: 'Open', to: address.node(connectionId, node.id, 'failure') }
        : null,
  }
}
