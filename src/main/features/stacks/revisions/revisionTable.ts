// The `stack_revisions` table stores the deploy history of each stack. Each deploy adds a numbered revision.
import { randomUUID } from 'node:crypto'
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { buildLine, type BuildLine } from '#shared/model/apps/app.ts'
import { stackPlan, stackRevision, stackSource, type StackRevision } from '#shared/model/swarm/stack.ts'
import { hasInstanceExited, createInstanceId } from '#core/store/processInstance.ts'
import { writeDurably, withStoreErrors } from '#core/store/database.ts'
import { describeChanges } from './describeChanges.ts'
import { selectKeptRevisions } from './keptRevisions.ts'
import { mergeHistories } from './mergeHistories.ts'

export const revisionDocument = z.object({
  /** The stack's files. Secret files, unreferenced files and variable values are not included. */
  source: stackSource,
  /** Paths of the files that were omitted because they contain secrets. */
  secretFiles: z.array(z.string()),
  /** The names of the variables. Their values are encrypted and stored separately. */
  variables: z.array(z.string()),
  /** The names whose values were not in the swarm's record, by the path of their `env_file`. */
  withheld: z.record(z.string(), z.array(z.string())).optional(),
  /**
   * The ID of the revision that was running, or null if none was. It shows whether a detached deploy worked. Older
   * releases did not record it.
   */
  replaces: z.string().nullable().optional(),
  /** The ID of the revision that a rollback returned to. */
  restores: z.string().optional(),
  /** When the deploy was requested, on the manager's clock. Edits and older releases do not record it. */
  requestedAtMs: z.number().optional(),
  plan: stackPlan.nullable(),
  digests: z.record(z.string(), z.record(z.string(), z.string())),
  /** Each service's deployed image, with its digest. Empty in revisions from older releases. */
  images: z.record(z.string(), z.string()).default({}),
  /** The host name of each RabbitMQ service, which it needs again after a removal. */
  hostnames: z.record(z.string(), z.string()).optional(),
  created: z.number().int(),
  updated: z.number().int(),
  removed: z.number().int(),
  /** Older releases did not record it. */
  summary: stackRevision.shape.summary,
})
export type RevisionDocument = z.infer<typeof revisionDocument>
/** Events after a revision that add no new one. The times are on the manager's clock, and only grow. */
export const revisionStamps = z.object({
  /** The request of the last deploy that changed nothing. */
  repeatedAtMs: z.coerce.number().optional().catch(undefined),
  /** The last restore of older files into the volume of a project's folder. */
  restoredAtMs: z.coerce.number().optional().catch(undefined),
  /** The request of this deploy, if it failed and left none of its files in a folder's volume. */
  revertedAtMs: z.coerce.number().optional().catch(undefined),
})
export type RevisionStamps = z.infer<typeof revisionStamps>
/** `program` identifies the Swarmdeck process that ran the deploy. Older releases did not record it. */
const storedDocument = revisionDocument.extend({
  program: z.string().default(''),
  ...stackRevision.pick({ author: true, commit: true, filesUnavailable: true, notCreated: true }).shape,
  isImported: z.boolean().optional(),
  isShared: z.boolean().optional(),
  stamps: revisionStamps.optional(),
  /** Outside of `revisionDocument`, so that it is never shared, exported or copied by an edit. */
  log: z.unknown().optional(),
})
export interface StoredRevision {
  readonly revision: StackRevision
  readonly document: RevisionDocument
  /** Another installation created the revision. */
  readonly isImported?: boolean | undefined
  /** The revision has or had a record in the swarm. */
  readonly isShared?: boolean | undefined
  readonly stamps?: RevisionStamps | undefined
}
export type Outcome = StackRevision['outcome']

/** Every method throws AppError `store.failed` on a SQLite error. */
export interface RevisionTable {
  /** The revisions whose files are available, newest first. */
  list(swarmId: string, stack: string): StoredRevision[]
  /** Also includes revisions with `filesUnavailable`, whose documents are empty. */
  listAll(swarmId: string, stack: string): StoredRevision[]
  /** The newest revision of each stack. */
  newest(swarmId: string): NewestRevision[]
  get(id: string): StoredRevision | null
  /**
   * Adds a revision with the stack's next revision number. If the stack then has too many revisions, the
   * oldest revision is deleted, unless a rollback needs it.
   */
  add(swarmId: string, input: NewRevision): StackRevision
  /**
   * Imports a revision from another Swarmdeck instance and keeps its ID. If the stack already has revisions,
   * the imported revision gets a new number. If one of them is newer, the import is skipped. If the
   * revision exists, only its document is replaced.
   * @returns the IDs of old revisions that were deleted to make room, or null if the import was skipped
   */
  adopt(swarmId: string, input: StoredRevision): string[] | null
  /**
   * Adds and updates the revisions that the swarm has.
   * @param shared oldest first
   * @returns the IDs of old revisions that were deleted to make room, or null if nothing changed
   */
  merge(swarmId: string, stack: string, shared: readonly StoredRevision[]): string[] | null
  settle(id: string, outcome: Outcome, detail: string, notCreated?: readonly string[]): void
  stamp(id: string, name: keyof RevisionStamps, atMs: number): void
  saveLog(id: string, lines: readonly BuildLine[]): void
  readLog(id: string): BuildLine[] | undefined
  /** Deletes all revisions of a swarm, and returns their IDs. */
  clear(swarmId: string): string[]
}

export type NewRevision = Pick<StackRevision, 'stack' | 'who' | 'via' | 'author' | 'commit'> & {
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
    const {
      program,
      author,
      commit,
      filesUnavailable,
      notCreated,
      isImported,
      isShared,
      stamps,
      log,
      ...stored
    } = storedDocument.parse(JSON.parse(text))
    const { created, updated, removed, source } = stored
    const isInterrupted =
      rest.outcome === 'running' &&
      !isImported &&
      (program === '' || hasInstanceExited({ program, at: rest.at }, currentProcess, isAlive))
    const revision = {
      ...rest,
      ...(isInterrupted ? interrupted : {}),
      created,
      updated,
      removed,
      summary: stored.summary ?? describeChanges(rest.stack, stored.plan?.items ?? []),
      git: source.git,
      author: author ?? rest.who,
      commit,
      ...source.code,
      ...(source.git && { commit: source.git.commit }),
      ...(log !== undefined && { hasLog: true }),
      filesUnavailable,
      notCreated,
    }
    return { revision: stackRevision.parse(revision), document: stored, isImported, isShared, stamps }
  }
  /** Returns the IDs of the deleted revisions. */
  const dropOldest = (swarmId: string, stack: string): string[] => {
    const history = listAll(swarmId, stack)
    const kept = selectKeptRevisions(history)
    const ids = history
      .slice(MAX_REVISIONS_PER_STACK)
      .flatMap((each) => (kept.includes(each) ? [] : each.revision.id))
    for (const id of ids) database.prepare('DELETE FROM stack_revisions WHERE id = ?').run(id)
    return ids
  }
  const listAll = (swarmId: string, stack: string): StoredRevision[] =>
    withStoreErrors('read the revisions', () =>
      database
        .prepare(
          `SELECT ${columns} FROM stack_revisions WHERE swarm_id = ? AND stack = ? ORDER BY number DESC`,
        )
        .all(swarmId, stack)
        .map(parseRow),
    )
  return {
    list: (swarmId, stack) => listAll(swarmId, stack).filter(({ revision }) => !revision.filesUnavailable),
    listAll,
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
    add: (swarmId, { stack, who, via, author, commit, document: stored }) =>
      withStoreErrors('save the revision', () => {
        const id = randomUUID()
        const text = JSON.stringify({ ...stored, author, commit, program: currentProcess })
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
    adopt: (swarmId, { revision, document }) =>
      withStoreErrors('save the revision', () => {
        const { id, stack, number, at, who, via, outcome, detail, author, commit, notCreated } = revision
        const text = JSON.stringify({ ...document, author, commit, notCreated })
        if (
          database.prepare('UPDATE stack_revisions SET document = ? WHERE id = ?').run(text, id).changes > 0
        )
          return []
        const { changes } = database
          .prepare(
            `INSERT INTO stack_revisions (id, swarm_id, stack, number, at, who, via, outcome, detail, document)
             SELECT :id, :swarmId, :stack, COALESCE(MAX(number) + 1, :number), :at, :who, :via, :outcome, :detail, :text
             FROM stack_revisions WHERE swarm_id = :swarmId AND stack = :stack HAVING COALESCE(MAX(at), '') <= :at`,
          )
          .run({ id, swarmId, stack, number, at, who, via, outcome, detail, text })
        return changes === 0 ? null : dropOldest(swarmId, stack)
      }),
    merge: (swarmId, stack, shared) =>
      withStoreErrors('save the revisions', () =>
        writeDurably(database, () => {
          const local = listAll(swarmId, stack).toReversed()
          const changed = mergeHistories(local, shared).filter((each) => !local.includes(each))
          // Numbers are unique and only grow, so the newest revision must move first.
          for (const { revision, document, isImported, isShared, stamps } of changed.toReversed()) {
            const { id, number, at, who, via, outcome, detail, author, commit, filesUnavailable } = revision
            const text = JSON.stringify({
              ...document,
              author,
              commit,
              filesUnavailable,
              notCreated: revision.notCreated,
              isImported,
              isShared,
              stamps,
            })
            database
              .prepare(
                `INSERT INTO stack_revisions (swarm_id, ${columns}) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
                 ON CONFLICT (id) DO UPDATE SET number = excluded.number, outcome = excluded.outcome,
                 detail = excluded.detail, document = json_patch(json_set(document, '$.isShared', excluded.document -> '$.isShared'),
                   json_object('notCreated', excluded.document -> '$.notCreated', 'stamps', excluded.document -> '$.stamps'))`,
              )
              .run(swarmId, id, stack, number, at, who, via, outcome, detail, text)
          }
          return changed.length === 0 ? null : dropOldest(swarmId, stack)
        }),
      ),
    clear: (swarmId) =>
      withStoreErrors('remove the revisions', () =>
        database
          .prepare('DELETE FROM stack_revisions WHERE swarm_id = ? RETURNING id')
          .all(swarmId)
          .map(({ id }) => String(id)),
      ),
    stamp: (id, name, atMs) =>
      withStoreErrors('save the revision', () => {
        database
          .prepare(
            `UPDATE stack_revisions SET document = json_set(document, :path, MAX(:atMs, COALESCE(document ->> :path, 0)))
             WHERE id = :id`,
          )
          .run({ id, path: `$.stamps.${name}`, atMs })
      }),
    saveLog: (id, lines) =>
      withStoreErrors('save the log', () => {
        // The log is stored as one string, so that it does not slow down parsing a revision.
        database
          .prepare("UPDATE stack_revisions SET document = json_set(document, '$.log', ?) WHERE id = ?")
          .run(JSON.stringify(lines), id)
      }),
    readLog: (id) =>
      withStoreErrors('read the log', () => {
        const text = database
          .prepare("SELECT document ->> '$.log' AS log FROM stack_revisions WHERE id = ?")
          .get(id)?.['log']
        return typeof text === 'string' ? z.array(buildLine).parse(JSON.parse(text)) : undefined
      }),
    settle: (id, outcome, detail, notCreated) =>
      withStoreErrors('save the revision', () => {
        database
          .prepare(
            'UPDATE stack_revisions SET outcome = ?, detail = ?, document = json_patch(document, ?) WHERE id = ?',
          )
          .run(outcome, detail, JSON.stringify({ notCreated }), id)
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
