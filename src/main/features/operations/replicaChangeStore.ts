// Records temporary changes to replica counts in the `second_tasks` table, so that they can be reverted after
// a crash. Such changes come from drains, which add a replica, and from volume migrations, which scale
// services to 0.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { withStoreErrors } from '#core/store/database.ts'
import { hasInstanceExited, createInstanceId } from '#core/store/processInstance.ts'

export interface ReplicaChange {
  readonly id: string
  readonly name: string
  /** `from` is the original replica count, and `to` is the temporary count. */
  readonly from: number
  readonly to: number
}

export interface StoredReplicaChange extends ReplicaChange {
  readonly connectionId: string
  /** The Swarmdeck process that made the change. */
  readonly owner: 'self' | 'other' | 'exited'
}

/** Except for `remove`, every function throws AppError `store.failed` if SQLite fails. */
export interface ReplicaChangeStore {
  save(connectionId: string, change: ReplicaChange): void
  remove(connectionId: string, serviceId: string): void
  findOriginal(connectionId: string, serviceId: string): number | undefined
  list(): StoredReplicaChange[]
}

const row = z.object({
  connection_id: z.string(),
  service_id: z.string(),
  service: z.string(),
  usual: z.number(),
  raised: z.number(),
  program: z.string(),
  at: z.string(),
})

export function createReplicaChangeStore(
  database: DatabaseSync,
  isAlive?: (pid: number) => boolean,
): ReplicaChangeStore {
  const processId = createInstanceId()
  /** Rows that could not be deleted yet, as on a full disk. Acting on them would undo a later change. */
  const removed = new Map<string, readonly [string, string]>()
  const deleteRemoved = (): void => {
    try {
      for (const [key, ids] of removed) {
        database.prepare('DELETE FROM second_tasks WHERE connection_id = ? AND service_id = ?').run(...ids)
        removed.delete(key)
      }
    } catch {
      // The next read tries again.
    }
  }
  const readRows = () => {
    deleteRemoved()
    return database
      .prepare('SELECT * FROM second_tasks ORDER BY at')
      .all()
      .map((each) => row.parse(each))
      .filter((each) => !removed.has(`${each.connection_id} ${each.service_id}`))
  }
  return {
    save: (connectionId, { id, name, from, to }) =>
      withStoreErrors('save a temporary replica count', () => {
        database
          .prepare('INSERT OR REPLACE INTO second_tasks VALUES (?, ?, ?, ?, ?, ?, ?)')
          .run(connectionId, id, name, from, to, processId, new Date().toISOString())
        removed.delete(`${connectionId} ${id}`)
      }),
    remove: (connectionId, serviceId) => {
      removed.set(`${connectionId} ${serviceId}`, [connectionId, serviceId])
      deleteRemoved()
    },
    findOriginal: (connectionId, serviceId) =>
      withStoreErrors('read a temporary replica count', readRows).find(
        (each) => each.connection_id === connectionId && each.service_id === serviceId,
      )?.usual,
    list: () =>
      withStoreErrors('read the temporary replica counts', () =>
        readRows().map((each) => ({
          connectionId: each.connection_id,
          id: each.service_id,
          name: each.service,
          from: each.usual,
          to: each.raised,
          owner:
            each.program === processId
              ? 'self'
              : hasInstanceExited(each, processId, isAlive)
                ? 'exited'
                : 'other',
        })),
      ),
  }
}
