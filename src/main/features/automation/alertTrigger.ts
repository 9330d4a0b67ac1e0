// Starts the automation rules that are triggered by an alert.
import { allNodes } from '#shared/actions/images.ts'
import type { AlertCursor, AutomationRule } from '#shared/state/automation.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { AutomationDeps, RuleBlocker } from './deps.ts'
import type { Runner } from './ruleRunner.ts'

/** Marks all existing alerts as handled, so that a new or re-enabled rule reacts only to future alerts. */
export function skipPastAlerts({ newestAlertId }: AutomationDeps, rule: AutomationRule): AutomationRule {
  if (rule.when.kind !== 'alert') return rule
  return { ...rule, answered: { id: newestAlertId(), since: new Date().toISOString() } }
}

/**
 * Runs the rule if matching alerts were raised since the last check. Several alerts cause a single run.
 * @returns the problem that keeps the rule from starting, or null
 */
export function checkAlerts(
  deps: AutomationDeps,
  runner: Runner,
  rule: AutomationRule,
  alertRuleId: string,
): RuleBlocker | null {
  if (!deps.alertRules().some(({ id }) => id === alertRuleId))
    return {
      code: 'alertRuleMissing',
      text: `The alert “${alertRuleId}” does not exist. Edit the rule and choose another.`,
    }
  if (rule.answered === undefined) {
    deps.ruleStore.save(skipPastAlerts(deps, rule), null)
    return null
  }
  const alerts = deps.alertsAfter(rule.connectionId, alertRuleId, rule.answered)
  const [first, ...others] = alerts
  if (first === undefined) return null
  const answered = alerts.reduce<AlertCursor>(
    (mark, { id, since }) => ({ id: Math.max(mark.id, id), since: since > mark.since ? since : mark.since }),
    rule.answered,
  )
  const nodes = [...new Set(alerts.flatMap(({ nodeId }) => nodeId ?? []))]
  const actions = rule.actions.map((action) =>
    action.kind === 'image.prune' && action.nodes.includes(allNodes) && nodes.length > 0
      ? { ...action, nodes }
      : action,
  )
  const why = others.length === 0 ? first.text : `${first.text}; ${pluralize(others.length, 'more alert')}`
  const reason = { trigger: 'alert', why } as const
  const blocker = runner.blocker(rule)
  if (blocker !== null) return runner.waitOrGiveUp({ ...rule, answered }, blocker, reason, null)
  runner.start({ ...rule, actions, answered }, reason, null)
  return null
}
