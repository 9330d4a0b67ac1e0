// Gives each action one row with its own events. The events of a deploy from outside also share a row.
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { formatPlural } from '#ui/format.ts'
import { isUpdateResult } from './eventOwners.ts'
import type { TimelineEntry } from './timeline.ts'

export interface TimelineRow {
  readonly at: string
  readonly head: TimelineEntry
  /** The grouped entries, newest first. Empty for a row with a single entry. */
  readonly details: readonly TimelineEntry[]
}

type EventEntry = Extract<TimelineEntry, { kind: 'event' }>
type EventGroup = [EventEntry, ...EventEntry[]]

/** The maximum gap between two changes of the same deploy. */
const GROUP_WINDOW_MS = 10_000

/**
 * @param all the timeline entries, newest first
 * @param stacks the names of all stacks, which are used to find an object's stack from its name prefix
 */
export function buildTimelineRows(
  all: readonly TimelineEntry[],
  stacks: ReadonlySet<string>,
): readonly TimelineRow[] {
  const actions = new Set(all.map((item) => item.kind === 'deed' && item.entry.id))
  const events = Map.groupBy(
    all.filter((item) => item.kind === 'event'),
    ({ ownerId }) => (ownerId !== undefined && actions.has(ownerId) ? ownerId : null),
  )
  return [
    ...all.flatMap((head): TimelineRow[] =>
      head.kind === 'event'
        ? []
        : [{ at: head.at, head, details: (head.kind === 'deed' && events.get(head.entry.id)) || [] }],
    ),
    ...groupEvents(events.get(null) ?? [], stacks).map((group) => rowOf(group, stacks)),
  ].sort((a, b) => (a.at < b.at ? 1 : a.at > b.at ? -1 : 0))
}

/** Groups the events that belong to no action. */
function groupEvents(items: readonly EventEntry[], stacks: ReadonlySet<string>): EventGroup[] {
  const bySubject = new Map<string, EventGroup>()
  const byObject = new Map<string, EventGroup>()
  const groups: EventGroup[] = []
  for (const item of items.toReversed()) {
    const { event } = item
    const subject = subjectOf(event, stacks)
    const isResult = isUpdateResult(event)
    let group = subject === null ? undefined : isResult ? byObject.get(event.actorId) : bySubject.get(subject)
    if (group !== undefined && (isResult || isSameDeploy(event, group))) group.push(item)
    else groups.push((group = [item]))
    if (subject === null) continue
    if (isResult) byObject.delete(event.actorId)
    else {
      byObject.set(event.actorId, group)
      bySubject.set(subject, group)
    }
  }
  return groups
}

/** The stack or service to group an event by, or null if it is never grouped. */
function subjectOf({ type, action, actorName }: SwarmEvent, stacks: ReadonlySet<string>): string | null {
  if (action === 'revision') return actorName
  if (type === 'service') return stackOf(actorName, stacks) ?? actorName
  return type === 'secret' || type === 'config' || type === 'network' ? stackOf(actorName, stacks) : null
}

function stackOf(name: string, stacks: ReadonlySet<string>): string | null {
  for (let end = name.lastIndexOf('_'); end > 0; end = name.lastIndexOf('_', end - 1))
    if (stacks.has(name.slice(0, end))) return name.slice(0, end)
  return null
}

/** A deploy changes each object once, so a second change starts a new row. So does a second revision. */
function isSameDeploy(event: SwarmEvent, group: EventGroup): boolean {
  const changes = group.map((each) => each.event).filter((each) => !isUpdateResult(each))
  const isRepeated = changes.some(
    ({ type, actorName }) => type === event.type && actorName === event.actorName,
  )
  return !isRepeated && Date.parse(event.at) - Date.parse(changes.at(-1)?.at ?? '') < GROUP_WINDOW_MS
}

function rowOf(group: EventGroup, stacks: ReadonlySet<string>): TimelineRow {
  const head = group.length === 1 ? group[0] : group.find(({ event }) => event.action === 'revision')
  if (head !== undefined)
    return { at: head.at, head, details: group.filter((each) => each !== head).toReversed() }
  const event = summarizeEvents(
    group[0].event,
    group.map((each) => each.event),
    stacks,
  )
  return { at: event.at, head: { kind: 'event', at: event.at, event }, details: group.toReversed() }
}

const TONES_BY_SEVERITY: readonly SwarmEvent['tone'][] = ['bad', 'warn', 'hold', 'busy', 'ok', 'done', 'idle']

function summarizeEvents(
  first: SwarmEvent,
  events: readonly SwarmEvent[],
  stacks: ReadonlySet<string>,
): SwarmEvent {
  const last = events.at(-1) ?? first
  const objects = [...Map.groupBy(events, ({ type, actorId }) => `${type} ${actorId}`).values()]
  const id = `row ${first.id}`
  if (objects.length === 1) {
    const change = first.text.replace(/^update started(?:, )?|^updated$/, '')
    const text = change === '' ? last.text : `${change}; ${last.text}`
    return { ...last, id, at: first.at, text, changes: first.changes ?? [] }
  }
  const outcomes = objects.map((objectEvents) => {
    const verb = objectEvents.some(({ action }) => action === 'create')
      ? 'created'
      : objectEvents.some(({ action }) => action === 'remove' || action === 'destroy')
        ? 'removed'
        : 'updated'
    return { type: objectEvents[0]?.type ?? 'other', verb, tone: objectEvents.at(-1)?.tone ?? 'idle' }
  })
  const counts = [...Map.groupBy(outcomes, ({ type, verb }) => `${type} ${verb}`).values()].flatMap(
    (matchingOutcomes) =>
      matchingOutcomes[0] === undefined
        ? []
        : [`${formatPlural(matchingOutcomes.length, matchingOutcomes[0].type)} ${matchingOutcomes[0].verb}`],
  )
  return {
    id,
    at: first.at,
    type: 'other',
    action: 'deploy',
    actorId: '',
    actorName: stackOf(first.actorName, stacks) ?? first.actorName,
    text: counts.join(', '),
    tone: TONES_BY_SEVERITY.find((tone) => outcomes.some((each) => each.tone === tone)) ?? 'idle',
    attributes: {},
  }
}
