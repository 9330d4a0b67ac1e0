// Exports and imports a rule with its run history, to move the rule from the desktop app to the always-on
// host.
import type { DatabaseSync } from 'node:sqlite'
import { AppError } from '#shared/errors.ts'
import type { MovedRule } from '#shared/state/alwaysOn.ts'
import type { AutomationRule } from '#shared/state/automation.ts'
import { withStoreErrors, writeDurably } from '#core/store/database.ts'
import { createRuleStore, MAX_RUNS_PER_RULE } from './ruleStore.ts'

/**
 * A rule transfer includes the output of only this many recent runs, so that the rule fits in one request.
 */
const RUNS_WITH_OUTPUT = 5

export interface RuleTransfer {
  find(id: string): AutomationRule | null
  list(connectionId: string): AutomationRule[]
  isRunning(id: string): boolean
  /** Keeps the rule's schedule, so that an overdue run still happens. */
  setEnabled(id: string, on: boolean): void
  export(id: string): MovedRule | null
  import(moved: MovedRule): void
  remove(id: string): void
  followLabels(connectionId: string, on: boolean): void
}

export function ruleTransfer(database: DatabaseSync): RuleTransfer {
  const ruleStore = createRuleStore(database)
  return {
    find: (id) => ruleStore.find(id)?.rule ?? null,
    list: (connectionId) => ruleStore.rules(connectionId).map(({ rule }) => rule),
    isRunning: (id) => ruleStore.isRunning(id),
    setEnabled: (id, on) => {
      const found = ruleStore.find(id)
      if (found !== null) ruleStore.save({ ...found.rule, on }, found.nextAt)
    },
    export: (id) => {
      const found = ruleStore.find(id)
      if (found === null) return null
      // Omit alert ids, tokens and problems, because they are valid only on this computer.
      const { answered: _, ...rule } = found.rule
      const runs = ruleStore.runs(rule.connectionId, MAX_RUNS_PER_RULE, id)
      return {
        rule: { ...rule, tokenId: null, problem: null },
        nextAt: found.nextAt?.toISOString() ?? null,
        runs: runs
          .map((run, index) => (index < RUNS_WITH_OUTPUT ? run : { ...run, log: [], results: undefined }))
          .toReversed(),
      }
    },
    import: ({ rule, nextAt, runs }) =>
      withStoreErrors('save a moved rule', () =>
        writeDurably(database, () => {
          const existing = ruleStore.find(rule.id)
          if (existing !== null && existing.rule.connectionId !== rule.connectionId)
            throw new AppError(
              'engine.conflict',
              'Another cluster on the host already has a rule with the same ID.',
            )
          // If the transfer is a retry, the rule may already have run on this host. Keep this host's history
          // and (for an enabled rule) next run time, so that the run is not repeated.
          const hasRuns = ruleStore.runs(rule.connectionId, 1, rule.id).length > 0
          const due = hasRuns && existing?.rule.on === true ? existing.nextAt : nextAt && new Date(nextAt)
          ruleStore.save(rule, due || null)
          const insert = database.prepare(
            "INSERT INTO automation_runs (rule_id, program, began_at, ended_at, document) VALUES (?, '', ?, ?, ?)",
          )
          for (const { id: _id, ruleId: _ruleId, beganAt, endedAt, ...run } of hasRuns ? [] : runs)
            insert.run(rule.id, beganAt, endedAt ?? beganAt, JSON.stringify(run))
        }),
      ),
    remove: (id) => ruleStore.remove(id),
    followLabels: (connectionId, on) => {
      ruleStore.followLabels(connectionId, on)
      if (!on)
        for (const { rule } of ruleStore.rules(connectionId)) if (rule.fromLabels) ruleStore.remove(rule.id)
    },
  }
}
