// Finds operations whose most recent attempt failed. They are reported as alerts, so that users notice when
// unattended work, such as an automatic deploy, fails.
import { action } from '#shared/actions/index.ts'
import { appsOf, newCommitOf } from '#shared/apps/appStateLabels.ts'
import type { AppCommits } from '#shared/model/apps/app.ts'
import { auditEntryResources, type AuditEntry } from '#shared/model/audit.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { AuditLog, FailureEntry } from '#core/store/auditLog.ts'
import { HARMLESS_ACTIONS, toKindSet } from './harmlessFailures.ts'
import { isFailure, type Failure, type WorkCheck } from './workCheck.ts'

/** If a failed operation is never retried, its alert expires after this time. */
export const FAILURE_ALERT_DURATION_MS = 24 * 3_600_000

/**
 * The audit log's user name for automation rules. A failed rule raises its own alert, so its failed
 * operations do not raise another.
 */
export const RULE_USER = 'a rule'

export const DEPLOY_ACTIONS = new Set([
  'stack.deploy',
  'stack.deployNewest',
  'stack.restore',
  'app.deploy',
  'app.switch',
])

/** These actions have reached their goal once their target is healthy. */
export const UPDATE_ACTIONS = toKindSet(
  'app.settings',
  'service.create',
  'service.edit',
  'service.image',
  'service.restart',
  'service.rollback',
  'service.scale',
  'stack.start',
  'volume.mount',
  'volume.unmount',
)

/** The audit log also has sessions, transfers and settings. A build changes no service, and its user sees the error. */
const TRACKED_ACTIONS = toKindSet(
  ...action.options.map(({ shape }) => shape.kind.value).filter((kind) => kind !== 'stack.build'),
)

interface FailureSources {
  readonly audit: AuditLog
  readonly state: Pick<ClusterState, 'synced' | 'services' | 'nodes'>
  /** The last known state of the apps' repositories. */
  readonly commits: readonly AppCommits[]
  readonly operations: readonly Operation[]
}

export function findFailures(connectionId: string, sources: FailureSources): WorkCheck[] {
  const attempts = listFailures(sources.audit, connectionId).flatMap((entry): WorkCheck | [] => {
    if (entry.who === RULE_USER) return []
    if (entry.failure.end === undefined) return describeFailure(entry, sources.operations)
    return entry.failure.end === 'recovered' ? { about: keyOf(entry), state: 'ok' } : []
  })
  // Of several checks of one target, the worst counts.
  const rank = (check: WorkCheck): number => (isFailure(check) ? 2 : Number(check.state === 'unknown'))
  const checks = [...checkAutoDeploys(sources), ...attempts].sort((a, b) => rank(a) - rank(b))
  return [...new Map(checks.map((each) => [each.about, each])).values()]
}

export const listOpenFailures = (audit: AuditLog, connectionId: string): FailureEntry[] =>
  listFailures(audit, connectionId).filter(({ failure }) => failure.end === undefined)

/** Whether the stack has recovered from a deploy that failed after `since`. */
export const hasDeployRecovered = (
  audit: AuditLog,
  connectionId: string,
  stack: string,
  since: string,
): boolean =>
  listFailures(audit, connectionId).some(
    (entry) => keyOf(entry) === `deploy ${stack}` && entry.at >= since && entry.failure.end === 'recovered',
  )

const getExpiryTime = (): string => new Date(Date.now() - FAILURE_ALERT_DURATION_MS).toISOString()
const hasFailed = ({ outcome }: AuditEntry): boolean => outcome === 'failed' || outcome === 'rolledBack'
const keyOf = ({ what, target }: AuditEntry): string =>
  `${DEPLOY_ACTIONS.has(what) ? 'deploy' : 'operation'} ${target}`

/** Returns the latest failure of each target. Its `end` also reflects the later operations. */
function listFailures(audit: AuditLog, connectionId: string): FailureEntry[] {
  const entries = audit
    .listFromFailures(connectionId, getExpiryTime(), RULE_USER)
    .filter(({ what, failure }) => TRACKED_ACTIONS.has(what) && failure.isHarmless !== true)
  const latest = new Map(entries.filter(hasFailed).map((each) => [keyOf(each), each]))
  return [...latest.values()].flatMap((entry) => {
    if (entry.who === RULE_USER ? entry.what !== 'stack.deployNewest' : entry.at <= getExpiryTime()) return []
    // A paused update is reported as its service's problem, but its cause replaces that of an earlier attempt.
    const { detail } =
      entries.findLast(
        (each) =>
          each.id > entry.id &&
          each.outcome === 'paused' &&
          keyOf(each) === keyOf(entry) &&
          DEPLOY_ACTIONS.has(each.what),
      ) ?? entry
    const successes = entries.filter(
      ({ id, target, outcome }) => id > entry.id && target === entry.target && outcome === 'converged',
    )
    return {
      ...entry,
      detail,
      failure: { ...entry.failure, end: entry.failure.end ?? findEnd(entry, successes) },
    }
  })
}

const removesTarget = ({ what }: AuditEntry): boolean =>
  what.endsWith('.remove') || what === 'compose.restore'

function findEnd({ what }: AuditEntry, successes: readonly AuditEntry[]): FailureEntry['failure']['end'] {
  const retries = [DEPLOY_ACTIONS, UPDATE_ACTIONS].find((kinds) => kinds.has(what)) ?? new Set([what])
  if (successes.some((each) => retries.has(each.what))) return 'recovered'
  // Other failures are outdated by a later change. A restart, however, replaces neither a deploy nor a backup.
  const needsRetry = DEPLOY_ACTIONS.has(what) || what.startsWith('backup.')
  const isChange = (each: AuditEntry) => !HARMLESS_ACTIONS.has(each.what) && each.what !== 'backup.create'
  return successes.some((each) => removesTarget(each) || (!needsRetry && isChange(each)))
    ? 'removed'
    : undefined
}

function describeFailure(entry: FailureEntry, operations: readonly Operation[]): Failure {
  const { what, target, outcome, detail, failure } = entry
  const isDeploy = DEPLOY_ACTIONS.has(what)
  const isBackup = what.startsWith('backup.')
  const title = isDeploy ? `Deploying ${target}` : (failure.title ?? `An operation on ${target}`)
  return {
    about: keyOf(entry),
    what: isDeploy ? 'deploy' : isBackup ? 'automation' : 'operation',
    target,
    text: `${title} failed${outcome === 'rolledBack' ? ' and was rolled back' : ''}`,
    // A stack's result starts with `service: `, and the service's own result may have another colon.
    because: (isDeploy ? detail.replace(/^(\S+_\S+): (?=[A-Z])/, '$1 failed. ') : detail) || null,
    evidence: operations.findLast(
      (each) =>
        each.connectionId === entry.connectionId && each.action.kind === what && each.target.name === target,
    )?.evidence,
    startedAt: entry.at,
    services: failure.services,
    isBackup,
    concerns: auditEntryResources(entry),
  }
}

/** Only automatic deploys need an alert, because a user who deploys manually already sees the error. */
function checkAutoDeploys({ state, commits, operations }: FailureSources): WorkCheck[] {
  if (!state.synced || commits.length === 0)
    return commits.map(({ app }) => ({ about: `deploy ${app}`, state: 'unknown' }))
  const byApp = new Map(commits.map((each) => [each.app, each]))
  const services = [...state.services.values()].filter(({ name }) => byApp.has(name))
  return appsOf(services, state.nodes.values()).flatMap((app): WorkCheck | [] => {
    const about = `deploy ${app.name}`
    const known = byApp.get(app.name)
    if (!app.autoDeploy || known === undefined) return []
    // An old version must not make an expired failure look like a recovery.
    if (newCommitOf(app, known) === null)
      return (app.versions[0]?.at ?? '') > getExpiryTime() ? { about, state: 'ok' } : []
    const isDeploying = operations.some(
      (each) => each.state === 'running' && each.target.id === app.serviceId,
    )
    if (known.problem === null) return isDeploying ? { about, state: 'unknown' } : []
    const text = `${app.name}’s new commit has not been deployed`
    return { about, what: 'deploy', target: app.name, text, because: known.problem }
  })
}
