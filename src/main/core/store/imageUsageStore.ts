// Records which images each service has used, and when. Swarm cannot provide this history, because it keeps
// only recent tasks.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { withStoreErrors } from './database.ts'

export interface ImageUse {
  /** The service name. The ID is not used, because it changes when the service is recreated. */
  readonly service: string
  /** The image reference from the task spec. */
  readonly image: string
  /** ISO time. */
  readonly seenAt: string
}

/** Both methods throw AppError `store.failed` on SQLite errors. */
export interface ImageUses {
  /** Keeps the latest time for each service and image. */
  record(swarmId: string, uses: readonly ImageUse[]): void
  list(swarmId: string): ImageUse[]
}

const row = z
  .object({ service: z.string(), image: z.string(), seen_at: z.string() })
  .transform(({ service, image, seen_at: seenAt }) => ({ service, image, seenAt }))

const RETENTION_MS = 365 * 24 * 3_600_000

export function imageUses(database: DatabaseSync): ImageUses {
  const upsertSql = `INSERT INTO image_uses (swarm_id, service, image, seen_at) VALUES (?, ?, ?, ?)
    ON CONFLICT DO UPDATE SET seen_at = max(seen_at, excluded.seen_at)`
  return {
    record: (swarmId, uses) => {
      if (uses.length === 0) return
      withStoreErrors('save image usage', () => {
        const statement = database.prepare(upsertSql)
        database.exec('BEGIN IMMEDIATE')
        try {
          for (const { service, image, seenAt } of uses)
            statement.run(swarmId, service, image, new Date(seenAt).toISOString())
          database
            .prepare('DELETE FROM image_uses WHERE seen_at < ?')
            .run(new Date(Date.now() - RETENTION_MS).toISOString())
          database.exec('COMMIT')
        } catch (error) {
          database.exec('ROLLBACK')
          throw error
        }
      })
    },
    list: (swarmId) =>
      withStoreErrors('read image usage', () =>
        database
          .prepare('SELECT service, image, seen_at FROM image_uses WHERE swarm_id = ?')
          .all(swarmId)
          .map((each) => row.parse(each)),
      ),
  }
}

/** Deduplicates by service and image, keeping the latest time. */
export function latestUses(uses: readonly ImageUse[]): ImageUse[] {
  const latest = new Map<string, ImageUse>()
  for (const use of uses) {
    const key = `${use.service} ${use.image}`
    const known = latest.get(key)
    if (known === undefined || Date.parse(known.seenAt) < Date.parse(use.seenAt)) latest.set(key, use)
  }
  return [...latest.values()]
}
