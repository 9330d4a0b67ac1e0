// Finds the action that caused each event. An event without an action is a change from outside.
import type { AuditEntry, SwarmWrite } from '#shared/model/audit.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { MINUTE_MS } from '#shared/util/unitSizes.ts'

/** How far an event's time may differ from the time of its request. It allows for imprecise clocks. */
const TOLERANCE_MS = 5_000

/** A later result is that of another update, whose own event may not have been recorded. */
const MAX_UPDATE_MS = 60 * MINUTE_MS

const timeOf = ({ at }: { readonly at: string }): number => Date.parse(at)
const updateState = ({ attributes }: SwarmEvent): string => attributes['updatestate.new'] ?? ''

/** Whether the event only reports how an earlier change went. */
export const isUpdateResult = (event: SwarmEvent): boolean => /completed|paused/.test(updateState(event))

/** Returns the actions by event ID. */
export function findOwners(
  events: readonly SwarmEvent[],
  entries: readonly AuditEntry[],
): ReadonlyMap<string, AuditEntry> {
  const owners = new Map<string, AuditEntry>()
  const changes = events.filter((event) => !isUpdateResult(event))
  const byId = Map.groupBy(changes, ({ actorId }) => actorId)
  const byName = Map.groupBy(changes, ({ actorName }) => actorName)
  // One request causes one event, so a second change at almost the same time stays without an owner.
  for (const entry of entries)
    for (const { at, type, action, object } of entry.writes ?? guessWrites(entry, changes)) {
      const distance = (event: SwarmEvent): number => Math.abs(timeOf(event) - at)
      const [nearest] = (byId.get(object) ?? byName.get(object) ?? [])
        .filter((event) => event.type === type && event.action === action)
        .filter((event) => distance(event) < TOLERANCE_MS && !owners.has(event.id))
        .sort((a, b) => distance(a) - distance(b))
      if (nearest !== undefined) owners.set(nearest.id, entry)
    }
  const ownEvents = Map.groupBy(changes, ({ id }) => owners.get(id))
  // An update's result belongs to the service's latest change.
  const latestOwners = new Map<string, AuditEntry | undefined>()
  for (const event of events.toSorted((a, b) => timeOf(a) - timeOf(b))) {
    const latest = latestOwners.get(event.actorId)
    const owner =
      event.action === 'revision'
        ? entries.find((entry) => hasMadeRevision(entry, event, ownEvents.get(entry) ?? []))
        : (owners.get(event.id) ?? (latest !== undefined && isResultOf(latest, event) ? latest : undefined))
    if (owner !== undefined) owners.set(event.id, owner)
    if (event.type === 'service') latestOwners.set(event.actorId, isUpdateResult(event) ? undefined : owner)
  }
  return owners
}

const lastWriteOf = (entry: AuditEntry): number => Math.max(timeOf(entry), entry.writes?.at(-1)?.at ?? 0)

/** A rollback after an action has succeeded is not Docker's automatic one. */
const isResultOf = (entry: AuditEntry, event: SwarmEvent): boolean =>
  timeOf(event) - lastWriteOf(entry) < MAX_UPDATE_MS &&
  (isUpdateResult(event) || (updateState(event) === 'rollback_started' && entry.outcome !== 'converged'))

/** Earlier releases recorded no writes. Their actions get the first change of each object in their target. */
function guessWrites(entry: AuditEntry, changes: readonly SwarmEvent[]): SwarmWrite[] {
  const { what, target, outcome } = entry
  if (outcome === 'refused' || !/^(?:service|stack)\./.test(what)) return []
  const isStack = what.startsWith('stack.')
  const nearby = changes
    .filter(({ actorName }) => (isStack ? actorName.startsWith(`${target}_`) : actorName === target))
    .map((event) => ({ at: timeOf(event), type: event.type, action: event.action, object: event.actorId }))
    .filter(({ at }) => at > timeOf(entry) - TOLERANCE_MS)
    .filter(({ at }) => at < timeOf(entry) + (isStack ? MINUTE_MS : TOLERANCE_MS))
    .sort((a, b) => b.at - a.at)
  return [...new Map(nearby.map((write) => [write.object, write])).values()]
}

function hasMadeRevision(entry: AuditEntry, revision: SwarmEvent, ownEvents: readonly SwarmEvent[]): boolean {
  const { who, host, target, outcome } = entry
  const { actorName: stack, attributes } = revision
  // The audit log has only the actions of this installation and its always-on host.
  if (attributes['imported'] !== String(host !== undefined)) return false
  // An author may be followed by the computer's name.
  if (!`${attributes['author']}@`.startsWith(`${who}@`)) return false
  const at = timeOf(revision)
  if (outcome === 'refused' || at < timeOf(entry) - TOLERANCE_MS || at > lastWriteOf(entry) + TOLERANCE_MS)
    return false
  return target === stack || ownEvents.some(({ actorName }) => actorName.startsWith(`${stack}_`))
}
