// Records the last known swarm ID of each connection. A locked manager does not report its swarm ID, but
// Swarmdeck needs that ID to look up the saved unlock key.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { storedDocument, withStoreErrors } from './database.ts'

export interface SwarmIdStore {
  /** Null if the connection has never reached a manager. */
  get(connectionId: string): string | null
  /**
   * The ID that `forget` last removed. The connection may now lead to a different swarm, so use this only for
   * a server that is known to belong to the former one.
   */
  getFormer(connectionId: string): string | null
  /** Unlike `get`, this is not affected by `forget`. */
  wasManager(connectionId: string): boolean
  /**
   * Saves the swarm ID if it has changed. The ID is cached in memory even if the write fails.
   * @throws AppError `store.failed`
   */
  record(connectionId: string, swarmId: string): void
  /** Call this when the connection is pointed at a different host. Throws AppError `store.failed`. */
  forget(connectionId: string): void
}

const row = z.object({ connection_id: z.string(), swarm_id: z.string() })

export function createSwarmIdStore(database: DatabaseSync): SwarmIdStore {
  const swarmIds = new Map<string, string>()
  const rows = withStoreErrors('read the swarm IDs', () =>
    database.prepare('SELECT connection_id, swarm_id FROM seen_swarms').all(),
  )
  for (const each of rows) {
    const { connection_id: connectionId, swarm_id: swarmId } = row.parse(each)
    swarmIds.set(connectionId, swarmId)
  }
  const record = (connectionId: string, swarmId: string): void => {
    if (swarmIds.get(connectionId) === swarmId) return
    swarmIds.set(connectionId, swarmId)
    withStoreErrors('save the swarm ID', () =>
      database
        .prepare('INSERT OR REPLACE INTO seen_swarms (connection_id, swarm_id) VALUES (?, ?)')
        .run(connectionId, swarmId),
    )
  }
  const former = (connectionId: string) =>
    storedDocument(database, `former swarm ${connectionId}`, z.string())
  return {
    get: (connectionId) => swarmIds.get(connectionId) || null,
    getFormer: (connectionId) => former(connectionId).read(),
    wasManager: (connectionId) => swarmIds.has(connectionId),
    record,
    forget: (connectionId) => {
      const swarmId = swarmIds.get(connectionId)
      if (!swarmId) return
      record(connectionId, '')
      former(connectionId).write(swarmId)
    },
  }
}
