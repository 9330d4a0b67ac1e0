// Parses an event from GET /events into a SwarmEvent.
import { z } from 'zod'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { describeEvent } from '../describeEvent.ts'
import { labelMap, oneOf, parseRecord, text, numberOrZero } from '../../docker/fieldSchemas.ts'

const eventRecord = z.object({
  Type: text,
  Action: text,
  scope: text,
  time: numberOrZero,
  timeNano: numberOrZero,
  Actor: z.object({ ID: text, Attributes: labelMap }).nullish(),
})

const eventType = oneOf(['service', 'node', 'secret', 'config', 'network', 'other'], 'other')

const idOf = (
  ...fields: readonly [timeNano: number, type: string, action: string, actorId: string]
): string => fields.join('-')

/**
 * Builds an event ID from an object's timestamp, in the same format as the IDs of events that Docker sends.
 * @param time an ISO timestamp with nanosecond precision
 */
export function eventId(time: string, type: string, action: string, actorId: string): string {
  const [, fraction = ''] = /\.(\d+)/.exec(time) ?? []
  const seconds = Math.floor(Date.parse(time) / 1000)
  return idOf(Number(`${seconds}${fraction.slice(0, 9).padEnd(9, '0')}`), type, action, actorId)
}

/** `scope` distinguishes swarm events from events that are local to this engine. */
export function normalizeEvent(raw: unknown): SwarmEvent & { readonly scope: string } {
  const record = parseRecord(eventRecord, raw, 'an event')
  const actorId = record.Actor?.ID ?? ''
  const attributes = record.Actor?.Attributes ?? {}
  const type = eventType.parse(record.Type)
  // Convert to milliseconds, because a JavaScript number cannot hold a nanosecond timestamp exactly.
  const milliseconds = record.timeNano > 0 ? Math.floor(record.timeNano / 1e6) : record.time * 1000
  return {
    id: idOf(record.timeNano, record.Type, record.Action, actorId),
    at: new Date(milliseconds).toISOString(),
    type,
    action: record.Action,
    actorId,
    actorName: attributes['name'] ?? actorId.slice(0, 12),
    ...describeEvent(type, record.Action, attributes),
    attributes,
    scope: record.scope,
  }
}
