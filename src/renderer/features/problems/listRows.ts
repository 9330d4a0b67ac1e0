// Prepares problems for display, and builds the rows that are listed below them but not counted.
import type { ActionOf } from '#shared/actions/index.ts'
import type { HealthReason, SwarmEvent } from '#shared/state/cluster.ts'
import { FINDING_KINDS } from '#shared/state/findingKinds.ts'
import type { ExposureFinding } from '#shared/state/exposure.ts'
import type { FailureCause, SinglePoint } from '#shared/state/nodeFailure.ts'
import type { ClusterObjects } from '#api/applyClusterChanges.ts'
import { address } from '#api/pageUrls.ts'
import type { Status } from '#ui/status/status.ts'
import { listSteps, type ProblemDetails, type Step } from './problemSteps.ts'
import { isCounted, type Problem, type ProblemRow } from '#shared/state/problem.ts'
import { formatList, formatPlural } from '#ui/format.ts'
import { capitalize } from '#shared/text/strings.ts'
import { toSentences } from '#shared/text/toSentences.ts'
import { isImageConstraint } from '#shared/swarm/imageConstraint.ts'

export interface ListLine {
  readonly id: string
  readonly status: Status
  readonly text: string
  /** True if the text may start with a name, and so must not be capitalized. */
  readonly isVerbatim?: boolean
  readonly subject: HealthReason['link']
  /** The explanation and the fix. */
  readonly details: readonly string[]
  readonly evidence?: Problem['evidence']
  readonly fixes?: Problem['fixes']
  readonly steps: readonly Step[]
  readonly downSince?: Problem['downSince']
  /** Set if the user can dismiss the line by its ID. `review` dismisses it for all users. */
  readonly dismissal?: 'review' | 'pins' | 'kind'
  /** Set for a past failure. */
  readonly at?: string
}

export interface ListRow {
  readonly id: string
  readonly status: Status
  readonly lines: readonly ListLine[]
  /** Set if the row is a problem, which can be muted. */
  readonly problem?: ProblemRow
}

type Cluster = Pick<ClusterObjects, 'health' | 'nodesById' | 'servicesById'>

interface UncountedSources {
  readonly connectionId: string
  readonly cluster: Cluster
  readonly exposure: readonly ExposureFinding[]
  /** Newest first. */
  readonly events: readonly SwarmEvent[]
  readonly singlePoints: readonly SinglePoint[]
  readonly unpinned?:
    | (Pick<ActionOf<'service.pin'>, 'pins'> & Pick<ListLine, 'details'> & { readonly title: string })
    | null
  readonly dismissedKinds: readonly string[]
  /** The problems, including muted ones. */
  readonly rows: readonly ProblemRow[]
  readonly now: number
}

const MAX_RELATED_FINDINGS = 3
const MAX_LISTED_SERVICES = 8
const RECOVERED_VISIBLE_MS = 3_600_000

const isAdvice = ({ kind }: HealthReason): boolean => FINDING_KINDS[kind].ongoing === 'suggestion'

/** Whether these findings matter depends on the provider's firewall and network, which Swarmdeck cannot see. */
const isExposureHint = ({ kind }: ExposureFinding): boolean =>
  kind === 'swarmPorts' || kind === 'unencryptedOverlay'
const isOpen = ({ serious, dismissed }: ExposureFinding): boolean => serious && !dismissed

export function toListRow(problem: ProblemRow, connectionId: string): ListRow {
  const status = !isCounted(problem) ? 'idle' : problem.severity === 'critical' ? 'bad' : 'warn'
  const lines = problem.problems.map((each) => toLine(each, status, connectionId))
  return { id: problem.id, status, lines, problem }
}

const toRows = (lines: readonly ListLine[]): ListRow[] =>
  lines.map((line) => ({ id: line.id, status: line.status, lines: [line] }))

/** Returns the groups that are not empty. */
export function buildUncountedGroups(sources: UncountedSources) {
  const { connectionId, cluster, rows, exposure, events, now } = sources
  const listed = new Set(
    rows.flatMap(({ problems, affected }) => [
      ...problems.flatMap(({ link }) => link?.id ?? []),
      ...affected.map(({ id }) => id),
    ]),
  )
  const suggestions = buildSuggestions(sources, listed)
  const ongoing = (cluster.health?.ongoing ?? []).flatMap((each) => {
    const status = FINDING_KINDS[each.kind].ongoing
    return status === 'suggestion' || listed.has(each.link?.id ?? '')
      ? []
      : toLine(each, status, connectionId)
  })
  for (const { subject } of ongoing) if (subject !== null) listed.add(subject.id)
  const recovered = events.flatMap((event) => {
    const isRecent = event.tone === 'bad' && now - Date.parse(event.at) <= RECOVERED_VISIBLE_MS
    if (!isRecent || listed.has(event.actorId)) return []
    listed.add(event.actorId)
    return fromFailure(event, cluster, connectionId) ?? []
  })
  const risks = exposure.filter((each) => isOpen(each) && !isExposureHint(each))
  const muted = rows.filter((row) => !isCounted(row))
  return [
    toGroup(toRows(risks.map((each) => fromExposure(each, 'warn'))), 'security risk', 'security risks'),
    toGroup(
      muted.map((row) => toListRow(row, connectionId)),
      'muted',
    ),
    toGroup(toRows(ongoing), 'ongoing'),
    toGroup(toRows(recovered), 'recovered'),
    toGroup(toRows(suggestions), 'suggestion', 'suggestions'),
  ].filter((group) => group.rows.length > 0)
}

const toGroup = (rows: readonly ListRow[], singular: string, plural = singular) => ({
  id: singular,
  label: formatPlural(rows.length, singular, plural),
  rows,
})

function toLine(problem: ProblemDetails, status: Status, connectionId: string): ListLine {
  const { kind, text, because, remedy, evidence, link, host, downSince } = problem
  return {
    id: `${kind} ${link?.id ?? text}`,
    status,
    text,
    isVerbatim: kind === 'failure' || kind === 'alert',
    subject: link?.kind === 'node' || link?.kind === 'service' ? { ...link, kind: link.kind } : null,
    details: [because && toSentences(because), remedy, host && `Reported by ${host}`].flatMap(
      (each) => each ?? [],
    ),
    evidence,
    fixes: problem.fixes,
    steps: listSteps(problem, connectionId),
    downSince,
  }
}

const fromExposure = (
  { id, title, reason, fix, action, service }: ExposureFinding,
  status: Status,
): ListLine => ({
  id,
  status,
  text: title,
  subject: service && { kind: 'service', ...service },
  details: [reason, fix],
  steps: action === null ? [] : [action],
  dismissal: 'review',
})

/** Returns null if the service or node has been removed. */
function fromFailure(
  { type, actorId, text, at, attributes }: SwarmEvent,
  { nodesById, servicesById }: Cluster,
  connectionId: string,
): ListLine | null {
  const isNode = type === 'node'
  const name = isNode ? nodesById.get(actorId)?.hostname : servicesById.get(actorId)?.name
  if (name === undefined) return null
  // Only repeated failures have these attributes.
  const { summary = text, last } = type === 'task' ? attributes : {}
  return {
    id: actorId,
    status: 'idle',
    text: `${name} ${isNode ? summary.replace(/^is /, 'was ') : summary}`,
    subject: { kind: isNode ? 'node' : 'service', id: actorId, name },
    details: [last === undefined ? 'recovered' : `${last}; recovered`],
    steps: [
      isNode
        ? { label: 'Show node', to: address.node(connectionId, actorId), subject: name }
        : { label: 'Logs', to: address.service(connectionId, name, 'logs'), subject: name },
    ],
    at,
  }
}

/** The node's page still shows the effect of a failure. An image constraint is not the user's choice. */
function isPlacedOnPurpose({ service, causes }: SinglePoint, { servicesById }: Cluster): boolean {
  const has = (cause: FailureCause['kind']): boolean => causes.some(({ kind }) => kind === cause)
  const { constraints = [], data } = servicesById.get(service?.id ?? '') ?? {}
  // Data is put on a share for failover, so this pin is probably left over.
  if (data?.shares && causes.some(({ action }) => action?.action.kind === 'service.unpin')) return false
  return has('constraint') && (has('volume') || !constraints.every(isImageConstraint))
}

/**
 * Lists optional improvements, with one line for each kind. They never have a warning status.
 * @param listed the IDs of the objects that have a problem
 */
function buildSuggestions(
  { connectionId, cluster, exposure, singlePoints, unpinned, dismissedKinds }: UncountedSources,
  listed: ReadonlySet<string>,
): ListLine[] {
  const toPin = new Set(unpinned?.pins.map(({ service }) => service))
  const points = singlePoints.filter(
    (each) =>
      each.service === null ||
      !(listed.has(each.service.id) || toPin.has(each.service.name) || isPlacedOnPurpose(each, cluster)),
  )
  const advice = Map.groupBy((cluster.health?.ongoing ?? []).filter(isAdvice), ({ kind }) => kind)
  const pointsByKind = Map.groupBy(points, ({ service, causes }) =>
    service === null ? (causes[0]?.kind ?? '') : 'oneNode',
  )
  const unlessDismissed = (id: string, line: ListLine | null): ListLine[] =>
    line === null || dismissedKinds.includes(id) ? [] : [{ ...line, id, dismissal: 'kind' }]
  return [
    ...(unpinned ? [fromUnpinned(unpinned)] : []),
    ...exposure
      .filter((each) => isOpen(each) && isExposureHint(each))
      .map((each) => fromExposure(each, 'idle')),
    ...[...advice].flatMap(([kind, all]) => unlessDismissed(kind, fromAdvice(all, connectionId))),
    ...[...pointsByKind].flatMap(([kind, all]) => unlessDismissed(kind, fromSinglePoints(all, connectionId))),
  ]
}

function fromAdvice([first, ...others]: readonly HealthReason[], connectionId: string): ListLine | null {
  if (first === undefined) return null
  const line = toLine(
    { ...first, because: first.because && `${capitalize(first.because)}.` },
    'idle',
    connectionId,
  )
  const more = others.slice(0, MAX_RELATED_FINDINGS).map(({ text }) => `Also, ${text}.`)
  const hidden = others.length - more.length
  return { ...line, details: [...line.details, ...more, ...(hidden > 0 ? [`And ${hidden} more.`] : [])] }
}

function fromSinglePoints(points: readonly SinglePoint[], connectionId: string): ListLine | null {
  const [first] = points
  if (first === undefined) return null
  if (points.length === 1) return fromSinglePoint(first, connectionId)
  const names = points.map(({ service, nodes }) => `${service?.name} (${nodes[0]?.name})`)
  return {
    id: first.text,
    status: 'idle',
    // Services that are tied to a node on purpose are omitted, so this is not the number of services at risk.
    text: `${formatPlural(points.length, 'service', 'services')} could be spread over more nodes`,
    subject: null,
    details: [
      `${formatList(names, MAX_LISTED_SERVICES)} each run on one node.`,
      'A node’s page lists everything that would go down with it, including services with data.',
    ],
    steps: first.nodes.map(({ id, name }) => ({
      label: `Show ${name}`,
      to: address.node(connectionId, id, 'failure'),
    })),
  }
}

const fromUnpinned = ({ title, details, pins }: NonNullable<UncountedSources['unpinned']>): ListLine => ({
  id: 'unpinned',
  status: 'idle',
  text: title,
  subject: null,
  details,
  steps: [{ pins }],
  dismissal: 'pins',
})

function fromSinglePoint(
  { service, nodes: [node], text, effect, causes }: SinglePoint,
  connectionId: string,
): ListLine {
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
    steps: [
      causes.find(({ action }) => action !== null)?.action ?? [],
      service === null && node !== undefined
        ? { label: 'Show node', to: address.node(connectionId, node.id, 'failure'), subject: node.name }
        : [],
    ].flat(),
  }
}
