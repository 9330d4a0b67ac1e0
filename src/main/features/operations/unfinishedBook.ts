// The table `unfinished_operations`: what is done in several steps from here, as long as it is under way. A program that is
// killed in the middle leaves its rows for the next one, which tells the user.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { operation, withoutCommandOutput, type Operation } from '../../../shared/model/operation.ts'
import { inStore, writeDurably } from '../../core/store/database.ts'
import { isGone, thisProgram } from '../../core/store/program.ts'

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
  /** Keeps an entry that still has recovery state. */
  forget(id: string): void
  /**
   * Stores what is needed to finish an operation that must not stay half-done. The entry then outlives the operation and the
   * process, until this is called with null.
   */
  setRecovery(id: string, state: object | null): void
  /** `isForeign`: another running process owns the entry. */
  recoveries(): Array<{ id: string; connectionId: string; state: unknown; isForeign: boolean }>
  /** What programs have left that are gone, oldest first. */
  left(): Unfinished[]
}

const row = z.object({ who: z.string(), program: z.string(), at: z.string(), document: z.string() })
const recoveryRow = row
  .pick({ program: true, at: true })
  .extend({ id: z.string(), connection_id: z.string(), recovery: z.string() })
const storedOperation = operation.extend({ leftovers: z.array(z.string()).optional() })

/** @param lives whether a process of that number runs */
export function unfinishedBook(database: DatabaseSync, lives?: (pid: number) => boolean): UnfinishedBook {
  const own = thisProgram()
  return {
    note: (noted, who, leftovers) =>
      inStore('note an operation', () => {
        database
          .prepare(
            `INSERT INTO unfinished_operations (id, connection_id, who, program, at, document) VALUES (?, ?, ?, ?, ?, ?)
             ON CONFLICT (id) DO UPDATE SET program = excluded.program, document = excluded.document`,
          )
          .run(
            noted.id,
            noted.connectionId,
            who,
            own,
            noted.startedAt,
            JSON.stringify({ ...withoutCommandOutput(noted), log: [], leftovers }),
          )
      }),
    forget: (id) =>
      inStore('forget an operation', () => {
        database.prepare('DELETE FROM unfinished_operations WHERE id = ? AND recovery IS NULL').run(id)
      }),
    setRecovery: (id, state) =>
      inStore('journal an operation', () => {
        const update = database.prepare('UPDATE unfinished_operations SET recovery = ? WHERE id = ?')
        const { changes } = writeDurably(database, () => update.run(state && JSON.stringify(state), id))
        if (changes === 0 && state !== null) throw new Error('the operation has no journal entry')
      }),
    recoveries: () =>
      inStore('read the journal of operations', () =>
        database
          .prepare('SELECT * FROM unfinished_operations WHERE recovery IS NOT NULL ORDER BY at')
          .all()
          .map((each) => recoveryRow.parse(each))
          .map((each) => ({
            id: each.id,
            connectionId: each.connection_id,
            state: JSON.parse(each.recovery) as unknown,
            isForeign: each.program !== own && !isGone(each, own, lives),
          })),
      ),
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
