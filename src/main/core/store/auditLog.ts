// The audit log records each action with its user, command line and outcome.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { maskSecrets } from '#shared/access/mayBeSecret.ts'
import {
  auditEntry,
  searchedFields,
  type AuditEntry,
  type SearchedEntry,
  type SwarmWrite,
} from '#shared/model/audit.ts'
import type { Log } from '../deps.ts'
import { withStoreErrors } from './database.ts'
import { createInstanceId, hasInstanceExited } from './processInstance.ts'

/** Limits the size of an entry. The events of further writes get their own rows in Activity. */
const MAX_WRITES = 1000

const failureNote = z.object({
  /** The operation's title. */
  title: z.string().optional(),
  /** See `AcceptedAction.version`. */
  version: z.string().optional(),
  services: z.array(z.string()).optional(),
  /** The target had a service after the failure. */
  hasExisted: z.boolean().optional(),
  /** A user saw the error, and nothing was left wrong. */
  isHarmless: z.boolean().optional(),
  end: z.enum(['recovered', 'removed']).optional(),
})
export type FailureEntry = AuditEntry & { readonly failure: z.infer<typeof failureNote> }

export interface AuditLog {
  /**
   * Returns the new entry's ID. If the write fails, logs the error and returns 0, because an audit log failure
   * must not block the action.
   */
  add(entry: Omit<AuditEntry, 'id' | 'at'>): number
  /** Adds a write to an action that was added with `writes`. Never throws. */
  addWrite(id: number, write: SwarmWrite): void
  /** Records the outcome. Never throws. */
  settle(id: number, outcome: AuditEntry['outcome'], detail: string): void
  /** Newest first. `before` is the ID of the last entry on the previous page. */
  list(filter: {
    connectionId?: string | undefined
    limit: number
    before?: number | undefined
    until?: string | undefined
    /** Includes the entries that belong to no connection. */
    withShared?: boolean | undefined
    matches?: ((entry: SearchedEntry) => boolean) | undefined
  }): AuditEntry[]
  /**
   * Returns the actions that failed or were rolled back after `since`, except those of `ignoredUser`. Also returns
   * recent failed deploys of a branch, whose rule keeps failing, and the last action of each kind and outcome on
   * these targets. Oldest first.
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
    writes: z.string().nullable(),
  })
  .transform(({ connection_id, connection_name, writes, ...rest }) => ({
    ...rest,
    ...(writes !== null && { writes: auditEntry.shape.writes.parse(JSON.parse(writes)) }),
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
               (at, connection_id, connection_name, who, via, what, target, text, command, outcome, detail, program, writes)
             VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`,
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
            entry.command && maskSecrets(entry.command),
            entry.outcome,
            entry.detail,
            instanceId,
            entry.writes ? JSON.stringify(entry.writes) : null,
          )
        return Number(lastInsertRowid)
      }),
    addWrite: (id, swarmWrite) => {
      write('its change', () =>
        Number(
          database
            .prepare(`UPDATE audit SET writes = json_insert(writes, '$[#]', json(?))
               WHERE id = ? AND json_array_length(writes) < ${MAX_WRITES}`)
            .run(JSON.stringify(swarmWrite), id).changes,
        ),
      )
    },
    settle: (id, outcome, detail) => {
      write('its outcome', () =>
        Number(
          database.prepare('UPDATE audit SET outcome = ?, detail = ? WHERE id = ?').run(outcome, detail, id)
            .changes,
        ),
      )
    },
    list: ({ connectionId: id, limit, before, until, withShared, matches }) =>
      withStoreErrors('read the audit log', () => {
        // Reading whole rows only to test them would take four times as long.
        database.function('is_wanted', { varargs: true }, (connectionId, who, via, what, target, ...rest) => {
          const [text, command, outcome, detail] = rest
          const fields = { connectionId, who, via, what, target, text, command, outcome, detail }
          return Number(matches?.(searchedFields.parse(fields)))
        })
        const select = `SELECT * FROM audit WHERE id < ?1 AND (?3 IS NULL OR at <= ?3) ${matches ? 'AND is_wanted(connection_id, who, via, what, target, text, command, outcome, detail)' : ''}`
        // With a union, SQLite merges two index scans instead of sorting the log.
        const ids = id === undefined ? [] : [id, ...(withShared ? [null] : [])]
        const query = ids
          .map((_, index) => `${select} AND connection_id IS ?${index + 4}`)
          .join(' UNION ALL ')
        return database
          .prepare(`${query || select} ORDER BY id DESC LIMIT ?2`)
          .all(before ?? Number.MAX_SAFE_INTEGER, limit, until ? new Date(until).toISOString() : null, ...ids)
          .map((each) => row.parse(each))
      }),
    listFromFailures: (connectionId, since, ignoredUser) =>
      withStoreErrors('read the audit log', () =>
        database
          .prepare(
            `WITH failed AS (
               SELECT id, target FROM audit INDEXED BY audit_failures WHERE connection_id = :connectionId
                 AND outcome IN ('failed', 'rolledBack') AND at > :since AND who != :ignoredUser
               UNION SELECT id, target FROM
                 (SELECT * FROM audit WHERE connection_id = :connectionId ORDER BY id DESC LIMIT 300)
                 WHERE outcome IN ('failed', 'rolledBack') AND what = 'stack.deployNewest')
             SELECT audit.*, COALESCE(document, '{}') AS note FROM audit
             LEFT JOIN documents ON name = 'failure ' || id
             WHERE id IN (SELECT id FROM failed UNION SELECT max(id) FROM audit
               WHERE connection_id = :connectionId AND id > (SELECT min(id) FROM failed) AND outcome NOT IN ('failed', 'rolledBack')
                 AND target IN (SELECT target FROM failed) GROUP BY target, what, outcome)
             ORDER BY id`,
          )
          .all({ connectionId, since, ignoredUser })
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
