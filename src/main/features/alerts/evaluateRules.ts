// Evaluates the alert rules against a snapshot of a cluster.
import { isLimitedByInodes, selectFullerDisk } from '#shared/state/diskPercent.ts'
import { findPinnedNode } from '#shared/databases/databaseStateLabels.ts'
import { isTaskProblem } from '#shared/services/serviceSeverity.ts'
import { assertNever } from '#shared/errors.ts'
import { isJob, type Service } from '#shared/model/swarm/service.ts'
import type { AlertRule } from '#shared/state/alert.ts'
import type { ClusterHealth } from '#shared/state/cluster.ts'
import type { Operation } from '#shared/state/operation.ts'
import { summarizeProblem } from '#shared/state/summarizeProblem.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { FindingKind } from '#shared/state/findingKinds.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { MAX_DOWNTIME_MS } from '#core/state/health/downtime.ts'
import { getFindingKey, toAlertTopic } from '#core/state/health/finding.ts'
import { describeDataDiskFix } from '#core/state/health/fullDisk.ts'
import { groupProblems } from '#core/state/health/groupProblems.ts'
import { clusterHealth, describeLostQuorum } from '#core/state/health/health.ts'
import type { MetricsSnapshot } from '../metrics/index.ts'
import type { AlertDetails } from './alertStore.ts'
import { createEvaluation, type Evaluation, type FailingCheck, type Recovery } from './observation.ts'
import type { ClusterObservation } from './observeCluster.ts'
import { observeRecovery, observeResumed } from './observeRecovery.ts'
import { findCrashLoopEnd, readOutageTimes } from './outageTimes.ts'
import { UNREACHABLE_KEY } from './problemKey.ts'
import { createUsageLookup, type UsageLookup } from './usageLookup.ts'
import { isFailure, type Failure, type WorkCheck } from './workCheck.ts'

export interface ClusterSnapshot {
  readonly name: string
  /** Unless this is `ok`, the state and health are outdated. */
  readonly connection: ClusterObservation
  readonly state: ClusterState
  readonly health: ClusterHealth | null
  /** Null if no metrics are being collected. */
  readonly metrics: MetricsSnapshot | null
  readonly failures: () => readonly WorkCheck[]
  readonly operations?: () => ReadonlyArray<Pick<Operation, 'state' | 'target'>>
}

const METRIC_LABELS = { cpu: 'CPU', memory: 'memory', disk: 'disk' } as const
/** A paused update often turns out to be a crash loop within this time. Waiting avoids a second alert. */
const PAUSE_DELAY_MS = 30_000
/** Connecting, a restart of Docker and a leader election all take less time. */
const UNREADABLE_DELAY_MS = 60_000
const MIN_DELAYS_MS: Partial<Record<FindingKind, number>> = {
  updatePaused: PAUSE_DELAY_MS,
  quorumLost: UNREADABLE_DELAY_MS,
}

/** A failure can look final for one poll, until Swarm creates the next task. */
export const FINAL_FAILURE_DELAY_MS = 10_000

export function evaluateRules(
  rules: readonly AlertRule[],
  snapshot: ClusterSnapshot,
  now: number,
): Evaluation {
  const { state, connection } = snapshot
  if (connection.state === 'removed') return { failing: [], observe: () => 'removed' }
  const getUsage = createUsageLookup(snapshot, now)
  const enabled = rules.filter(({ on }) => on)
  const failing = enabled.flatMap((rule) => {
    const { when } = rule
    if (when.kind === 'failed') return observeFailures(rule, when, snapshot)
    if (when.kind === 'self' || when.kind === 'away' || connection.state !== 'ok') return []
    return (
      when.kind === 'figure'
        ? observeUsage(rule, when, snapshot, getUsage)
        : observeFindings(rule, when, snapshot, now)
    ).filter(({ details }) => isInRuleScope(rule, details, state))
  })
  const evaluation = createEvaluation(
    rules,
    [...observeConnection(enabled, connection), ...failing],
    (rule, subject) => observeOther(rule, subject, snapshot, getUsage, now),
  )
  return { ...evaluation, findEnd: (key) => findCrashLoopEnd(key, state) }
}

/** Checks a subject for which the rule has found no failure. */
function observeOther(
  rule: AlertRule,
  subject: string,
  { connection, state, health, failures }: ClusterSnapshot,
  getUsage: UsageLookup,
  now: number,
): Recovery {
  const { when } = rule
  if (when.kind === 'failed') {
    const check = failures().find(({ about }) => about === subject)
    if (check === undefined) return observeResumed(subject, connection.state === 'ok' ? state : null)
    return isFailure(check) ? 'removed' : check.state
  }
  if (connection.state !== 'ok' || health === null) return 'unknown'
  const [id = '', topic] = subject.split(' ')
  const service = state.services.get(id)
  const name = service?.name ?? state.nodes.get(id)?.hostname
  const link = name === undefined ? null : ({ kind: service ? 'service' : 'node', id, name } as const)
  // The user can change a rule's condition and scope while its alert is open.
  switch (when.kind) {
    case 'self':
      return 'removed'
    case 'away':
      return subject === UNREACHABLE_KEY ? 'ok' : 'removed'
    case 'figure':
      if (link === null || topic !== undefined || !isInRuleScope(rule, { link }, state)) return 'removed'
      if (service?.desired === 0) return 'removed'
      return getUsage(id, when.figure) === null ? 'unknown' : 'ok'
    case 'finding': {
      const kind = when.findings.find((each) => toAlertTopic(each) === topic)
      if (kind === undefined || !isInRuleScope(rule, { link }, state)) return 'removed'
      return listFindingKeys(health).has(subject)
        ? 'unknown'
        : observeRecovery(kind, id, state, getUsage, now)
    }
  }
  return assertNever(when)
}

const listFindingKeys = memoize(({ reasons }: ClusterHealth) => new Set(reasons.map(getFindingKey)))

/** Raises one alert for a cluster that cannot be read, instead of one for each check that needs it. */
function observeConnection(rules: readonly AlertRule[], connection: ClusterObservation): FailingCheck[] {
  if (connection.state !== 'failing') return []
  const { cause, details } = connection
  const toCheck = (rule: AlertRule, subject: string): FailingCheck => ({
    rule,
    key: `${rule.id} ${subject}`,
    details: { ...details, ruleName: rule.name, severity: 'critical', link: null },
    minDelayMs: cause === 'unreachable' ? 0 : UNREADABLE_DELAY_MS,
  })
  const quorumRules = rules.filter(
    ({ when, only }) => when.kind === 'finding' && when.findings.includes('quorumLost') && only.length === 0,
  )
  return cause === 'noQuorum' && quorumRules.length > 0
    ? quorumRules.map((rule) => toCheck(rule, getFindingKey({ kind: 'quorumLost', link: null })))
    : rules.flatMap((rule) => (rule.when.kind === 'away' ? toCheck(rule, UNREACHABLE_KEY) : []))
}

type Condition<K extends AlertRule['when']['kind']> = Extract<AlertRule['when'], { kind: K }>

function findOnlyNode(serviceId: string, { services, nodes }: ClusterSnapshot['state']): string | undefined {
  const service = services.get(serviceId)
  const node = service?.constraints.length ? findPinnedNode(service, nodes.values()) : undefined
  // The message about a drained node may have been only a warning, so it does not cover the service.
  return node?.availability === 'drain' ? undefined : node?.id
}

/** The default rule for missing replicas waits for Swarm to replace them. The user's own rules keep their delay. */
function getMaxDelayMs(rule: AlertRule, service: Service | undefined): number {
  if (rule.id !== 'replicas' || service === undefined) return Infinity
  if (service.reason?.final || service.reason?.needsRestart) return FINAL_FAILURE_DELAY_MS
  return isJob(service) ? MAX_DOWNTIME_MS : Infinity
}

const observeFindings = (
  rule: AlertRule,
  { findings: kinds }: Condition<'finding'>,
  { name, health, state, operations }: ClusterSnapshot,
  now: number,
): FailingCheck[] =>
  (health?.reasons ?? [])
    .filter(({ kind }) => kinds.includes(kind) || (kind === 'nodeLeft' && kinds.includes('nodeDown')))
    .map(({ kind, severity, text, because, evidence, remedy, link, subject, cause }) => ({
      rule,
      key: `${rule.id} ${getFindingKey({ kind, link, subject })}`,
      finding: kind,
      minDelayMs: MIN_DELAYS_MS[kind] ?? 0,
      maxDelayMs: getMaxDelayMs(rule, state.services.get(link?.id ?? '')),
      ...readOutageTimes(kind, link?.id ?? '', state, now, operations?.()),
      isCausedByTasks: kind === 'siteDown' && cause === 'service',
      pinnedTo: isTaskProblem({ kind }) ? findOnlyNode(link?.id ?? '', state) : undefined,
      details: {
        ruleName: rule.name,
        severity,
        text: kind === 'quorumLost' ? describeLostQuorum(name) : capitalizeUnlessName(text, link),
        impact: toAlertTopic(kind) === 'nodeDown' ? listNodeImpacts(state).get(link?.id ?? '') : undefined,
        because,
        evidence: evidence ?? undefined,
        remedy,
        link,
      },
    }))

/** Overview's second line for each node that is down, by node ID. */
const listNodeImpacts = memoize((state: ClusterState) => {
  const groups = groupProblems(state, clusterHealth(state), { reported: [], mutes: new Map(), alerts: [] })
  return new Map(
    groups.flatMap(({ row }) => {
      const outage = row.problems.find(({ key }) => key === `${row.id} nodeDown`)
      // The summary would omit a manager's changed address, which has its own row but no alert.
      if (outage === undefined || state.goneAddress) return []
      const problems = [outage, ...row.problems.filter((each) => each !== outage)]
      const summary = summarizeProblem({ ...row, problems })
      return [[row.id, { summary, serviceIds: row.affected.map(({ id }) => id) }]]
    }),
  )
})

const observeFailures = (
  rule: AlertRule,
  { what }: Condition<'failed'>,
  { failures }: ClusterSnapshot,
): FailingCheck[] =>
  failures()
    .filter(isFailure)
    .filter((each) => each.what === what)
    .filter(({ target }) => rule.only.length === 0 || rule.only.includes(target))
    .map((failure) => ({
      rule,
      key: `${rule.id} ${failure.about}`,
      details: { ruleName: rule.name, ...toFailureDetails(failure) },
    }))

export const toFailureDetails = (failure: Failure): Omit<AlertDetails, 'ruleName'> => ({
  severity: 'degraded',
  text: failure.text,
  because: failure.because,
  evidence: failure.evidence,
  concerns: failure.concerns,
  ...getSuggestedFix(failure),
})

function getSuggestedFix({ stack, isBackup, rule, remedy }: Failure): Pick<AlertDetails, 'remedy' | 'link'> {
  if (stack !== undefined)
    return {
      remedy: 'Review the plan and deploy the stack manually.',
      link: { kind: 'stack', id: stack, name: stack },
    }
  if (isBackup === true)
    return {
      remedy: remedy ?? 'Open the Backups page to check the destinations and see which backups are missing.',
      link: { kind: 'backups', id: 'backups', name: 'Backups' },
    }
  if (rule !== undefined)
    return {
      remedy: 'See the rule’s run history for details.',
      link: { kind: 'rule', id: rule.id, name: rule.name },
    }
  return { remedy: remedy ?? 'See the Activity page for details.', link: null }
}

/**
 * Capitalizes the first word. If that word is the name of the affected node or service, it keeps its case.
 */
const capitalizeUnlessName = (text: string, link: AlertDetails['link']): string =>
  link !== null && text.startsWith(link.name) ? text : text.charAt(0).toUpperCase() + text.slice(1)

export const subjectsOf = (
  of: 'node' | 'service',
  { nodes, services }: ClusterState,
): NonNullable<AlertDetails['link']>[] =>
  of === 'node'
    ? [...nodes.values()].map(({ id, hostname: name }) => ({ kind: 'node', id, name }))
    : listServiceLinks(services)

const listServiceLinks = memoize((services: ClusterState['services']) =>
  [...services.values()].map(({ id, name }) => ({ kind: 'service' as const, id, name })),
)

function observeUsage(
  rule: AlertRule,
  { of, figure: metric, over }: Condition<'figure'>,
  { state, metrics }: ClusterSnapshot,
  getUsage: UsageLookup,
): FailingCheck[] {
  const describeUrgency = (disk?: ReturnType<typeof selectFullerDisk>): string | null => {
    if (disk && isLimitedByInodes(disk)) return 'it has too many files, and is running out of inodes'
    if (disk?.diskTotal) return `${formatPreciseBytes(disk.diskTotal - (disk.diskUsed ?? 0))} is free`
    return rule.minutes === 0 ? null : `it has been above ${over}% for at least ${rule.minutes} min`
  }
  const isOver = ({ id }: { id: string }): boolean => (getUsage(id, metric) ?? -1) >= over
  return subjectsOf(of, state)
    .filter(isOver)
    .map((link): FailingCheck => {
      const percent = getUsage(link.id, metric) ?? 0
      const node = metric === 'disk' ? metrics?.nodes.find(({ nodeId }) => nodeId === link.id) : undefined
      const disk = node && selectFullerDisk(node)
      const dataPath = disk === node?.dataDisk ? disk?.diskPath : undefined
      const usage = `${Math.floor(percent)}% of ${of === 'node' ? 'its' : 'the'} ${METRIC_LABELS[metric]}${dataPath ? ` at ${dataPath}` : ''}`
      return {
        rule,
        key: `${rule.id} ${link.id}`,
        details: {
          ruleName: rule.name,
          severity: percent >= 95 && of === 'node' ? 'critical' : 'degraded',
          text: `${link.name} uses ${usage}${of === 'node' ? '' : ' available to it'}`,
          because: describeUrgency(disk),
          remedy:
            of === 'service'
              ? 'Increase the service’s limit, or find the cause of the load.'
              : dataPath
                ? describeDataDiskFix(link.name, dataPath)
                : metric === 'disk'
                  ? 'Open the Details tab on the node’s page to see disk usage and free up space.'
                  : null,
          link,
        },
      }
    })
}

export function isInRuleScope(
  { only }: AlertRule,
  { link }: Pick<AlertDetails, 'link'>,
  { services }: ClusterState,
): boolean {
  if (only.length === 0) return true
  if (link === null) return false
  const stack = link.kind === 'service' ? (services.get(link.id)?.stack ?? null) : null
  return only.includes(link.name) || (stack !== null && only.includes(stack))
}
