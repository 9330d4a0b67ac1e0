// Stores rules and their runs in the database, which the desktop app and the browser host share.
import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite'
import { z } from 'zod'
import {
  automationRule,
  automationRun,
  type AutomationRule,
  type AutomationRun,
} from '#shared/state/automation.ts'
import { recordOf } from '#shared/util/json.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { hasInstanceExited, createInstanceId } from '#core/store/processInstance.ts'

export interface StoredRule {
  readonly rule: AutomationRule
  readonly nextAt: Date | null
}
export type RunOutcome = Pick<
  AutomationRun,
  'outcome' | 'code' | 'exitCode' | 'detail' | 'log' | 'evidence' | 'results' | 'again' | 'errors'
>
export type RunReason = Pick<AutomationRun, 'trigger' | 'why' | 'commit' | 'dueBackup'>

/** Every method throws AppError `store.failed` if SQLite fails. */
export interface RuleStore {
  rules(connectionId?: string): StoredRule[]
  find(id: string): StoredRule | null
  save(rule: AutomationRule, nextAt: Date | null): void
  remove(id: string): void
  setProblem(id: string, problem: AutomationRule['problem']): void
  /** Records the run, the next due time and the handled alerts in one transaction, so that no run starts twice. */
  startRun(rule: AutomationRule, reason: RunReason, nextAt: Date | null, result?: RunOutcome): number
  /**
   * Identifies the run by both its ID and its rule's ID. SQLite can reuse a run ID after a rule and its runs
   * were deleted.
   */
  finishRun(run: Pick<AutomationRun, 'id' | 'ruleId'>, outcome: RunOutcome): void
  markBackedUp(run: Pick<AutomationRun, 'id' | 'ruleId'>): void
  /** Newest first. */
  runs(connectionId: string, limit: number, ruleId?: string): AutomationRun[]
  /** The latest runs of these rules, newest first. */
  runsOf(ruleIds: readonly string[], limit: number): AutomationRun[]
  /** The latest run that succeeded or failed. */
  lastResult(ruleId: string): AutomationRun | null
  /** Returns the most recent run that was not skipped. */
  latestRun(ruleId: string): AutomationRun | null
  isRunning(ruleId: string): boolean
  /** Returns the IDs of the clusters in which autoscaling rules are created from service labels. */
  followingLabels(): ReadonlySet<string>
  followLabels(connectionId: string, on: boolean): void
  /** Records `outcome` for every unfinished run whose Swarmdeck process has exited. */
  finishInterruptedRuns(outcome: RunOutcome): void
}

/**
 * Runs beyond this limit are deleted, oldest first. A run in progress and the latest completed run are
 * always kept.
 */
export const MAX_RUNS_PER_RULE = 100
const ruleRow = z.object({ next_at: z.string().nullable(), document: z.string() })
const labelRow = z.object({ connection_id: z.string() })
const runRow = z.object({
  id: z.number(),
  rule_id: z.string(),
  program: z.string(),
  began_at: z.string(),
  ended_at: z.string().nullable(),
  document: z.string(),
})

/** SQL for a run's outcome. It returns NULL for invalid JSON, so that one damaged row does not fail the query. */
const OUTCOME = "iif(json_valid(document), document ->> 'outcome', NULL)"
const HAS_RESULT = `${OUTCOME} IN ('done', 'failed')`

export function createRuleStore(database: DatabaseSync, isAlive?: (pid: number) => boolean): RuleStore {
  const currentProcess = createInstanceId()
  // Cache prepared statements, because the same queries run for every rule every two seconds.
  const statements = new Map<string, StatementSync>()
  const prepare = (sql: string): StatementSync => {
    const statement = statements.get(sql) ?? database.prepare(sql)
    statements.set(sql, statement)
    return statement
  }
  const write = (description: string, sql: string, ...values: SQLInputValue[]): number =>
    withStoreErrors(description, () => Number(prepare(sql).run(...values).lastInsertRowid))
  const rules = (where: string, ...values: SQLInputValue[]): StoredRule[] =>
    withStoreErrors('read the rules', () =>
      prepare(`SELECT next_at, document FROM automation_rules WHERE ${where}`)
        .all(...values)
        .flatMap((each) => {
          const { next_at: nextAt, document } = ruleRow.parse(each)
          // Skip rules that cannot be parsed. A later release may have written them.
          const { data } = automationRule.safeParse(JSON.parse(document))
          return data === undefined ? [] : [{ rule: data, nextAt: nextAt === null ? null : new Date(nextAt) }]
        }),
    )
  const runs = (where: string, ...values: SQLInputValue[]) =>
    withStoreErrors('read the rule run history', () =>
      // The subquery sorts and limits only the IDs. Sorting whole rows would be slow, because a run's JSON can
      // contain a lot of output.
      prepare(
        `SELECT * FROM automation_runs WHERE id IN (SELECT id FROM automation_runs WHERE ${where}) ORDER BY id DESC`,
      )
        .all(...values)
        .flatMap((each) => {
          const {
            id,
            rule_id: ruleId,
            program,
            began_at: beganAt,
            ended_at: endedAt,
            document,
          } = runRow.parse(each)
          const fields = recordOf(tryParseJson(document))
          const { data } = automationRun.safeParse({ ...fields, id, ruleId, beganAt, endedAt })
          return data === undefined ? [] : [{ run: data, program }]
        }),
    )
  const finishRun: RuleStore['finishRun'] = ({ id, ruleId }, outcome) =>
    void write(
      'finish a run',
      'UPDATE automation_runs SET ended_at = ?, document = json_patch(document, ?) WHERE id = ? AND rule_id = ?',
      new Date().toISOString(),
      JSON.stringify(outcome),
      id,
      ruleId,
    )
  return {
    rules: (connectionId) =>
      connectionId === undefined ? rules('TRUE') : rules('connection_id = ?', connectionId),
    find: (id) => rules('id = ?', id)[0] ?? null,
    save: (rule, nextAt) =>
      void write(
        'save a rule',
        `INSERT INTO automation_rules (id, connection_id, next_at, document) VALUES (?, ?, ?, ?)
         ON CONFLICT (id) DO UPDATE SET next_at = excluded.next_at, document = excluded.document`,
        rule.id,
        rule.connectionId,
        nextAt?.toISOString() ?? null,
        JSON.stringify(rule),
      ),
    remove: (id) => void write('remove a rule', 'DELETE FROM automation_rules WHERE id = ?', id),
    setProblem: (id, problem) =>
      void write(
        'record a problem with a rule',
        "UPDATE automation_rules SET document = json_set(document, '$.problem', json(?)) WHERE id = ?",
        JSON.stringify(problem),
        id,
      ),
    startRun: (rule, reason, nextAt, result) =>
      withStoreErrors('start a run', () => {
        const now = new Date().toISOString()
        const run = result ?? { outcome: 'running', detail: '', log: [] }
        database.exec('BEGIN IMMEDIATE')
        try {
          write(
            'set the next run time of a rule',
            'UPDATE automation_rules SET next_at = ? WHERE id = ?',
            nextAt?.toISOString() ?? null,
            rule.id,
          )
          if (rule.answered !== undefined)
            write(
              'record the alerts that a rule has handled',
              "UPDATE automation_rules SET document = json_set(document, '$.answered', json(?)) WHERE id = ?",
              JSON.stringify(rule.answered),
              rule.id,
            )
          const id = write(
            'start a run',
            'INSERT INTO automation_runs (rule_id, program, began_at, ended_at, document) VALUES (?, ?, ?, ?, ?)',
            rule.id,
            currentProcess,
            now,
            result === undefined ? null : now,
            JSON.stringify({ ...run, ruleName: rule.name, ...reason }),
          )
          write(
            'delete old runs',
            `DELETE FROM automation_runs WHERE rule_id = ? AND ended_at IS NOT NULL
             AND id NOT IN (SELECT id FROM automation_runs WHERE rule_id = ? ORDER BY id DESC LIMIT ${MAX_RUNS_PER_RULE})
             AND id IS NOT (SELECT id FROM automation_runs WHERE rule_id = ? AND ${HAS_RESULT} ORDER BY id DESC LIMIT 1)`,
            rule.id,
            rule.id,
            rule.id,
          )
          database.exec('COMMIT')
          return id
        } catch (error) {
          database.exec('ROLLBACK')
          throw error
        }
      }),
    finishRun,
    markBackedUp: ({ id, ruleId }) =>
      void write(
        'update a run',
        "UPDATE automation_runs SET document = json_set(document, '$.isBackedUp', json('true')) WHERE id = ? AND rule_id = ?",
        id,
        ruleId,
      ),
    runs: (connectionId, limit, ruleId) =>
      runs(
        'rule_id IN (SELECT id FROM automation_rules WHERE connection_id = ? AND id = coalesce(?, id)) ORDER BY id DESC LIMIT ?',
        connectionId,
        ruleId ?? null,
        limit,
      ).map(({ run }) => run),
    runsOf: (ruleIds, limit) =>
      runs(
        'rule_id IN (SELECT value FROM json_each(?)) ORDER BY id DESC LIMIT ?',
        JSON.stringify(ruleIds),
        limit,
      ).map(({ run }) => run),
    lastResult: (ruleId) =>
      runs(`rule_id = ? AND ${HAS_RESULT} ORDER BY id DESC LIMIT 1`, ruleId)[0]?.run ?? null,
    latestRun: (ruleId) =>
      runs(`rule_id = ? AND ${OUTCOME} <> 'skipped' ORDER BY id DESC LIMIT 1`, ruleId)[0]?.run ?? null,
    isRunning: (ruleId) => runs('rule_id = ? AND ended_at IS NULL', ruleId).length > 0,
    followingLabels: () =>
      withStoreErrors(
        'read which clusters use autoscaler labels',
        () =>
          new Set(
            database
              .prepare('SELECT connection_id FROM automation_labels')
              .all()
              .map((each) => labelRow.parse(each).connection_id),
          ),
      ),
    followLabels: (connectionId, on) =>
      void write(
        'follow labels',
        on
          ? 'INSERT OR IGNORE INTO automation_labels VALUES (?)'
          : 'DELETE FROM automation_labels WHERE connection_id = ?',
        connectionId,
      ),
    finishInterruptedRuns: (outcome) => {
      for (const { run, program } of runs('ended_at IS NULL'))
        if (hasInstanceExited({ program, at: run.beganAt }, currentProcess, isAlive)) finishRun(run, outcome)
    },
  }
}
