// Reports to the alerts whether each rule works.
import { ruleResources, type AutomationRule, type RuleProblem } from '#shared/state/automation.ts'
import type { TokenState } from '../accessTokens/index.ts'
import type { Failure, WorkCheck } from '../alerts/index.ts'
import { getRunErrors, isBackupRule } from './backupRuns.ts'
import type { AutomationDeps } from './deps.ts'
import { toSentence } from '#shared/text/strings.ts'
import { expiryWarning } from './ruleOwners.ts'

/** If a rule cannot run for this long, an alert is raised. `ALERT_DELAY_MS` lists the exceptions. */
const DEFAULT_ALERT_DELAY_MS = 3_600_000
const ALERT_DELAY_MS: Partial<Record<RuleProblem['code'], number>> = {
  tokenRevoked: 0,
  tokenExpired: 0,
  hostForgotten: 0,
  alertRuleMissing: 0,
  internal: 5 * 60_000,
  staleData: 15 * 60_000,
}

/** After a wake or an outage, a problem such as missing metrics needs this long to disappear. */
const RECOVERY_TIME_MS = 3 * 60_000

/**
 * Leaves out failed backups, which are reported with their destination.
 * @param readyMs how long Swarmdeck has been awake and connected. An outage has its own alert.
 */
export function checkRule(
  { ruleStore, backups, hasStack }: AutomationDeps,
  rule: AutomationRule,
  readyMs: number,
): WorkCheck[] {
  const { id, on, problem } = rule
  const about = `rule ${id}`
  // Ignore skipped and unfinished runs, so that they do not clear the alert for an earlier failure.
  const run = on ? ruleStore.lastResult(id) : null
  const { backup, other } = getRunErrors(rule, run)
  const [action] = rule.actions
  if (other !== undefined && rule.when.kind === 'commit' && action?.kind === 'stack.deployNewest') {
    // Such a rule is idle while its stack is removed, so no later run would end the failure.
    const exists = hasStack(rule.connectionId, action.stack)
    if (exists !== true) return exists === null ? [{ about, state: 'unknown' }] : []
  }
  if (problem?.code === 'stackMissing') return []
  if (other !== undefined) return [{ ...describeFailure(rule, other, true), evidence: run?.evidence }]
  if (problem === null || problem.code === 'backupRetry')
    return on && backup === undefined ? [{ about, state: 'ok' }] : []
  const delayMs = ALERT_DELAY_MS[problem.code] ?? DEFAULT_ALERT_DELAY_MS
  if (delayMs > 0 && (readyMs < RECOVERY_TIME_MS || Date.now() - Date.parse(problem.since) < delayMs))
    return on ? [{ about, state: 'unknown' }] : []
  const because = isBackupRule(rule)
    ? `${toSentence(problem.text)} ${backups.describeLastBackup(rule)}`.trim()
    : problem.text
  return [describeFailure(rule, because, false)]
}

/** The warning has its own key, so that the user is notified again when the rule is disabled. */
export function checkOwner(rule: AutomationRule, tokens: readonly TokenState[]): WorkCheck[] {
  const about = `rule ${rule.id} owner`
  const because = expiryWarning(rule, tokens)
  if (because === null) return rule.on ? [{ about, state: 'ok' }] : []
  return [{ ...identify(rule), about, text: `The rule “${rule.name}” will be disabled`, because }]
}

const identify = (rule: AutomationRule): Omit<Failure, 'text' | 'because'> => ({
  about: `rule ${rule.id}`,
  what: 'automation',
  target: rule.name,
  rule: { id: rule.id, name: rule.name },
  concerns: ruleResources(rule),
})

function describeFailure(rule: AutomationRule, because: string, hasRun: boolean): Failure {
  const { name, on, actions, problem } = rule
  const common = { ...identify(rule), because }
  const [action] = actions
  if (action?.kind === 'stack.deployNewest') {
    const { stack } = action
    const deploy = { ...common, what: 'deploy', target: stack } as const
    if (hasRun) return { ...deploy, text: `The newest commit of ${stack} is not deployed`, stack }
    // Also match `unknown`, because earlier releases stored repository errors without an error code.
    if (problem?.code === 'repository' || problem?.code === 'unknown')
      return { ...deploy, text: `Cannot check ${stack} for new commits` }
  }
  return {
    ...common,
    text: `The rule “${name}” ${hasRun ? 'failed' : on ? 'cannot run' : 'was disabled'}`,
    isBackup: on && actions.some(({ kind }) => kind.startsWith('backup.')),
  }
}
