// The swarm each connection led to last. An engine that is locked since its start does not say which swarm it is in, and
// the kept unlock key is found by it.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { inStore } from './database.ts'

export interface SeenSwarms {
  /** Null where this connection never led to a manager. */
  of(connectionId: string): string | null
  /** Writes only what is new. Errors: `store.failed`; it is known until the program ends all the same. */
  see(connectionId: string, swarmId: string): void
  /** It leads elsewhere from now on. Errors: `store.failed`. */
  forget(connectionId: string): void
}

const row = z.object({ connection_id: z.string(), swarm_id: z.string() })

export function seenSwarms(database: DatabaseSync): SeenSwarms {
  const seen = new Map<string, string>()
  const rows = inStore('read the swarms', () =>
    database.prepare('SELECT connection_id, swarm_id FROM seen_swarms').all(),
  )
  for (const each of rows) {
    const { connection_id: connectionId, swarm_id: swarmId } = row.parse(each)
    seen.set(connectionId, swarmId)
  }
  return {
    of: (connectionId) => seen.get(connectionId) ?? null,
    see: (connectionId, swarmId) => {
      if (seen.get(connectionId) === swarmId) return
      seen.set(connectionId, swarmId)
      inStore('save the swarm', () =>
        database
          .prepare('INSERT OR REPLACE INTO seen_swarms (connection_id, swarm_id) VALUES (?, ?)')
          .run(connectionId, swarmId),
      )
    },
    forget: (connectionId) => {
      if (!seen.delete(connectionId)) return
      inStore('forget the swarm', () =>
        database.prepare('DELETE FROM seen_swarms WHERE connection_id = ?').run(connectionId),
      )
    },
  }
}
