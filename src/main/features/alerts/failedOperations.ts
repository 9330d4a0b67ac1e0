// Finds operations whose most recent attempt failed. They are reported as alerts, so that users notice when
// unattended work, such as an automatic deploy, fails.
import { newCommitOf } from '../../../shared/apps/appStateLabels.ts'
import type { App, AppCommits } from '../../../shared/model/apps/app.ts'
import { auditEntryResources, type AuditEntry } from '../../../shared/model/audit.ts'
import type { Operation } from '../../../shared/state/operation.ts'
import type { Failure } from './workCheck.ts'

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
