// Stores the sites' intervals. Each site has one row with totals for each day, so a site that flaps is summed up
// as quickly as any other.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { UPTIME_DAYS, type SiteUptime } from '#shared/model/apps/site.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { addInterval, siteInterval, type SiteInterval } from './siteIntervals.ts'

const RETENTION_DAYS = 400

const storedIntervals = z.array(siteInterval)
const dayOf = (time: number): number => Math.floor(time / DAY_MS)
const sum = (values: readonly number[]): number => values.reduce((total, each) => total + each, 0)
const lengthOf = (all: readonly SiteInterval[]): number => sum(all.map(({ since, until }) => until - since))

export type UptimeStore = ReturnType<typeof createUptimeStore>

export function createUptimeStore(database: DatabaseSync) {
  const select = database.prepare(
    'SELECT intervals FROM site_days WHERE day = ? AND swarm_id = ? AND site = ?',
  )
  const replace = database.prepare('INSERT OR REPLACE INTO site_days VALUES (?, ?, ?, ?, ?, ?)')
  const unsaved: Array<[swarmId: string, site: string, interval: SiteInterval]> = []
  let prunedDay = 0

  const readDay = (day: number, swarmId: string, site: string): SiteInterval[] =>
    storedIntervals.parse(JSON.parse(String(select.get(day, swarmId, site)?.['intervals'] ?? '[]')))

  function write(swarmId: string, site: string, { since, until, down }: SiteInterval): void {
    for (let day = dayOf(since); day * DAY_MS < until; day++) {
      const part = { since: Math.max(since, day * DAY_MS), until: Math.min(until, (day + 1) * DAY_MS), down }
      const all = addInterval(readDay(day, swarmId, site), part)
      const downMs = lengthOf(all.filter((each) => each.down))
      replace.run(day, swarmId, site, lengthOf(all) - downMs, downMs, JSON.stringify(all))
    }
  }

  /** Also keeps the newest recorded days, so that a clock that jumps ahead cannot erase the record. */
  const prune = (today: number) =>
    database
      .prepare(
        `DELETE FROM site_days WHERE day < min(?1 - ?2, (SELECT DISTINCT day FROM site_days ORDER BY day DESC LIMIT 1 OFFSET ?2))`,
      )
      .run(today, RETENTION_DAYS)

  return {
    /** Takes effect with the next `save`. */
    add: (...entry: (typeof unsaved)[number]): void => void unsaved.push(entry),
    /** If this fails, the added intervals become a gap. */
    save: (now = Date.now()): void =>
      withStoreErrors('record the uptime', () => {
        const entries = unsaved.splice(0)
        if (entries.length === 0) return
        database.exec('BEGIN IMMEDIATE')
        try {
          for (const entry of entries) write(...entry)
          if (prunedDay !== dayOf(now)) prune((prunedDay = dayOf(now)))
          database.exec('COMMIT')
        } finally {
          if (database.isTransaction) database.exec('ROLLBACK')
        }
      }),
    /** Oldest first. */
    readIntervals: (swarmId: string, site: string, now = Date.now()): SiteInterval[] =>
      withStoreErrors('read the outages', () =>
        Array.from({ length: RETENTION_DAYS + 1 }, (_, index) =>
          readDay(dayOf(now) - RETENTION_DAYS + index, swarmId, site),
        ).flat(),
      ),
    readUptime: (swarmId: string, now = Date.now()): SiteUptime[] =>
      withStoreErrors('read the uptime', () => {
        const first = dayOf(now) - UPTIME_DAYS + 1
        const firstDay = new Date(first * DAY_MS).toISOString().slice(0, 10)
        const rows = database
          .prepare(
            'SELECT site, day, up_ms, down_ms FROM site_days WHERE day BETWEEN ? AND ? AND swarm_id = ?',
          )
          .all(first, dayOf(now), swarmId)
        return [...Map.groupBy(rows, (row) => String(row['site']))].map(([site, days]) => {
          const toSeconds = (column: string): number[] => {
            const seconds = Array.from({ length: UPTIME_DAYS }, () => 0)
            for (const row of days)
              seconds[Number(row['day']) - first] = Math.ceil(Number(row[column]) / 1000)
            return seconds
          }
          const [upSeconds, downSeconds] = [toSeconds('up_ms'), toSeconds('down_ms')]
          const percent = Math.floor((10_000 * sum(upSeconds)) / (sum(upSeconds) + sum(downSeconds))) / 100
          return { site, percent, firstDay, upSeconds, downSeconds }
        })
      }),
  }
}
