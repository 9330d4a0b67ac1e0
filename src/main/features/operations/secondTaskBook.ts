// The `second_tasks` table journals temporary replica counts, so that they can be restored after a crash.
// For example, a drain adds a second replica, and a volume migration stops the services that write to it.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { inStore } from '../../core/store/database.ts'
import { isGone, thisProgram } from '../../core/store/program.ts'

export interface AddedTask {
  readonly id: string
  readonly name: string
  /** The original and the temporary replica count. */
  readonly from: number
  readonly to: number
}

export interface LeftTask extends AddedTask {
  readonly connectionId: string
}

/** Every function throws `store.failed` if SQLite fails. */
export interface SecondTaskBook {
  note(connectionId: string, task: AddedTask): void
  forget(connectionId: string, serviceId: string): void
  /** Entries whose process has exited. */
  left(): LeftTask[]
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

export function secondTaskBook(database: DatabaseSync, lives?: (pid: number) => boolean): SecondTaskBook {
  const own = thisProgram()
  return {
    note: (connectionId, { id, name, from, to }) =>
      inStore('save a temporary replica count', () => {
        database
          .prepare('INSERT OR REPLACE INTO second_tasks VALUES (?, ?, ?, ?, ?, ?, ?)')
          .run(connectionId, id, name, from, to, own, new Date().toISOString())
      }),
    forget: (connectionId, serviceId) =>
      inStore('delete a temporary replica count', () => {
        database
          .prepare('DELETE FROM second_tasks WHERE connection_id = ? AND service_id = ?')
          .run(connectionId, serviceId)
      }),
    left: () =>
      inStore('read the temporary replica counts', () =>
        database
          .prepare('SELECT * FROM second_tasks ORDER BY at')
          .all()
          .map((each) => row.parse(each))
          .filter((each) => isGone(each, own, lives))
          .map((each) => ({
            connectionId: each.connection_id,
            id: each.service_id,
            name: each.service,
            from: each.usual,
            to: each.raised,
          })),
      ),
  }
}
