// The table `image_uses`: which images the tasks of a service used, and when the last one was seen. Swarm itself forgets all
// but a service's latest tasks.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { inStore } from './database.ts'

export interface ImageUse {
  /** By name: it stays the same where a service is created anew. */
  readonly service: string
  /** As its tasks ask for it. */
  readonly image: string
  /** ISO time. */
  readonly seenAt: string
}

/** Both throw `store.failed` where SQLite does. */
export interface ImageUses {
  /** Keeps the latest of each. */
  see(swarmId: string, uses: readonly ImageUse[]): void
  of(swarmId: string): ImageUse[]
}

const row = z
  .object({ service: z.string(), image: z.string(), seen_at: z.string() })
  .transform(({ service, image, seen_at: seenAt }) => ({ service, image, seenAt }))

/** After a year nobody goes back to it. */
const keptMs = 365 * 24 * 3_600_000

export function imageUses(database: DatabaseSync): ImageUses {
  const keep = `INSERT INTO image_uses (swarm_id, service, image, seen_at) VALUES (?, ?, ?, ?)
    ON CONFLICT DO UPDATE SET seen_at = max(seen_at, excluded.seen_at)`
  return {
    see: (swarmId, uses) => {
      if (uses.length === 0) return
      inStore('note which images are used', () => {
        const statement = database.prepare(keep)
        database.exec('BEGIN IMMEDIATE')
        try {
          for (const { service, image, seenAt } of uses)
            statement.run(swarmId, service, image, new Date(seenAt).toISOString())
          database
            .prepare('DELETE FROM image_uses WHERE seen_at < ?')
            .run(new Date(Date.now() - keptMs).toISOString())
          database.exec('COMMIT')
        } catch (error) {
          database.exec('ROLLBACK')
          throw error
        }
      })
    },
    of: (swarmId) =>
      inStore('read which images were used', () =>
        database
          .prepare('SELECT service, image, seen_at FROM image_uses WHERE swarm_id = ?')
          .all(swarmId)
          .map((each) => row.parse(each)),
      ),
  }
}

/** Each service and image once, with the latest time. */
export function latestUses(uses: readonly ImageUse[]): ImageUse[] {
  const latest = new Map<string, ImageUse>()
  for (const use of uses) {
    const key = `${use.service} ${use.image}`
    const known = latest.get(key)
    if (known === undefined || Date.parse(known.seenAt) < Date.parse(use.seenAt)) latest.set(key, use)
  }
  return [...latest.values()]
}
