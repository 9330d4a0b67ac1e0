// Chart markers for changes to a node, service or stack. Swarmdeck's changes come from the audit log, and
// external changes from the activity history.
import type { AuditEntry } from '#shared/model/audit.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import type { MetricsHistory, MetricsSubject } from '#shared/model/metrics.ts'
import { withoutDigest } from '#shared/text/strings.ts'

type Marker = MetricsHistory['marks'][number]
type Entry = Pick<AuditEntry, 'at' | 'what' | 'target' | 'text' | 'outcome'>

export interface MarkersInput {
  readonly kind: MetricsSubject['kind']
  /** The name of the node, service or stack. For a service, the second element is its stack's name. */
  readonly names: readonly string[]
  /** For a stack, the names of its services. */
  readonly serviceNames?: readonly string[]
  /** Newest first. */
  readonly audit: readonly Entry[]
  readonly events: readonly SwarmEvent[]
  /** The start of the chart's range, in epoch milliseconds. */
  readonly since: number
}

/** Events this close together share one marker, because a single change or stack deploy emits several events. */
const MERGE_WINDOW_MS = 20_000

/** Oldest first. */
export function buildMarkers({
  kind,
  names,
  serviceNames = [],
  audit,
  events,
  since,
}: MarkersInput): Marker[] {
  const matchesSubject = ({ type, actorName }: SwarmEvent): boolean =>
    kind === 'stack'
      ? type === 'service' && serviceNames.includes(actorName)
      : type === kind && actorName === names[0]
  const audited = audit
    .filter((entry) => shouldMarkEntry(entry, kind, names))
    .map(({ at, text }) => ({ at: Date.parse(at), text: text.charAt(0).toUpperCase() + text.slice(1) }))
  const external = events.flatMap((event): Marker[] => {
    const text = matchesSubject(event) ? describeChange(event) : null
    return text === null ? [] : [{ at: Date.parse(event.at), text }]
  })
  const marks: Marker[] = [...audited]
  // When markers are close together, keep a specific marker, such as an image version, instead of a generic
  // one.
  for (const mark of external.toSorted((a, b) => Number(isGeneric(a)) - Number(isGeneric(b)) || a.at - b.at))
    if (!marks.some(({ at }) => Math.abs(at - mark.at) < MERGE_WINDOW_MS)) marks.push(mark)
  return marks.filter(({ at }) => at >= since).toSorted((a, b) => a.at - b.at)
}

/** A stack deploy is also marked on the charts of the stack's services. Rejected actions are not marked. */
function shouldMarkEntry(
  { what, target, outcome }: Entry,
  kind: MetricsSubject['kind'],
  names: readonly string[],
): boolean {
  const prefixes = kind === 'node' ? ['node'] : ['service', 'stack']
  return outcome !== 'refused' && prefixes.includes(what.split('.')[0] ?? '') && names.includes(target)
}

const GENERIC_TEXT = 'Settings changed'
const isGeneric = ({ text }: Marker): boolean => text === GENERIC_TEXT

/** Returns the marker text, or null if the event was not caused by a user. */
function describeChange({ attributes, text, changes = [] }: SwarmEvent): string | null {
  const image = attributes['image.new']
  if (image !== undefined) return `Update to ${withoutDigest(image)}`
  const replicas = attributes['replicas.new']
  if (replicas !== undefined) return `Scale to ${replicas}`
  const update = changes.find((change) => change.startsWith('image '))
  if (update !== undefined)
    return `Update to ${update.replace(/^.* → /, '').replace(/@sha256:[0-9a-f]+…?$/, '')}`
  if (changes.length > 0) return GENERIC_TEXT
  const isManual = attributes['availability.new'] !== undefined || attributes['role.new'] !== undefined
  return isManual ? text.charAt(0).toUpperCase() + text.slice(1) : null
}
