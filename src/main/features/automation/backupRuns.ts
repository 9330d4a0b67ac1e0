// Tells the backups of a rule apart from its other actions, which are never repeated.
import type { Action, ActionOf } from '#shared/actions/index.ts'
import type { AutomationRule, AutomationRun } from '#shared/state/automation.ts'

export const isBackupRule = ({ actions }: AutomationRule): boolean =>
  actions.some(({ kind }) => kind === 'backup.create')

export const isBackupAction = (action: Action): action is ActionOf<'backup.create' | 'backup.test'> =>
  action.kind === 'backup.create' || action.kind === 'backup.test'

export const isRetry = ({ trigger, dueBackup }: Pick<AutomationRun, 'trigger' | 'dueBackup'>): boolean =>
  trigger !== 'manual' && (dueBackup?.retries ?? 0) > 0

/** If the run did not record which actions failed, all of them count as failed. */
export function getRunErrors(
  rule: AutomationRule,
  run: AutomationRun | null,
): NonNullable<AutomationRun['errors']> {
  if (run?.outcome !== 'failed') return {}
  if (!isBackupRule(rule)) return { other: run.detail }
  if (run.isBackedUp === true) return { other: getRunErrors(rule, { ...run, isBackedUp: false }).other }
  if (run.errors !== undefined) return run.errors
  const backups = rule.actions.filter(isBackupAction)
  const backup = { destination: backups[0]?.destination ?? '', message: run.detail }
  if (backups.length === rule.actions.length) return { backup }
  return { backup, other: isRetry(run) ? run.dueBackup?.otherError : run.detail }
}

/** Returns null if the run did not fail, or if a later backup has made up for it. */
export function findRunError(rule: AutomationRule, run: AutomationRun | null): string | null {
  if (run?.outcome !== 'failed') return null
  return run.isBackedUp === true
    ? (getRunErrors(rule, run).other ?? null)
    : (run.errors?.backup?.message ?? run.detail)
}

/** Actions on both sides of a backup may suspend writes. Without them, a backup could save inconsistent data. */
export function needsOtherActions({ actions }: AutomationRule): boolean {
  const others = actions.flatMap((each, index) => (isBackupAction(each) ? [] : index))
  return actions.slice(others[0] ?? 0, others.at(-1) ?? 0).some(isBackupAction)
}

/** Returns the scheduled backup that the run left unfinished, unless the user stopped it. */
export function getDueBackup(rule: AutomationRule, run: AutomationRun | null): AutomationRun['dueBackup'] {
  const { backup, other } = getRunErrors(rule, run)
  if (run?.dueBackup === undefined || backup === undefined || backup.isStoppedByUser === true)
    return undefined
  return {
    ...run.dueBackup,
    failingSince: run.dueBackup.failingSince ?? run.endedAt ?? run.beganAt,
    otherError: other,
  }
}
