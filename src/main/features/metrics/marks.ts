// What somebody did to a node, service or stack meanwhile: from the audit log, and from the record what others did.
import type { AuditEntry } from '../../../shared/model/audit.ts'
import type { SwarmEvent } from '../../../shared/model/cluster.ts'
import type { MetricsHistory, MetricsSubject } from '../../../shared/model/metrics.ts'
import { withoutDigest } from '../../../shared/text/words.ts'

type Mark = MetricsHistory['marks'][number]
type Entry = Pick<AuditEntry, 'at' | 'what' | 'target' | 'text' | 'outcome'>

export interface MarksInput {
  readonly kind: MetricsSubject['kind']
  /** By which the audit log and events know it; of a service its stack, too. */
  readonly names: readonly string[]
  /** Newest first. */
  readonly audit: readonly Entry[]
  readonly events: readonly SwarmEvent[]
  /** Milliseconds. */
  readonly since: number
}

/** One change has several events, and those of a stack come one after the other; milliseconds. */
const together = 20_000

/** Oldest first. */
export function marksOf({ kind, names, audit, events, since }: MarksInput): Mark[] {
  const own = audit
    .filter((entry) => isMark(entry, kind, names))
    .map(({ at, text }) => ({ at: Date.parse(at), text: text.charAt(0).toUpperCase() + text.slice(1) }))
  const others = events.flatMap((event): Mark[] => {
    const text = isAbout(event, kind, names) ? changeInWords(event) : null
    return text === null ? [] : [{ at: Date.parse(event.at), text }]
  })
  const marks: Mark[] = [...own]
  // The one with a version says most.
  for (const mark of others.toSorted((a, b) => Number(isPlain(a)) - Number(isPlain(b)) || a.at - b.at))
    if (!marks.some(({ at }) => Math.abs(at - mark.at) < together)) marks.push(mark)
  return marks.filter(({ at }) => at >= since).toSorted((a, b) => a.at - b.at)
}

/** Deploys of its stack concern a service, too; what was refused changed nothing. */
function isMark(
  { what, target, outcome }: Entry,
  kind: MetricsSubject['kind'],
  names: readonly string[],
): boolean {
  const rooms = kind === 'node' ? ['node'] : ['service', 'stack']
  return outcome !== 'refused' && rooms.includes(what.split('.')[0] ?? '') && names.includes(target)
}

const isAbout = (
  { type, actorName }: SwarmEvent,
  kind: MetricsSubject['kind'],
  names: readonly string[],
): boolean =>
  kind === 'stack'
    ? type === 'service' && actorName.startsWith(`${names[0]}_`)
    : type === kind && actorName === names[0]

const settings = 'Settings changed'
const isPlain = ({ text }: Mark): boolean => text === settings

/** Null for what happened by itself. */
function changeInWords({ attributes, text, changes = [] }: SwarmEvent): string | null {
  const image = attributes['image.new']
  if (image !== undefined) return `Update to ${withoutDigest(image)}`
  const replicas = attributes['replicas.new']
  if (replicas !== undefined) return `Scale to ${replicas}`
  const update = changes.find((change) => change.startsWith('image '))
  if (update !== undefined)
    return `Update to ${update.replace(/^.* → /, '').replace(/@sha256:[0-9a-f]+…?$/, '')}`
  if (changes.length > 0) return settings
  const isAsked = attributes['availability.new'] !== undefined || attributes['role.new'] !== undefined
  return isAsked ? text.charAt(0).toUpperCase() + text.slice(1) : null
}
