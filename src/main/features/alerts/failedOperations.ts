// Finds operations whose most recent attempt failed. They are reported as alerts, so that users notice when
// unattended work, such as an automatic deploy, fails.
import { newCommitOf } from '../../../shared/apps/appStateLabels.ts'
import type { AlertRule } from '../../../shared/state/alert.ts'
import type { App, AppCommits } from '../../../shared/model/apps/app.ts'
import { auditEntryResources, type AuditEntry } from '../../../shared/model/audit.ts'
import type { StackResources } from '../../../shared/access/stackScope.ts'
import type { Operation } from '../../../shared/state/operation.ts'

export interface Failure {
  /** Identifies the target, so that repeated failures of the same target share a key. */
  readonly about: string
  readonly what: Extract<AlertRule['when'], { kind: 'failed' }>['what']
  readonly target: string
  readonly text: string
  readonly because: string | null
  readonly evidence?: string | undefined
  readonly startedAt?: string
  /** The stack whose newest commit is not deployed. The alert links to the stack's deploy plan. */
  readonly stack?: string
  /** Links the alert to the Backups page. */
  readonly isBackup?: boolean
  /** A suggested fix. Used if the alert has no page to link to. */
  readonly remedy?: string
  /** The automation rule that failed. */
  readonly rule?: { readonly id: string; readonly name: string }
  /** The affected resources. A stack-scoped token sees the alert only if it can access them. */
  readonly concerns?: StackResources
}

/** If a failed operation is never retried, its alert expires after this time. */
export const FAILURE_ALERT_DURATION_MS = 24 * 3_600_000

/**
 * The audit log's user name for automation rules. A failed rule raises its own alert, so its failed
 * operations do not raise another.
 */
export const RULE_USER = 'a rule'

const DEPLOY_ACTIONS = new Set([
  'stack.deploy',
  'stack.deployNewest',
  'stack.restore',
  'app.deploy',
  'app.switch',
])

/**
 * @param entries the audit log entries of failed operations, with at most one entry per target
 * @param commits the last known state of the apps' repositories
 */
export function findFailures(
  entries: readonly AuditEntry[],
  apps: readonly App[],
  commits: readonly AppCommits[],
  operations: readonly Operation[] = [],
): Failure[] {
  const undeployed = apps.flatMap((app): Failure[] => {
    const appCommits = commits.find((each) => each.app === app.name)
    // Only automatic deploys need an alert, because a user who deploys manually already sees the error.
    if (
      !app.autoDeploy ||
      appCommits === undefined ||
      appCommits.problem === null ||
      newCommitOf(app, appCommits) === null
    )
      return []
    const text = `${app.name}’s new commit has not been deployed`
    return [
      { about: `deploy ${app.name}`, what: 'deploy', target: app.name, text, because: appCommits.problem },
    ]
  })
  const failed = entries.map((entry): Failure => {
    const { what, target, text, outcome, detail } = entry
    const isDeploy = DEPLOY_ACTIONS.has(what)
    const isBackup = what.startsWith('backup.')
    return {
      about: `${isDeploy ? 'deploy' : 'operation'} ${target}`,
      what: isDeploy ? 'deploy' : isBackup ? 'automation' : 'operation',
      target,
      text: isDeploy
        ? `Deploying ${target} failed${outcome === 'rolledBack' ? ' and was rolled back' : ''}`
        : `${target}: could not ${text}`,
      because: detail === '' ? null : detail,
      evidence: operations.findLast(
        (each) =>
          each.connectionId === entry.connectionId &&
          each.action.kind === what &&
          each.target.name === target,
      )?.evidence,
      startedAt: entry.at,
      isBackup,
      concerns: auditEntryResources(entry),
    }
  })
  return [...new Map([...undeployed, ...failed].map((each) => [each.about, each])).values()]
}
