// Builds the headline of the Overview page. It states the overall health and links to the affected objects.
import type { ClusterHealth, HealthReason } from '../../../shared/state/cluster.ts'
import type { Service } from '../../../shared/model/swarm/service.ts'
import { address } from '../../api/pageUrls.ts'
import { formatCount, formatPlural } from '../../ui/format.ts'

export type Tone = 'ok' | 'busy' | 'warn' | 'bad' | 'hold'

/** A part of the headline. `lead` is the opening summary, such as `2 services down`. */
export type SentencePart =
  | { readonly kind: 'lead'; readonly text: string }
  | { readonly kind: 'text'; readonly text: string }
  | {
      readonly kind: 'link'
      readonly text: string
      readonly tone: Tone
      readonly target: NonNullable<HealthReason['link']>
      readonly about: HealthReason['kind']
    }

/** The headline must fit on one line, so it names at most this many services and nodes. */
const MAX_NAMES = 3

/**
 * Builds the headline as a list of text parts and links.
 * One problem: `1 service degraded: shop_search runs 2 of 3 replicas because no node fits.`
 * Several problems: `2 services crash looping, 1 node down: shop_api, node3 and shop_web.`
 */
export function healthSentence(
  health: ClusterHealth,
  services: readonly Pick<Service, 'health'>[],
  /** Text to append to service counts, such as ` of your stacks`. */
  scope = '',
): readonly SentencePart[] {
  const { reasons } = health
  const segments: SentencePart[] = [{ kind: 'lead', text: formatLead(health, services, scope) }]
  const addText = (text: string) => segments.push({ kind: 'text', text })
  const [first, ...others] = interleaveByKind(reasons)
  if (first !== undefined && others.length === 0) {
    addText(': ')
    addReason(segments, first)
  } else if (first !== undefined) {
    const objects = [
      ...Map.groupBy([first, ...others], ({ link, kind, subject }) => link?.id ?? subject ?? kind).values(),
    ]
    const listedReasons = objects.flatMap(([worst]) => (worst?.link ? [worst] : [])).slice(0, MAX_NAMES)
    const omittedCount = objects.length - listedReasons.length
    for (const [index, reason] of listedReasons.entries()) {
      addText(index === 0 ? ': ' : index === listedReasons.length - 1 && omittedCount === 0 ? ' and ' : ', ')
      if (reason.link !== null) segments.push(linkTo(reason, reason.link, reason.link.name))
    }
    if (omittedCount > 0 && listedReasons.length > 0) addText(` and ${omittedCount} more`)
  } else {
    const [change, ...more] = health.ongoing.filter((each) => !isAdvice(each))
    if (change !== undefined) {
      addText('; ')
      addReason(segments, change)
      if (more.length > 0)
        addText(
          more.length === 1
            ? ', and 1 more change is in progress'
            : `, and ${more.length} more changes are in progress`,
        )
    }
  }
  addText('.')
  return segments
}

/**
 * Moves one problem of each kind to the front, because the headline names only the first few. Otherwise, many
 * crashing services could hide a node failure.
 */
function interleaveByKind(reasons: readonly HealthReason[]): readonly HealthReason[] {
  const groups = [...Map.groupBy(reasons, ({ kind }) => kind).values()]
  const indexInGroup = new Map(
    groups.flatMap((group) => group.map((reason, index) => [reason, index] as const)),
  )
  return reasons.toSorted((a, b) => (indexInGroup.get(a) ?? 0) - (indexInGroup.get(b) ?? 0))
}

/** Returns the URL of the page that has details about a health problem. */
export function reasonAddress(
  connectionId: string,
  reasonKind: HealthReason['kind'],
  { kind, id, name }: NonNullable<HealthReason['link']>,
): string {
  if (reasonKind === 'networkBroken') return address.networkTest(connectionId)
  return kind === 'node' ? address.node(connectionId, id) : address.service(connectionId, name)
}

/** Advice is listed under "Suggestions", and never in the headline or among the problems. */
export const isAdvice = ({ kind, severity }: HealthReason): boolean =>
  kind === 'versionsApart' ||
  kind === 'namesShared' ||
  kind === 'notBackedUp' ||
  (kind === 'engineBug' && severity !== 'critical')

/** Conditions that are intentional or long-lived are not shown as warnings. */
const mutedTones: Readonly<Partial<Record<HealthReason['kind'], Tone>>> = {
  nodeDraining: 'hold',
  nodePaused: 'hold',
  serviceUpdating: 'busy',
}

export const toneOf = ({ severity, kind }: HealthReason): Tone =>
  severity === 'critical' ? 'bad' : (mutedTones[kind] ?? 'warn')

/**
 * The problem counts at the start of the headline, in display order. Each entry has the kind of problem and
 * the two words of its label, such as `service` and `down` for `2 services down`.
 */
const countLabels: readonly (readonly [
  HealthReason['kind'],
  'service' | 'node' | 'manager' | 'file server' | 'site outage',
  string,
])[] = [
  ['serviceDown', 'service', 'down'],
  ['crashLooping', 'service', 'crash looping'],
  ['siteDown', 'site outage', ''],
  ['serviceDegraded', 'service', 'degraded'],
  ['updatePaused', 'service', 'paused'],
  ['nodeDown', 'node', 'down'],
  ['nodeLeft', 'node', 'gone'],
  ['dataLeft', 'service', 'without its data'],
  ['managerUnreachable', 'manager', 'unreachable'],
  ['addressGone', 'manager', 'at an old address'],
  ['networkBroken', 'node', 'losing packets'],
  ['shareHung', 'file server', 'not responding'],
  ['shareFull', 'file server', 'low on space'],
  ['dataNotInVolume', 'service', 'without a data volume'],
  ['outOfMemory', 'service', 'out of memory'],
  ['memoryNearLimit', 'service', 'low on memory'],
  ['throttled', 'service', 'CPU-throttled'],
  ['diskFull', 'node', 'low on disk space'],
  ['memoryFull', 'node', 'low on memory'],
  ['clockApart', 'node', 'with clock skew'],
]

const MAX_KINDS = 2

function formatLead(
  { reasons }: ClusterHealth,
  services: readonly Pick<Service, 'health'>[],
  scope: string,
): string {
  if (reasons.some(({ kind }) => kind === 'quorumLost')) return 'No quorum'
  const counts = countLabels.flatMap(([kind, noun, word]) => {
    const count = reasons.filter((reason) => reason.kind === kind).length
    return count === 0
      ? []
      : [`${formatPlural(count, noun)}${noun === 'service' ? scope : ''} ${word}`.trimEnd()]
  })
  if (counts.length > MAX_KINDS) return formatPlural(reasons.length, 'problem')
  if (counts.length > 0) return counts.join(', ')
  if (reasons.some(({ kind }) => kind === 'quorumTight')) return 'Quorum at risk'
  if (reasons.length > 0) return formatPlural(reasons.length, 'problem')
  const expected = services.filter(({ health }) => health !== 'stopped' && health !== 'complete')
  if (expected.some(({ health }) => health !== 'running')) return 'No problems'
  if (expected.length === 0) return services.length === 0 ? `No services${scope} yet` : 'No problems'
  return expected.length === 1
    ? `1 service${scope} running`
    : `${expected.length === 2 ? 'Both' : `All ${formatCount(expected.length)}`} services${scope} running`
}

const linkTo = (
  reason: HealthReason,
  target: NonNullable<HealthReason['link']>,
  text: string,
): SentencePart => ({ kind: 'link', text, tone: toneOf(reason), target, about: reason.kind })

/**
 * Appends a problem's description to the headline. If the description starts with the name of the service or
 * node, only that name is linked. Otherwise the whole description is linked.
 */
function addReason(segments: SentencePart[], reason: HealthReason): void {
  const because = causeOf(reason)
  const { link } = reason
  if (link === null) {
    segments.push({ kind: 'text', text: reason.text + because })
  } else if (reason.text.startsWith(link.name)) {
    segments.push(linkTo(reason, link, link.name))
    segments.push({ kind: 'text', text: reason.text.slice(link.name.length) + because })
  } else {
    segments.push(linkTo(reason, link, reason.text))
    if (because !== '') segments.push({ kind: 'text', text: because })
  }
}

/**
 * Formats a problem's cause. A raw Docker message about a node goes in parentheses. A cause in plain language
 * is introduced with "because".
 */
function causeOf({ kind, because }: HealthReason): string {
  if (because === null) return ''
  if (kind === 'shareHung' || kind === 'shareFull') return ` (${causeClause(because)})`
  if (kind === 'siteDown' || kind === 'siteCertificate') return ` (${because})`
  if (kind === 'nodeDown' || kind === 'managerUnreachable') return ` (${because})`
  // Drop the restart count, which changes with every poll.
  const clause = causeClause(
    kind === 'crashLooping' ? because.replace(/^.* restarts in [^,]*(?:, |$)/, '') : because,
  )
  if (clause === '') return ''
  // For these kinds of problem, the text is a detail rather than a cause. It goes in parentheses instead of
  // after "because".
  const isParenthetical =
    kind === 'serviceUpdating' || kind === 'rolledBack' || kind === 'crashLooping' || kind === 'networkBroken'
  return isParenthetical ? ` (${clause})` : ` because ${clause}`
}

/**
 * Shortens a cause to its first clause, which the headline puts after "because". The service list shows the
 * full text.
 */
export function causeClause(because: string): string {
  const cause = because.replace(/^The (?:update|rollback) is paused(?:: )?/, '')
  const [first = ''] = cause.split(/: |; | \(/, 1)
  const clause = /^[A-Z][a-z]* /.test(first) ? first.charAt(0).toLowerCase() + first.slice(1) : first
  return /^(?:exits|fails) /.test(clause) ? `it ${clause}` : clause
}
