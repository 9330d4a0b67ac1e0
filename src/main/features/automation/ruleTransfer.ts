// Reads and writes a rule with all its state, for a move to the always-on host.
import type { DatabaseSync } from 'node:sqlite'
import { AppError } from '../../../shared/errors.ts'
import type { RuleTransfer } from '../alwaysOn/index.ts'
import { inStore, writeDurably } from '../../core/store/database.ts'
import { automationBook, mostRuns } from './automationBook.ts'

/** Older runs move without their output, so that a rule fits into one request. */
const RUNS_WITH_OUTPUT = 5

export function ruleTransfer(database: DatabaseSync): RuleTransfer {
  const book = automationBook(database)
  return {
    find: (id) => book.find(id)?.rule ?? null,
    isRunning: (id) => book.isRunning(id),
    setEnabled: (id, on) => {
      const found = book.find(id)
      if (found !== null) book.save({ ...found.rule, on }, found.nextAt)
    },
    export: (id) => {
      const found = book.find(id)
      if (found === null) return null
      // Alert ids, tokens and problems belong to this computer.
      const { answered: _, ...rule } = found.rule
      const runs = book.runs(rule.connectionId, mostRuns, id)
      return {
        rule: { ...rule, tokenId: null, problem: null },
        nextAt: found.nextAt?.toISOString() ?? null,
        runs: runs
          .map((run, index) => (index < RUNS_WITH_OUTPUT ? run : { ...run, log: [], results: undefined }))
          .toReversed(),
      }
    },
    import: ({ rule, nextAt, runs }) =>
      inStore('save a moved rule', () =>
        writeDurably(database, () => {
          const existing = book.find(rule.id)
          if (existing !== null && existing.rule.connectionId !== rule.connectionId)
            throw new AppError('engine.conflict', 'Another cluster on the host has a rule with its id.')
          // A repeated request must not make a run due again, or list runs twice.
          const hasRuns = book.runs(rule.connectionId, 1, rule.id).length > 0
          const due = hasRuns && existing?.rule.on === true ? existing.nextAt : nextAt && new Date(nextAt)
          book.save(rule, due || null)
          const insert = database.prepare(
            "INSERT INTO automation_runs (rule_id, program, began_at, ended_at, document) VALUES (?, '', ?, ?, ?)",
          )
          for (const { id: _id, ruleId: _ruleId, beganAt, endedAt, ...run } of hasRuns ? [] : runs)
            insert.run(rule.id, beganAt, endedAt ?? beganAt, JSON.stringify(run))
        }),
      ),
    remove: (id) => book.remove(id),
    followLabels: (connectionId, on) => {
      book.followLabels(connectionId, on)
      if (!on) for (const { rule } of book.rules(connectionId)) if (rule.fromLabels) book.remove(rule.id)
    },
  }
}
