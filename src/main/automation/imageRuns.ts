// What an image rule remembers between runs.
import type { Action } from '../../shared/actions/index.ts'
import type { Operation } from '../../shared/model/operation.ts'
import type { AutomationBook } from './automationBook.ts'

/** Called after each action of a run. The rule does not retry a version that was rolled back. */
export function recordImageRun(
  book: AutomationBook,
  ruleId: string,
  requested: Action,
  { state, action: applied }: Operation,
): void {
  if (state !== 'rolledBack' || applied.kind !== 'service.image') return
  if (requested.kind !== 'service.image' || requested.newest === undefined) return
  const stored = book.find(ruleId)
  if (stored === null) return
  const actions = stored.rule.actions.map((action) =>
    action.kind === 'service.image' && action.service === requested.service
      ? { ...action, except: [...(action.except ?? []), applied.image] }
      : action,
  )
  book.save({ ...stored.rule, actions }, stored.nextAt)
}
