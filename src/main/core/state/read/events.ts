// Reads past and live Docker events.
import { AppError } from '#shared/errors.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { SERVICE_ID_LABEL } from '#shared/util/dockerLabels.ts'
import type { Engine } from '../../docker/engine.ts'
import { requestStream } from '../../docker/readRequests.ts'
import { jsonLines } from './jsonLines.ts'
import { readManagerTime } from './readManagerClock.ts'
import { normalizeEvent } from '../records/eventRecord.ts'
import { isReservedName } from '../../docker/api/internalConfigs.ts'

export type ScopedEvent = SwarmEvent & { readonly scope: string }
const types = ['service', 'node', 'secret', 'config', 'network'] as const
/** Docker keeps only a few hundred events, so it is safe to request all of them. */
const EPOCH_START = '1'

export interface PastEvents {
  /** Swarm-scoped events, oldest first. */
  readonly events: readonly SwarmEvent[]
  /**
   * The list is complete from this time onward, according to the manager's clock. Null if Docker has no events.
   */
  readonly since: string | null
}

/** Reads Docker's event buffer: the last few hundred events, most of which are container events. */
export async function readPastEvents(engine: Engine, signal: AbortSignal): Promise<PastEvents> {
  const query = {
    since: EPOCH_START,
    // Use the manager's clock, because the local clock may differ. If `until` is too early, the latest events
    // are missed. If it is in the future, Docker keeps the stream open until then.
    until: toSeconds(await readManagerTime(engine, signal)),
  }
  const found: ScopedEvent[] = []
  const stream = await requestStream(engine, { path: '/events', query, about: 'the events' }, signal)
  for await (const raw of jsonLines(stream, signal)) found.push(normalizeEvent(raw))
  const ordered = found.sort((a, b) => a.at.localeCompare(b.at))
  return {
    events: ordered.filter((event) => event.scope === 'swarm' && !isInternalEvent(event)).map(withoutScope),
    since: ordered[0]?.at ?? null,
  }
}

/**
 * Streams the events that affect the cluster state. Starts at `since` (an ISO time, inclusive), or now by
 * default.
 * `onOpen` is called once Docker starts to respond.
 * @throws AppError `link.lost` if Docker closes the stream
 */
export async function* streamEvents(
  engine: Engine,
  signal: AbortSignal,
  { since, onOpen }: { readonly since?: string | undefined; readonly onOpen?: () => void } = {},
): AsyncGenerator<ScopedEvent, void, undefined> {
  const query = {
    filters: { type: types },
    ...(since === undefined ? {} : { since: toSeconds(Date.parse(since)) }),
  }
  const stream = await requestStream(engine, { path: '/events', query, about: 'the events' }, signal)
  onOpen?.()
  for await (const raw of jsonLines(stream, signal)) yield normalizeEvent(raw)
  if (!signal.aborted) throw new AppError('link.lost', 'Docker closed the event stream.')
}

/**
 * Yields the service ID whenever a task's container on this engine starts, exits or changes its health.
 * `onOpen` is called once Docker starts to respond.
 */
export async function* streamTaskEvents(
  engine: Engine,
  signal: AbortSignal,
  onOpen: () => void,
): AsyncGenerator<string, void, undefined> {
  const filters = { type: ['container'], event: ['start', 'die', 'health_status'], label: [SERVICE_ID_LABEL] }
  const request = { path: '/events', query: { filters }, about: 'the container events' }
  const stream = await requestStream(engine, request, signal)
  onOpen()
  for await (const raw of jsonLines(stream, signal))
    yield normalizeEvent(raw).attributes[SERVICE_ID_LABEL] ?? ''
}

export const isInternalEvent = ({ type, actorName }: SwarmEvent): boolean =>
  type === 'config' && isReservedName(actorName)

const toSeconds = (milliseconds: number): string => (milliseconds / 1000).toFixed(3)

/** Removes `scope`, which is internal and not part of the API. */
export function withoutScope(event: ScopedEvent): SwarmEvent {
  const { id, at, type, action, actorId, actorName, text, tone, attributes } = event
  return { id, at, type, action, actorId, actorName, text, tone, attributes }
}
