// Records temporary changes to replica counts in the `second_tasks` table, so that they can be reverted after
// a crash. Such changes come from drains, which add a replica, and from volume migrations, which scale
// services to 0.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { withStoreErrors } from '../../core/store/database.ts'
import { hasInstanceExited, createInstanceId } from '../../core/store/processInstance.ts'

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

/** Every function throws AppError `store.failed` if SQLite fails. */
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
  return {
    save: (connectionId, { id, name, from, to }) =>
      withStoreErrors('save a temporary replica count', () => {
        database
          .prepare('INSERT OR REPLACE INTO second_tasks VALUES (?, ?, ?, ?, ?, ?, ?)')
          .run(connectionId, id, name, from, to, processId, new Date().toISOString())
      }),
    remove: (connectionId, serviceId) =>
      withStoreErrors('delete a temporary replica count', () => {
        database
          .prepare('DELETE FROM second_tasks WHERE connection_id = ? AND service_id = ?')
          .run(connectionId, serviceId)
      }),
    findOriginal: (connectionId, serviceId) =>
      withStoreErrors('read a temporary replica count', () => {
        const found = database
          .prepare('SELECT * FROM second_tasks WHERE connection_id = ? AND service_id = ?')
          .get(connectionId, serviceId)
        return row.optional().parse(found)?.usual
      }),
    list: () =>
      withStoreErrors('read the temporary replica counts', () =>
        database
          .prepare('SELECT * FROM second_tasks ORDER BY at')
          .all()
          .map((each) => row.parse(each))
          .map((each) => ({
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
