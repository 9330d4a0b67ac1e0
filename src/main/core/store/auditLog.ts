// The audit log records each action with its user, command line and outcome.
import type { DatabaseSync, SQLInputValue } from 'node:sqlite'
import { z } from 'zod'
import { auditEntry, type AuditEntry } from '../../../shared/model/audit.ts'
import type { Log } from '../deps.ts'
import { withStoreErrors } from './database.ts'
import { createInstanceId, hasInstanceExited } from './processInstance.ts'

const failureNote = z.object({
  /** The operation's title. */
  title: z.string().optional(),
  /** See `AcceptedAction.version`. */
  version: z.string().optional(),
  services: z.array(z.string()).optional(),
  /** The target had a service after the failure. */
  hasExisted: z.boolean().optional(),
  end: z.enum(['recovered', 'removed']).optional(),
})
export type FailureEntry = AuditEntry & { readonly failure: z.infer<typeof failureNote> }

export interface AuditLog {
  /**
   * Returns the new entry's ID. If the write fails, logs the error and returns 0, because an audit log failure
   * must not block the action.
   */
  add(entry: Omit<AuditEntry, 'id' | 'at'>): number
  /** Records the outcome. Never throws. */
  settle(id: number, outcome: AuditEntry['outcome'], detail: string): void
  /** Newest first. `before` is the ID of the last entry on the previous page. */
  list(filter: {
    connectionId?: string | undefined
    limit: number
    before?: number | undefined
  }): AuditEntry[]
  /**
   * Returns the actions that failed or were rolled back after `since`, except those of `ignoredUser`, and all
   * later actions on their targets. Also returns failed deploys of a branch, whose rule keeps failing. Oldest first.
   */
  listFromFailures(connectionId: string, since: string, ignoredUser: string): FailureEntry[]
  /** Adds facts to a failed action, whose entry stays unchanged. Never throws. */
  noteFailure(id: number, note: FailureEntry['failure']): void
  /** Marks the `running` entries of processes that have exited as `detached`. Called at startup. */
  detachInterrupted(): void
}

const row = z
  .object({
    id: z.number(),
    at: z.string(),
    connection_id: z.string().nullable(),
    connection_name: z.string(),
    who: z.string(),
    via: z.string(),
    what: z.string(),
    target: z.string(),
    text: z.string(),
    command: z.string().nullable(),
    outcome: z.string(),
    detail: z.string(),
  })
  .transform(({ connection_id, connection_name, ...rest }) => ({
    ...rest,
    connectionId: connection_id,
    connectionName: connection_name,
  }))
  .pipe(auditEntry)

const runningRow = z.object({ id: z.number(), at: z.string(), program: z.string().nullable() })

/** Reads throw AppError `store.failed` on SQLite errors. */
export function auditLog(database: DatabaseSync, log: Log): AuditLog {
  const instanceId = createInstanceId()
  const write = (subject: string, work: () => number): number => {
    try {
      return work()
    } catch (error) {
      log('error', 'The audit log could not be written', { what: subject, error: String(error) })
      return 0
    }
  }
  return {
    add: (entry) =>
      write(entry.what, () => {
        const { lastInsertRowid } = database
          .prepare(
            `INSERT INTO audit
               (at, connection_id, connection_name, who, via, what, target, text, command, outcome, detail, program)
             VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
          )
          .run(
            new Date().toISOString(),
            entry.connectionId,
            entry.connectionName,
            entry.who,
            entry.via,
            entry.what,
            entry.target,
            entry.text,
            entry.command,
            entry.outcome,
            entry.detail,
            instanceId,
          )
        return Number(lastInsertRowid)
      }),
    settle: (id, outcome, detail) => {
      write('its outcome', () =>
        Number(
          database.prepare('UPDATE audit SET outcome = ?, detail = ? WHERE id = ?').run(outcome, detail, id)
            .changes,
        ),
      )
    },
    list: ({ connectionId, limit, before }) =>
      withStoreErrors('read the audit log', () => {
        const conditions: string[] = []
        const values: SQLInputValue[] = []
        if (connectionId !== undefined) {
          conditions.push('connection_id = ?')
          values.push(connectionId)
        }
        if (before !== undefined) {
          conditions.push('id < ?')
          values.push(before)
        }
        const where = conditions.length === 0 ? '' : `WHERE ${conditions.join(' AND ')}`
        return database
          .prepare(`SELECT * FROM audit ${where} ORDER BY id DESC LIMIT ?`)
          .all(...values, limit)
          .map((each) => row.parse(each))
      }),
    listFromFailures: (connectionId, since, ignoredUser) =>
      withStoreErrors('read the audit log', () =>
        database
          .prepare(
            `WITH latest AS (SELECT * FROM audit WHERE connection_id = ? ORDER BY id DESC LIMIT 300),
               failed AS (SELECT target, MIN(id) AS first FROM latest
                 WHERE outcome IN ('failed', 'rolledBack') AND ((at > ? AND who != ?) OR what = 'stack.deployNewest')
                 GROUP BY target)
             SELECT latest.*, COALESCE(document, '{}') AS note FROM latest JOIN failed USING (target)
             LEFT JOIN documents ON name = 'failure ' || id WHERE id >= first ORDER BY id`,
          )
          .all(connectionId, since, ignoredUser)
          .map((each) => ({
            ...row.parse(each),
            failure: failureNote.parse(JSON.parse(String(each['note']))),
          })),
      ),
    noteFailure: (id, note) => {
      write('its failure', () =>
        Number(
          database
            .prepare(`INSERT INTO documents VALUES (?, ?)
               ON CONFLICT (name) DO UPDATE SET document = json_patch(document, excluded.document)`)
            .run(`failure ${id}`, JSON.stringify(note)).changes,
        ),
      )
    },
    detachInterrupted: () =>
      withStoreErrors('write the audit log', () => {
        const detach = database.prepare(
          `UPDATE audit SET outcome = 'detached', detail = 'Swarmdeck exited before the action finished'
           WHERE id = ? AND outcome = 'running'`,
        )
        for (const each of database
          .prepare(`SELECT id, at, program FROM audit WHERE outcome = 'running'`)
          .all()) {
          const { id, at, program } = runningRow.parse(each)
          if (program === null || hasInstanceExited({ program, at }, instanceId)) detach.run(id)
        }
      }),
  }
}
