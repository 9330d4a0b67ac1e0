// Groups the events of one deploy into a single row. A deploy emits events for each service, config and
// network, and for the start and end of each update.
import type { SwarmEvent } from '../../../shared/state/cluster.ts'
import { formatPlural } from '../../ui/format.ts'
import type { TimelineEntry } from './timeline.ts'

export interface TimelineRow {
  readonly at: string
  readonly head: TimelineEntry
  /** The grouped entries, newest first. Empty for a row with a single entry. */
  readonly details: readonly TimelineEntry[]
}

type EntryGroup = [TimelineEntry, ...TimelineEntry[]]

/** The maximum gap between two events of the same deploy. */
const GROUP_WINDOW_MS = 60_000
/** A saved edit updates its service, then adds its revision, then its audit entry, all within this time. */
const SAVE_WINDOW_MS = 5_000

/**
 * @param all the timeline entries, newest first
 * @param stacks the names of all stacks, which are used to find an object's stack from its name prefix
 */
export function buildTimelineRows(
  all: readonly TimelineEntry[],
  stacks: ReadonlySet<string>,
): readonly TimelineRow[] {
  const latest = new Map<string, EntryGroup>()
  const groups: EntryGroup[] = []
  for (const item of all.toReversed()) {
    const subject = subjectOf(item, stacks)
    const last = subject === null ? undefined : latest.get(subject)
    if (last !== undefined && belongsToGroup(item, last)) {
      last.push(item)
      continue
    }
    const group: EntryGroup = [item]
    groups.push(group)
    if (subject !== null) latest.set(subject, group)
  }
  return groups.map((group) => rowOf(group, stacks)).sort((a, b) => (a.at < b.at ? 1 : a.at > b.at ? -1 : 0))
}

/** The stack or service to group an entry by, or null if it is never grouped. */
function subjectOf(item: TimelineEntry, stacks: ReadonlySet<string>): string | null {
  if (item.kind === 'deed') {
    const { what: actionKind, target } = item.entry
    if (actionKind.startsWith('stack.')) return target
    return actionKind.startsWith('service.') ? (stackOf(target, stacks) ?? target) : null
  }
  const { type, actorName } = item.event
  if (isRevision(item)) return actorName
  if (type === 'service') return stackOf(actorName, stacks) ?? actorName
  return type === 'secret' || type === 'config' || type === 'network' ? stackOf(actorName, stacks) : null
}

function stackOf(name: string, stacks: ReadonlySet<string>): string | null {
  for (let end = name.lastIndexOf('_'); end > 0; end = name.lastIndexOf('_', end - 1))
    if (stacks.has(name.slice(0, end))) return name.slice(0, end)
  return null
}

const isRevision = (item: TimelineEntry): boolean => item.kind === 'event' && item.event.action === 'revision'

const updateState = ({ attributes }: SwarmEvent): string | undefined => attributes['updatestate.new']

/** A row has at most one action and one revision. A second update of the same service also starts a new row. */
function belongsToGroup(item: TimelineEntry, group: EntryGroup): boolean {
  if (item.kind === 'deed' || isRevision(item)) {
    const isRecent = Date.parse(item.at) - Date.parse(group[0].at) < SAVE_WINDOW_MS
    if (!isRecent || group.some(({ kind }) => kind === 'deed')) return false
    if (item.kind !== 'deed') return !group.some(isRevision)
    // An action is recorded after Docker accepts it, so its event can come first.
    const { target, outcome } = item.entry
    const isOwnEvent = (each: TimelineEntry): boolean =>
      each.kind === 'event' && each.event.type === 'service' && each.event.actorName === target
    if (outcome !== 'refused' && group.every(isOwnEvent)) return true
    // The audit log has only the actions of this installation.
    return group.some((each) => each.kind === 'event' && each.event.attributes['imported'] === 'false')
  }
  const objectEvents = group.flatMap((each) =>
    each.kind === 'event' && each.event.actorId === item.event.actorId ? [each.event] : [],
  )
  const started = objectEvents.findLast((event) => updateState(event) === 'updating')
  if (updateState(item.event) === 'updating' && started !== undefined) return false
  const endsUpdate = updateState(item.event) !== undefined && started !== undefined
  const last = group.at(-1) ?? group[0]
  return endsUpdate || Date.parse(item.at) - Date.parse(last.at) < GROUP_WINDOW_MS
}

function rowOf(group: EntryGroup, stacks: ReadonlySet<string>): TimelineRow {
  const [first, ...others] = group
  if (others.length === 0) return { at: first.at, head: first, details: [] }
  if (first.kind === 'deed') return { at: first.at, head: first, details: others.toReversed() }
  const head = group.find(({ kind }) => kind === 'deed') ?? group.find(isRevision)
  if (head !== undefined)
    return { at: head.at, head, details: group.filter((each) => each !== head).toReversed() }
  const events = group.flatMap((each) => (each.kind === 'event' ? [each.event] : []))
  const event = summarizeEvents(first.event, events, stacks)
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
    const isRemoved = last.action === 'remove' || last.action === 'destroy'
    const changeText = isRemoved ? '' : first.text.replace(/^update started(?:, )?|^updated$/, '')
    const change = first.action === 'create' ? `${changeText}; ${last.text}` : `${last.text}: ${changeText}`
    return {
      ...last,
      id,
      text: changeText === '' ? last.text : change,
      changes: first.changes ?? [],
    }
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
    at: last.at,
    type: 'other',
    action: 'deploy',
    actorId: '',
    actorName: stackOf(first.actorName, stacks) ?? first.actorName,
    text: counts.join(', '),
    tone: TONES_BY_SEVERITY.find((tone) => outcomes.some((each) => each.tone === tone)) ?? 'idle',
    attributes: {},
  }
}
