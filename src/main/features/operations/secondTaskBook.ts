// The table `second_tasks`: replicas that an action has changed for its own time. A drain adds a second task, the migration of
// a volume stops what writes to it. A program that is killed in the middle leaves them there for the next one.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { inStore } from '../../core/store/database.ts'
import { isGone, thisProgram } from '../../core/store/program.ts'

export interface AddedTask {
  readonly id: string
  readonly name: string
  /** Replicas as they were, and as they are for that time. */
  readonly from: number
  readonly to: number
}

export interface LeftTask extends AddedTask {
  readonly connectionId: string
}

/** Every function throws `store.failed` where SQLite does. */
export interface SecondTaskBook {
  note(connectionId: string, task: AddedTask): void
  forget(connectionId: string, serviceId: string): void
  /** What programs have left that are gone. */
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

/** @param lives whether a process of that number runs */
export function secondTaskBook(database: DatabaseSync, lives?: (pid: number) => boolean): SecondTaskBook {
  const own = thisProgram()
  return {
    note: (connectionId, { id, name, from, to }) =>
      inStore('note a second task', () => {
        database
          .prepare('INSERT OR REPLACE INTO second_tasks VALUES (?, ?, ?, ?, ?, ?, ?)')
          .run(connectionId, id, name, from, to, own, new Date().toISOString())
      }),
    forget: (connectionId, serviceId) =>
      inStore('forget a second task', () => {
        database
          .prepare('DELETE FROM second_tasks WHERE connection_id = ? AND service_id = ?')
          .run(connectionId, serviceId)
      }),
    left: () =>
      inStore('read the second tasks', () =>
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
