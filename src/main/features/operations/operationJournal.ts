// The `unfinished_operations` table has a row for each running multi-step operation. When Swarmdeck starts
// after a crash, it reports the remaining rows as interrupted operations.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { operation, withoutCommandOutput, type Operation } from '#shared/state/operation.ts'
import { withStoreErrors, writeDurably } from '#core/store/database.ts'
import { hasInstanceExited, createInstanceId } from '#core/store/processInstance.ts'

export interface UnfinishedOperation {
  readonly operation: Operation
  /** The user who started the operation. */
  readonly who: string
  /** Describes each temporary change that Swarmdeck will not revert automatically when it next starts. */
  readonly leftovers?: readonly string[]
}

/** Every function throws AppError `store.failed` if SQLite fails. */
export interface OperationJournal {
  /** Saves the operation without its log, which may contain command output. */
  note(operation: Operation, who: string, leftovers?: readonly string[]): void
  /** Deletes the operation's entry. An entry that still has recovery state (see `setRecovery`) is kept. */
  forget(id: string): void
  /**
   * Saves the state needed to resume an operation after an interruption. The entry is kept, even across
   * restarts, until this method is called with null.
   */
  setRecovery(id: string, state: object | null): void
  /**
   * Lists the entries that have recovery state (see `setRecovery`). `isForeign` is true if another running
   * Swarmdeck process owns the entry.
   */
  recoveries(): Array<{ id: string; connectionId: string; state: unknown; isForeign: boolean }>
  /** Lists the operations left unfinished by Swarmdeck processes that have exited, oldest first. */
  abandoned(): UnfinishedOperation[]
}

const row = z.object({ who: z.string(), program: z.string(), at: z.string(), document: z.string() })
const recoveryRow = row
  .pick({ program: true, at: true })
  .extend({ id: z.string(), connection_id: z.string(), recovery: z.string() })
const storedOperation = operation.extend({ leftovers: z.array(z.string()).optional() })

export function createOperationJournal(
  database: DatabaseSync,
  isAlive?: (pid: number) => boolean,
): OperationJournal {
  const processId = createInstanceId()
  return {
    note: (entry, who, leftovers) =>
      withStoreErrors('save an operation', () => {
        database
          .prepare(
            `INSERT INTO unfinished_operations (id, connection_id, who, program, at, document) VALUES (?, ?, ?, ?, ?, ?)
             ON CONFLICT (id) DO UPDATE SET program = excluded.program, document = excluded.document`,
          )
          .run(
            entry.id,
            entry.connectionId,
            who,
            processId,
            entry.startedAt,
            JSON.stringify({ ...withoutCommandOutput(entry), log: [], leftovers }),
          )
      }),
    forget: (id) =>
      withStoreErrors('delete an operation', () => {
        database.prepare('DELETE FROM unfinished_operations WHERE id = ? AND recovery IS NULL').run(id)
      }),
    setRecovery: (id, state) =>
      withStoreErrors('save an operation’s recovery state', () => {
        const update = database.prepare('UPDATE unfinished_operations SET recovery = ? WHERE id = ?')
        const { changes } = writeDurably(database, () => update.run(state && JSON.stringify(state), id))
        if (changes === 0 && state !== null) throw new Error('the operation has no journal entry')
      }),
    recoveries: () =>
      withStoreErrors('read the journal of operations', () =>
        database
          .prepare('SELECT * FROM unfinished_operations WHERE recovery IS NOT NULL ORDER BY at')
          .all()
          .map((each) => recoveryRow.parse(each))
          .map((each) => ({
            id: each.id,
            connectionId: each.connection_id,
            state: JSON.parse(each.recovery) as unknown,
            isForeign: each.program !== processId && !hasInstanceExited(each, processId, isAlive),
          })),
      ),
    abandoned: () =>
      withStoreErrors('read the interrupted operations', () =>
        database
          .prepare('SELECT who, program, at, document FROM unfinished_operations ORDER BY at')
          .all()
          .map((each) => row.parse(each))
          .filter((each) => hasInstanceExited(each, processId, isAlive))
          .flatMap(({ who, document }) => {
            // Skip entries that do not match the current schema, such as those written by an older release.
            const read = storedOperation.safeParse(JSON.parse(document))
            if (!read.success) return []
            const { leftovers, ...stored } = read.data
            return [{ operation: stored, who, ...(leftovers && { leftovers }) }]
          }),
      ),
  }
}
