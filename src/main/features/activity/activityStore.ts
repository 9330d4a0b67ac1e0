// Stores each swarm's history, because Docker keeps only a few hundred events and a few tasks per replica.
// Entries have stable keys, so they are stored once even if several processes report them.
import type { DatabaseSync, SQLInputValue } from 'node:sqlite'
import { z } from 'zod'
import type { MetricsHistory } from '#shared/model/metrics.ts'
import { swarmEvent, type SwarmEvent } from '#shared/state/cluster.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { MAX_EXITS, noExits, type Exit, type Exits } from '#core/state/health/restarts.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { toExitEvent } from './exitEvent.ts'
import { isHelperEvent } from './temporaryEvents.ts'

/** `name` limits the result to one service, node or other object. `since` is a Unix time in milliseconds. */
export interface ActivityFilter {
  readonly name?: string | undefined
  readonly since?: number | undefined
  readonly matches?: ((event: SwarmEvent) => boolean) | undefined
  /** The maximum number of events. If more match, the newest are returned. */
  readonly limit: number
}

export interface NewExits {
  readonly service: { readonly id: string; readonly name: string }
  /** Oldest first. */
  readonly exits: readonly Exit[]
  /** How many milliseconds the swarm's clock is ahead of this computer's clock. */
  readonly clockSkewMs: number
  readonly nodeName: (id: string) => string | undefined
}

/** Every function throws AppError `store.failed` if SQLite fails. */
export interface ActivityStore {
  /**
   * Stores the events and returns their stored versions. Does not overwrite an event that another process has
   * already stored.
   */
  add(swarmId: string, events: readonly SwarmEvent[]): SwarmEvent[]
  /** Stores the events, and overwrites those with the same IDs. */
  replace(swarmId: string, events: readonly SwarmEvent[]): void
  /** Merges consecutive task exits of a service into one event, and returns the new or updated events. */
  addExits(swarmId: string, exits: readonly NewExits[]): SwarmEvent[]
  /** Returns the events, oldest first. Each period in which nothing was recorded appears as a "gap" event. */
  list(swarmId: string, filter: ActivityFilter): SwarmEvent[]
  /** The most recent task exits of each service, by service id. */
  exitsOf(swarmId: string): Map<string, Exits>
  /** A service's unexpected task exits. Times use this computer's clock. */
  exitsSince(swarmId: string, serviceId: string, since: number): MetricsHistory['exits']
  markWatched(swarmId: string, since: number, until: number): void
  /** The time until which Swarmdeck has recorded the swarm's activity. Null if nothing has been recorded. */
  watchedUntil(swarmId: string): number | null
}

const EVENT_RETENTION_MS = 400 * DAY_MS
/** The event limit per swarm, which is enough for 50 updates a day for a year. */
const MAX_EVENTS = 20_000
/** Task exits are retained for the longest time range that charts show. */
const EXIT_RETENTION_MS = 31 * DAY_MS
/** The maximum number of stored task exits per swarm, regardless of their age. */
const MAX_EXIT_ROWS = 100_000
/** A swarm's history is pruned after this many writes. */
const WRITES_PER_PRUNE = 20_000
const EXITS_PER_DOWNSAMPLE = 500
/** Exits that are further apart than this are recorded as separate events. */
const MAX_SERIES_GAP_MS = 10 * 60_000
/** The history shows a gap only if recording was interrupted for at least this long. */
const MIN_GAP_MS = 60_000

const count = z.object({ restarts: z.number(), atLeast: z.boolean() })
const exit: z.ZodType<Exit> = z.object({
  taskId: z.string(),
  name: z.string(),
  place: z.string(),
  nodeId: z.string().nullable(),
  createdAt: z.number(),
  startedAt: z.number().nullable(),
  at: z.number(),
  why: z.string(),
  ran: z.boolean(),
  count,
  series: count.extend({ since: z.number() }).nullable(),
})
const eventRow = z
  .object({ document: z.string() })
  .transform((row) => swarmEvent.parse(JSON.parse(row.document)))
const exitRow = z
  .object({ service_id: z.string(), at: z.number(), number: z.number(), document: z.string() })
  .transform((row) => ({ ...row, exit: exit.parse(JSON.parse(row.document)) }))
const spanRow = z.object({ since: z.number(), until: z.number() })

export function createActivityStore(database: DatabaseSync): ActivityStore {
  /** Writes since the last cleanup, by swarm id or service id. */
  const writeCounts = new Map<string, number>()
  const isDue = (id: string, size: number, threshold: number): boolean => {
    // The first write after startup triggers a cleanup, because the previous process may have exited before
    // its cleanup was due.
    const count = (writeCounts.get(id) ?? threshold) + size
    writeCounts.set(id, count >= threshold ? 0 : count)
    return count >= threshold
  }

  const write = <T>(swarmId: string, size: number, work: () => T): T =>
    withStoreErrors('record the activity', () => {
      database.exec('BEGIN IMMEDIATE')
      try {
        const result = work()
        if (isDue(swarmId, size, WRITES_PER_PRUNE)) prune(swarmId)
        database.exec('COMMIT')
        return result
      } catch (error) {
        database.exec('ROLLBACK')
        throw error
      }
    })

  const prune = (swarmId: string): void => {
    const now = Date.now()
    for (const [table, time, retentionMs, maxRows] of [
      ['activity', 'at', EVENT_RETENTION_MS, MAX_EVENTS],
      ['task_exits', 'at', EXIT_RETENTION_MS, MAX_EXIT_ROWS],
      ['watched_times', 'until', EVENT_RETENTION_MS, MAX_EVENTS],
    ] as const) {
      database
        .prepare(`DELETE FROM ${table} WHERE swarm_id = ? AND ${time} < ?`)
        .run(swarmId, now - retentionMs)
      database
        .prepare(
          `DELETE FROM ${table} WHERE swarm_id = :swarmId AND ${time} <
             (SELECT ${time} FROM ${table} WHERE swarm_id = :swarmId ORDER BY ${time} DESC LIMIT 1 OFFSET :maxRows)`,
        )
        .run({ swarmId, maxRows })
    }
  }

  /**
   * Keeps only one record per hour for older task exits. Exits are numbered consecutively, so the gaps in the
   * numbers still show how many occurred.
   */
  const downsampleExits = (swarmId: string, serviceId: string): void => {
    database
      .prepare(
        `DELETE FROM task_exits WHERE swarm_id = :swarmId AND task_id IN (
           SELECT task_id FROM (
             SELECT task_id, row_number() OVER (ORDER BY number DESC) AS place,
               row_number() OVER (PARTITION BY at / 3600000 ORDER BY number) AS place_in_hour
             FROM task_exits WHERE swarm_id = :swarmId AND service_id = :serviceId)
           WHERE place > :limit AND place_in_hour > 1)`,
      )
      .run({ swarmId, serviceId, limit: MAX_EXITS })
  }

  const insertEvent = (swarmId: string, event: SwarmEvent, onConflict: 'IGNORE' | 'REPLACE'): boolean => {
    const { id, at, type, actorId, actorName } = event
    const { changes } = database
      .prepare(`INSERT OR ${onConflict} INTO activity VALUES (?, ?, ?, ?, ?, ?, ?)`)
      .run(swarmId, id, Date.parse(at), type, actorId, actorName, JSON.stringify(event))
    return changes > 0
  }

  const readStoredEvent = (swarmId: string, { id }: SwarmEvent): SwarmEvent =>
    eventRow.parse(
      database.prepare('SELECT document FROM activity WHERE swarm_id = ? AND id = ?').get(swarmId, id),
    )

  const addExit = (
    swarmId: string,
    { service, clockSkewMs, nodeName }: NewExits,
    taskExit: Exit,
  ): SwarmEvent | null => {
    const at = taskExit.at - clockSkewMs
    const { changes } = database
      .prepare(
        `INSERT OR IGNORE INTO task_exits VALUES (:swarmId, :taskId, :serviceId, :at, 1 + coalesce(
           (SELECT max(number) FROM task_exits WHERE swarm_id = :swarmId AND service_id = :serviceId), 0), :document)`,
      )
      .run({
        swarmId,
        taskId: taskExit.taskId,
        serviceId: service.id,
        at,
        document: JSON.stringify(taskExit),
      })
    const lastRow = database
      .prepare(
        `SELECT document FROM activity WHERE swarm_id = ? AND actor_name = ? AND type = 'task'
         ORDER BY at DESC LIMIT 1`,
      )
      .get(swarmId, service.name)
    const last = lastRow === undefined ? null : eventRow.parse(lastRow)
    if (changes === 0) return last
    const continuesSeries =
      last !== null && last.actorId === service.id && at - Date.parse(last.at) <= MAX_SERIES_GAP_MS
    const event = toExitEvent(taskExit, {
      service,
      at,
      node: nodeName(taskExit.nodeId ?? ''),
      series: continuesSeries ? last : null,
    })
    insertEvent(swarmId, event, 'REPLACE')
    return event
  }

  const findGaps = (swarmId: string, since: number): SwarmEvent[] => {
    const spans = database
      .prepare('SELECT since, until FROM watched_times WHERE swarm_id = ? ORDER BY since')
      .all(swarmId)
      .map((row) => spanRow.parse(row))
    const gaps: SwarmEvent[] = []
    let until: number | null = null
    for (const span of spans) {
      const isGap = until === null || span.since - until > MIN_GAP_MS
      if (isGap && span.since >= since && (until !== null || since === 0))
        gaps.push(createGapEvent(until, span.since))
      until = Math.max(until ?? 0, span.until)
    }
    return gaps
  }

  return {
    add: (swarmId, events) =>
      events.length === 0
        ? []
        : write(swarmId, events.length, () =>
            events.map((event) =>
              insertEvent(swarmId, event, 'IGNORE') ? event : readStoredEvent(swarmId, event),
            ),
          ),
    replace: (swarmId, events) =>
      write(swarmId, events.length, () => events.forEach((event) => insertEvent(swarmId, event, 'REPLACE'))),
    addExits: (swarmId, batches) => {
      const size = batches.reduce((sum, { exits }) => sum + exits.length, 0)
      if (size === 0) return []
      return write(swarmId, size, () => {
        const updated = new Map<string, SwarmEvent>()
        for (const batch of batches)
          for (const taskExit of batch.exits) {
            const event = addExit(swarmId, batch, taskExit)
            if (event !== null) updated.set(event.id, event)
            if (isDue(batch.service.id, 1, EXITS_PER_DOWNSAMPLE)) downsampleExits(swarmId, batch.service.id)
          }
        return [...updated.values()]
      })
    },
    list: (swarmId, { name, since = 0, limit, matches = () => true }) =>
      withStoreErrors('read the activity', () => {
        const values: SQLInputValue[] = [swarmId, since]
        if (name !== undefined) values.push(name)
        const rows = database
          .prepare(
            `SELECT document FROM activity WHERE swarm_id = ? AND at >= ? ${name === undefined ? '' : 'AND actor_name = ?'}
             ORDER BY at DESC`,
          )
          .iterate(...values)
        const events: SwarmEvent[] = []
        for (const row of rows) {
          if (events.length >= limit) break
          const event = eventRow.parse(row)
          // Earlier releases stored the events of temporary services.
          if (!isHelperEvent(event) && matches(event)) events.unshift(event)
        }
        const oldest = events[0]
        const from = events.length < limit || oldest === undefined ? since : Date.parse(oldest.at)
        return [...events, ...findGaps(swarmId, from).filter(matches)].sort(
          (a, b) => Date.parse(a.at) - Date.parse(b.at),
        )
      }),
    exitsOf: (swarmId) =>
      withStoreErrors('read the activity', () => {
        const rows = database
          .prepare(
            `SELECT service_id, at, number, document FROM (
               SELECT *, row_number() OVER (PARTITION BY service_id ORDER BY at DESC) AS place
               FROM task_exits WHERE swarm_id = ?)
             WHERE place <= ? ORDER BY at`,
          )
          .all(swarmId, MAX_EXITS)
          .map((row) => exitRow.parse(row))
        return new Map(
          [...Map.groupBy(rows, (row) => row.service_id)].map(([id, serviceRows]) => [
            id,
            { ...noExits, list: serviceRows.map((row) => row.exit) },
          ]),
        )
      }),
    exitsSince: (swarmId, serviceId, since) =>
      withStoreErrors('read the activity', () => {
        const rows = database
          .prepare(
            `SELECT service_id, at, number, document FROM task_exits
             WHERE swarm_id = ? AND service_id = ? AND at >= ? ORDER BY at`,
          )
          .all(swarmId, serviceId, since)
          .map((row) => exitRow.parse(row))
        const before = z
          .object({ number: z.number().nullable() })
          .parse(
            database
              .prepare(
                'SELECT max(number) AS number FROM task_exits WHERE swarm_id = ? AND service_id = ? AND at < ?',
              )
              .get(swarmId, serviceId, since),
          ).number
        return {
          before: before ?? (rows[0]?.number ?? 1) - 1,
          list: rows.map(({ at, number, exit: { taskId, name, why } }) => ({
            at,
            taskId,
            name,
            why,
            number,
          })),
        }
      }),
    markWatched: (swarmId, since, until) =>
      withStoreErrors('record the activity', () => {
        const { changes } = database
          .prepare(
            `UPDATE watched_times SET until = max(until, :until) WHERE swarm_id = :swarmId AND since =
               (SELECT max(since) FROM watched_times WHERE swarm_id = :swarmId AND since <= :since AND until >= :since)`,
          )
          .run({ swarmId, since, until })
        if (changes === 0)
          database.prepare('INSERT OR REPLACE INTO watched_times VALUES (?, ?, ?)').run(swarmId, since, until)
      }),
    watchedUntil: (swarmId) =>
      withStoreErrors('read the activity', () => {
        const row = database
          .prepare('SELECT max(until) AS until FROM watched_times WHERE swarm_id = ?')
          .get(swarmId)
        return z.object({ until: z.number().nullable() }).parse(row).until
      }),
  }
}

/**
 * Creates the event that marks a period in which no events were recorded. If `since` is null, the event marks
 * the start of the history instead.
 */
function createGapEvent(since: number | null, until: number): SwarmEvent {
  return {
    id: `gap-${until}`,
    at: new Date(until).toISOString(),
    type: 'record',
    action: since === null ? 'begin' : 'gap',
    actorId: '',
    actorName: 'Swarmdeck',
    text: since === null ? 'started recording this swarm' : 'was not connected, so nothing was recorded',
    tone: 'idle',
    attributes: since === null ? {} : { since: new Date(since).toISOString() },
  }
}
