// Groups the events of one deploy into a single row. A deploy emits events for each service, config and
// network, and for the start and end of each update.
import type { SwarmEvent } from '../../../shared/model/cluster.ts'
import { formatPlural } from '../../ui/format.ts'
import type { Moment } from './timeline.ts'

export interface TimelineRow {
  readonly at: string
  readonly head: Moment
  /** The grouped entries, newest first. Empty for a row with a single entry. */
  readonly parts: readonly Moment[]
}

type Moments = [Moment, ...Moment[]]

/** The maximum gap between two events of the same deploy. */
const together = 60_000

/** @param all newest first @param stacks stack names */
export function timelineRows(all: readonly Moment[], stacks: ReadonlySet<string>): readonly TimelineRow[] {
  const latest = new Map<string, Moments>()
  const groups: Moments[] = []
  for (const moment of all.toReversed()) {
    const subject = subjectOf(moment, stacks)
    const last = subject === null ? undefined : latest.get(subject)
    if (last !== undefined && belongs(moment, last)) {
      last.push(moment)
      continue
    }
    const group: Moments = [moment]
    groups.push(group)
    if (subject !== null) latest.set(subject, group)
  }
  return groups.map((group) => rowOf(group, stacks)).sort((a, b) => (a.at < b.at ? 1 : a.at > b.at ? -1 : 0))
}

/** The stack or service to group an entry by, or null if it is never grouped. */
function subjectOf(moment: Moment, stacks: ReadonlySet<string>): string | null {
  if (moment.kind === 'deed') {
    const { what, target } = moment.entry
    if (what.startsWith('stack.')) return target
    return what.startsWith('service.') ? (stackOf(target, stacks) ?? target) : null
  }
  const { type, actorName } = moment.event
  if (type === 'service') return stackOf(actorName, stacks) ?? actorName
  return type === 'secret' || type === 'config' || type === 'network' ? stackOf(actorName, stacks) : null
}

function stackOf(name: string, stacks: ReadonlySet<string>): string | null {
  for (let end = name.lastIndexOf('_'); end > 0; end = name.lastIndexOf('_', end - 1))
    if (stacks.has(name.slice(0, end))) return name.slice(0, end)
  return null
}

const updateState = ({ attributes }: SwarmEvent): string | undefined => attributes['updatestate.new']

/** A Swarmdeck action always starts a new row, and so does a second update of the same service. */
function belongs(moment: Moment, group: Moments): boolean {
  if (moment.kind === 'deed') return false
  const own = group.flatMap((each) =>
    each.kind === 'event' && each.event.actorId === moment.event.actorId ? [each.event] : [],
  )
  const begun = own.findLast((event) => updateState(event) === 'updating')
  if (updateState(moment.event) === 'updating' && begun !== undefined) return false
  const isItsEnd = updateState(moment.event) !== undefined && begun !== undefined
  const last = group.at(-1) ?? group[0]
  return isItsEnd || Date.parse(moment.at) - Date.parse(last.at) < together
}

function rowOf(group: Moments, stacks: ReadonlySet<string>): TimelineRow {
  const [first, ...others] = group
  if (others.length === 0) return { at: first.at, head: first, parts: [] }
  if (first.kind === 'deed') return { at: first.at, head: first, parts: others.toReversed() }
  const events = group.flatMap((each) => (each.kind === 'event' ? [each.event] : []))
  const event = summary(first.event, events, stacks)
  return { at: event.at, head: { kind: 'event', at: event.at, event }, parts: group.toReversed() }
}

const tones: readonly SwarmEvent['tone'][] = ['bad', 'warn', 'hold', 'busy', 'ok', 'done', 'idle']

function summary(first: SwarmEvent, events: readonly SwarmEvent[], stacks: ReadonlySet<string>): SwarmEvent {
  const last = events.at(-1) ?? first
  const objects = [...Map.groupBy(events, ({ type, actorId }) => `${type} ${actorId}`).values()]
  const id = `row ${first.id}`
  if (objects.length === 1) {
    const isRemoved = last.action === 'remove' || last.action === 'destroy'
    const what = isRemoved ? '' : first.text.replace(/^update started(?:, )?/, '')
    return {
      ...last,
      id,
      text: what === '' ? last.text : `${last.text}: ${what}`,
      changes: first.changes ?? [],
    }
  }
  const done = objects.map((own) => {
    const verb = own.some(({ action }) => action === 'create')
      ? 'created'
      : own.some(({ action }) => action === 'remove' || action === 'destroy')
        ? 'removed'
        : 'updated'
    return { type: own[0]?.type ?? 'other', verb, tone: own.at(-1)?.tone ?? 'idle' }
  })
  const counts = [...Map.groupBy(done, ({ type, verb }) => `${type} ${verb}`).values()].flatMap((same) =>
    same[0] === undefined ? [] : [`${formatPlural(same.length, same[0].type)} ${same[0].verb}`],
  )
  return {
    id,
    at: last.at,
    type: 'other',
    action: 'deploy',
    actorId: '',
    actorName: stackOf(first.actorName, stacks) ?? first.actorName,
    text: counts.join(', '),
    tone: tones.find((tone) => done.some((each) => each.tone === tone)) ?? 'idle',
    attributes: {},
  }
}
