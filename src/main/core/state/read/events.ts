// Reading events: those the engine can still replay, and each as it happens.
import { AppError } from '../../../../shared/errors.ts'
import type { SwarmEvent } from '../../../../shared/model/cluster.ts'
import type { Engine } from '../../docker/engine.ts'
import { askStream } from '../../docker/ask.ts'
import { jsonLines } from './jsonLines.ts'
import { managerTime } from './managerTime.ts'
import { normalizeEvent } from '../records/eventRecord.ts'

export type ScopedEvent = SwarmEvent & { readonly scope: string }
const types = ['service', 'node', 'secret', 'config', 'network'] as const
/** Engines keep a few hundred events; from the beginning of time is simply all of them. */
const beginning = '1'

export interface PastEvents {
  /** Of the swarm, oldest first. */
  readonly events: readonly SwarmEvent[]
  /** From then on, by the engine's clock, nothing is missing; null where it remembers nothing. */
  readonly since: string | null
}

/** What the engine remembers: the last few hundred events, most of them of its containers. GET /events with since and until. */
export async function pastEvents(engine: Engine, signal: AbortSignal): Promise<PastEvents> {
  const query = {
    since: beginning,
    // By this machine's clock, the newest would be missing, or the engine would wait for that time.
    until: seconds(await managerTime(engine, signal)),
  }
  const found: ScopedEvent[] = []
  const stream = await askStream(engine, { path: '/events', query, about: 'the events' }, signal)
  for await (const raw of jsonLines(stream, signal)) found.push(normalizeEvent(raw))
  const ordered = found.sort((a, b) => a.at.localeCompare(b.at))
  return {
    events: ordered.filter(({ scope }) => scope === 'swarm').map(withoutScope),
    since: ordered[0]?.at ?? null,
  }
}

/**
 * Every change of this engine and its swarm that the live picture must hear of, from now on or from `since` (ISO time,
 * its own moment included). `onOpen` is called once the engine has begun to answer.
 * @throws AppError `link.lost` when the engine ends it
 */
export async function* changesOf(
  engine: Engine,
  signal: AbortSignal,
  { since, onOpen }: { readonly since?: string | undefined; readonly onOpen?: () => void } = {},
): AsyncGenerator<ScopedEvent, void, undefined> {
  const query = {
    filters: { type: types },
    ...(since === undefined ? {} : { since: seconds(Date.parse(since)) }),
  }
  const stream = await askStream(engine, { path: '/events', query, about: 'the events' }, signal)
  onOpen?.()
  for await (const raw of jsonLines(stream, signal)) yield normalizeEvent(raw)
  if (!signal.aborted) throw new AppError('link.lost', 'The engine ended its stream of events.')
}

const seconds = (milliseconds: number): string => (milliseconds / 1000).toFixed(3)

/** Without what the contract does not know. */
export function withoutScope(event: ScopedEvent): SwarmEvent {
  const { id, at, type, action, actorId, actorName, text, tone, attributes } = event
  return { id, at, type, action, actorId, actorName, text, tone, attributes }
}
