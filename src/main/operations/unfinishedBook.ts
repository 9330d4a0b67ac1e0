// The table `unfinished_operations`: what is done in several steps from here, as long as it is under way. A program that is
// killed in the middle leaves its rows for the next one, which tells the user.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { operation, type Operation } from '../../shared/model/operation.ts'
import { inStore } from '../store/database.ts'
import { isGone, thisProgram } from '../store/program.ts'

export interface Unfinished {
  readonly operation: Operation
  /** The login that began it. */
  readonly who: string
  /** Sentences about changes that the next start does not revert. */
  readonly leftovers?: readonly string[]
}

/** Every function throws `store.failed` where SQLite does. */
export interface UnfinishedBook {
  /** Writes down how it stands, without its log: that may hold what a program printed. */
  note(operation: Operation, who: string, leftovers?: readonly string[]): void
  forget(id: string): void
  /** What programs have left that are gone, oldest first. */
  left(): Unfinished[]
}

const row = z.object({ who: z.string(), program: z.string(), at: z.string(), document: z.string() })
const storedOperation = operation.extend({ leftovers: z.array(z.string()).optional() })

/** @param lives whether a process of that number runs */
export function unfinishedBook(database: DatabaseSync, lives?: (pid: number) => boolean): UnfinishedBook {
  const own = thisProgram()
  return {
    note: (noted, who, leftovers) =>
      inStore('note an operation', () => {
        database
          .prepare('INSERT OR REPLACE INTO unfinished_operations VALUES (?, ?, ?, ?, ?, ?)')
          .run(
            noted.id,
            noted.connectionId,
            who,
            own,
            noted.startedAt,
            JSON.stringify({ ...noted, log: [], leftovers }),
          )
      }),
    forget: (id) =>
      inStore('forget an operation', () => {
        database.prepare('DELETE FROM unfinished_operations WHERE id = ?').run(id)
      }),
    left: () =>
      inStore('read the operations that were cut off', () =>
        database
          .prepare('SELECT who, program, at, document FROM unfinished_operations ORDER BY at')
          .all()
          .map((each) => row.parse(each))
          .filter((each) => isGone(each, own, lives))
          .flatMap(({ who, document }) => {
            // One that an older release wrote in another shape says nothing any more.
            const read = storedOperation.safeParse(JSON.parse(document))
            if (!read.success) return []
            const { leftovers, ...stored } = read.data
            return [{ operation: stored, who, ...(leftovers && { leftovers }) }]
          }),
      ),
  }
}
