// The `stack_revisions` table stores the deploy history of each stack. Each deploy adds a numbered revision.
import { randomUUID } from 'node:crypto'
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import {
  stackPlan,
  stackRevision,
  stackSource,
  type StackRevision,
} from '../../../../shared/model/swarm/stack.ts'
import { hasInstanceExited, createInstanceId } from '../../../core/store/processInstance.ts'
import { withStoreErrors } from '../../../core/store/database.ts'

export const revisionDocument = z.object({
  /** The stack's files. Secret files, unreferenced files and variable values are not included. */
  source: stackSource,
  /** Paths of the files that were omitted because they contain secrets. */
  secretFiles: z.array(z.string()),
  /** The names of the variables. Their values are encrypted and stored separately. */
  variables: z.array(z.string()),
  plan: stackPlan.nullable(),
  digests: z.record(z.string(), z.record(z.string(), z.string())),
  /** Each service's deployed image, with its digest. Empty in revisions from older releases. */
  images: z.record(z.string(), z.string()).default({}),
  created: z.number().int(),
  updated: z.number().int(),
  removed: z.number().int(),
})
export type RevisionDocument = z.infer<typeof revisionDocument>
/** `program` identifies the Swarmdeck process that ran the deploy. Older releases did not record it. */
const storedDocument = revisionDocument.extend({ program: z.string().default('') })
export type StoredRevision = { readonly revision: StackRevision; readonly document: RevisionDocument }
export type Outcome = StackRevision['outcome']

/** Every method throws AppError `store.failed` on a SQLite error. */
export interface RevisionTable {
  /** Newest first. */
  list(swarmId: string, stack: string): StoredRevision[]
  /** The newest revision of each stack. */
  newest(swarmId: string): NewestRevision[]
  get(id: string): StoredRevision | null
  /**
   * Adds a revision with the stack's next revision number. If the stack then has too many revisions, the
   * oldest revision is deleted.
   */
  add(swarmId: string, input: NewRevision): StackRevision
  /**
   * Imports a revision from another Swarmdeck instance and keeps its ID. If the stack already has revisions,
   * the imported revision gets a new number. If one of them is newer, the import is skipped.
   * @returns the IDs of old revisions that were deleted to make room, or null if the import was skipped
   */
  adopt(swarmId: string, input: StoredRevision): string[] | null
  settle(id: string, outcome: Outcome, detail: string): void
}

export type NewRevision = Pick<StackRevision, 'stack' | 'who' | 'via'> & {
  readonly document: RevisionDocument
}

const newestRow = stackRevision.pick({ stack: true, number: true, at: true, who: true })
export type NewestRevision = z.infer<typeof newestRow>

const MAX_REVISIONS_PER_STACK = 50

const row = z.object({
  id: z.string(),
  stack: z.string(),
  number: z.number(),
  at: z.string(),
  who: z.string(),
  via: z.string(),
  outcome: z.string(),
  detail: z.string(),
  document: z.string(),
})
const columns = 'id, stack, number, at, who, via, outcome, detail, document'

/** The outcome to report if a revision is still marked as running but its Swarmdeck process has exited. */
const interrupted = { outcome: 'detached', detail: 'Swarmdeck exited during the deploy' } as const

/**
 * @param isAlive tests whether a process is running. Several Swarmdeck processes can share the database, so an
 * unfinished deploy may belong to another process.
 */
export function revisionTable(database: DatabaseSync, isAlive?: (pid: number) => boolean): RevisionTable {
  const currentProcess = createInstanceId()
  const parseRow = (input: unknown): StoredRevision => {
    const { document: text, ...rest } = row.parse(input)
    const { program, ...stored } = storedDocument.parse(JSON.parse(text))
    const { created, updated, removed, source } = stored
    const isInterrupted =
      rest.outcome === 'running' &&
      (program === '' || hasInstanceExited({ program, at: rest.at }, currentProcess, isAlive))
    const revision = {
      ...rest,
      ...(isInterrupted ? interrupted : {}),
      created,
      updated,
      removed,
      git: source.git,
    }
    return { revision: stackRevision.parse(revision), document: stored }
  }
  /** Returns the IDs of the deleted revisions. */
  const dropOldest = (swarmId: string, stack: string): string[] =>
    database
      .prepare(
        `DELETE FROM stack_revisions WHERE swarm_id = ?1 AND stack = ?2 AND number <=
         (SELECT MAX(number) FROM stack_revisions WHERE swarm_id = ?1 AND stack = ?2) - ?3 RETURNING id`,
      )
      .all(swarmId, stack, MAX_REVISIONS_PER_STACK)
      .map(({ id }) => String(id))
  return {
    list: (swarmId, stack) =>
      withStoreErrors('read the revisions', () =>
        database
          .prepare(
            `SELECT ${columns} FROM stack_revisions WHERE swarm_id = ? AND stack = ? ORDER BY number DESC`,
          )
          .all(swarmId, stack)
          .map(parseRow),
      ),
    newest: (swarmId) =>
      withStoreErrors('read the revisions', () =>
        database
          // SQLite returns the non-aggregated columns from the row that has the MAX value.
          .prepare(
            'SELECT stack, MAX(number) AS number, at, who FROM stack_revisions WHERE swarm_id = ? GROUP BY stack',
          )
          .all(swarmId)
          .map((each) => newestRow.parse(each)),
      ),
    get: (id) =>
      withStoreErrors('read the revision', () => {
        const found = database.prepare(`SELECT ${columns} FROM stack_revisions WHERE id = ?`).get(id)
        return found === undefined ? null : parseRow(found)
      }),
    add: (swarmId, { stack, who, via, document: stored }) =>
      withStoreErrors('save the revision', () => {
        const id = randomUUID()
        const text = JSON.stringify({ ...stored, program: currentProcess })
        database
          .prepare(
            `INSERT INTO stack_revisions (id, swarm_id, stack, number, at, who, via, outcome, detail, document)
             SELECT ?, ?, ?, COALESCE(MAX(number), 0) + 1, ?, ?, ?, 'running', '', ?
             FROM stack_revisions WHERE swarm_id = ? AND stack = ?`,
          )
          .run(id, swarmId, stack, new Date().toISOString(), who, via, text, swarmId, stack)
        dropOldest(swarmId, stack)
        return parseRow(database.prepare(`SELECT ${columns} FROM stack_revisions WHERE id = ?`).get(id))
          .revision
      }),
    adopt: (swarmId, { revision: { id, stack, number, at, who, via, outcome, detail }, document }) =>
      withStoreErrors('save the revision', () => {
        const { changes } = database
          .prepare(
            `INSERT INTO stack_revisions (id, swarm_id, stack, number, at, who, via, outcome, detail, document)
             SELECT ?1, ?2, ?3, COALESCE(MAX(number) + 1, ?4), ?5, ?6, ?7, ?8, ?9, ?10
             FROM stack_revisions WHERE swarm_id = ?2 AND stack = ?3 HAVING COALESCE(MAX(at), '') <= ?5`,
          )
          .run(id, swarmId, stack, number, at, who, via, outcome, detail, JSON.stringify(document))
        return changes === 0 ? null : dropOldest(swarmId, stack)
      }),
    settle: (id, outcome, detail) =>
      withStoreErrors('save the revision', () => {
        database
          .prepare('UPDATE stack_revisions SET outcome = ?, detail = ? WHERE id = ?')
          .run(outcome, detail, id)
      }),
  }
}

const ownerRow = z.object({ swarmId: z.string(), stack: z.string() })

/** Empty if the revision does not exist. */
export const findRevisionOwners = (database: DatabaseSync, id: string) =>
  withStoreErrors('read the revision', () =>
    database
      .prepare('SELECT swarm_id AS swarmId, stack FROM stack_revisions WHERE id = ?')
      .all(id)
      .map((each) => ownerRow.parse(each)),
  )

const repositoryRow = ownerRow.extend({ url: z.string() })

/** Lists the repositories that the stored revisions came from. */
export const listStackRepositories = (database: DatabaseSync) =>
  withStoreErrors('read the revisions', () =>
    database
      .prepare(
        `SELECT DISTINCT swarm_id AS swarmId, stack, document ->> '$.source.git.url' AS url
         FROM stack_revisions WHERE url IS NOT NULL`,
      )
      .all()
      .map((each) => repositoryRow.parse(each)),
  )
