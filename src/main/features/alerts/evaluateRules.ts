// Evaluates the alert rules against a snapshot of a cluster.
import type { AlertRule } from '../../../shared/state/alert.ts'
import type { ClusterHealth, HealthReason } from '../../../shared/state/cluster.ts'
import type { TaskMetrics } from '../../../shared/model/metrics.ts'
import type { Service } from '../../../shared/model/swarm/service.ts'
import { serviceSeverity } from '../../../shared/services/serviceSeverity.ts'
import { memoize } from '../../../shared/util/memoize.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { isSiteRecoveryUnknown } from '../../core/state/health/siteFindings.ts'
import type { MetricsSnapshot } from '../metrics/index.ts'
import type { AlertDetails } from './alertStore.ts'
import type { Failure } from './workCheck.ts'
import { UNREACHABLE_KEY } from './problemKey.ts'

export interface Observation {
  readonly rule: AlertRule
  /** Identifies the problem, even if its text changes. */
  readonly key: string
  readonly details: AlertDetails
  /** The kind of cluster health problem, such as `nodeDown`. Only set for rules that watch cluster health. */
  readonly finding?: Finding
}
type Finding = ClusterHealth['reasons'][number]['kind']

export interface Evaluation {
  readonly active: readonly Observation[]
  /**
   * Returns true if the problem with this key cannot be evaluated right now. Its alert then neither fires nor
   * resolves.
   */
  readonly isUnknown: (key: string) => boolean
}

export interface ClusterSnapshot {
  readonly name: string
  readonly state: ClusterState
  readonly health: ClusterHealth | null
  /** Null if no metrics are being collected. */
  readonly metrics: MetricsSnapshot | null
  /** Operations that failed and have not succeeded since. */
  readonly failures: () => readonly Failure[]
}

const METRIC_LABELS = { cpu: 'CPU', memory: 'memory', disk: 'disk' } as const
export const MAX_METRICS_AGE_MS = 3 * 60_000

export function evaluateRules(
  rules: readonly AlertRule[],
  snapshot: ClusterSnapshot,
  now: number,
): Evaluation {
  const { state } = snapshot
  const isUnreachable = state.link.state === 'reconnecting' || (state.link.state === 'failed' && state.synced)
  const isConnected = state.link.state === 'connected' && state.problem === null && snapshot.health !== null
  const getUsage = createUsageLookup(snapshot, now)
  const active = rules
    .filter(({ on }) => on)
    .flatMap((rule) => {
      const { when } = rule
      if (when.kind === 'away') return isUnreachable ? [observeUnreachable(rule, snapshot)] : []
      if (when.kind === 'failed') return observeFailures(rule, when, snapshot)
      if (when.kind === 'self' || !isConnected) return []
      return (
        when.kind === 'figure'
          ? observeUsage(rule, when, snapshot, getUsage)
          : observeFindings(rule, when, snapshot)
      ).filter(({ details }) => isInRuleScope(rule, details, state))
    })
  const kinds = new Map(rules.map(({ id, when }) => [id, when]))
  return {
    active,
    isUnknown: (key) => {
      const [ruleId = '', subject = '', topic] = key.split(' ')
      const when = kinds.get(ruleId)
      if (when?.kind === 'away') return state.link.state === 'connecting'
      // A drop in backup size is reported only while a service uses the data.
      if (when?.kind === 'failed' && subject === 'backup' && topic === 'undersized') return !state.synced
      if (when?.kind === 'failed' || when?.kind === 'self') return false
      if (!isConnected) return true
      // An outage replaces the finding about a paused update, but does not resolve it.
      const service = topic === 'updatePaused' ? state.services.get(subject) : undefined
      if (service?.update.state.endsWith('paused')) return serviceSeverity(service) === 'critical'
      if (topic === 'siteDown' || topic === 'siteCertificate') return isSiteRecoveryUnknown(state, subject)
      return (
        when?.kind === 'figure' &&
        (state.nodes.has(subject) || state.services.has(subject)) &&
        getUsage(subject, when.figure) === null
      )
    },
  }
}

/**
 * The result of a check on Swarmdeck itself, or null if there is no problem. Results with different `subject`
 * values raise separate alerts.
 */
export type SelfCheck =
  | (Pick<AlertDetails, 'severity' | 'text' | 'because' | 'remedy'> & { readonly subject?: string })
  | 'unknown'
  | null
export type SelfChecks = Readonly<Record<Condition<'self'>['what'], SelfCheck>>

/**
 * Evaluates the rules that monitor Swarmdeck itself. While offline, checks that need the network are skipped.
 */
export function evaluateSelfRules(
  rules: readonly AlertRule[],
  checks: SelfChecks,
  isOffline: boolean,
): Evaluation {
  const checkOf = ({ when }: AlertRule): SelfCheck => {
    if (when.kind !== 'self') return null
    return isOffline && when.what !== 'downtime' ? 'unknown' : checks[when.what]
  }
  return {
    active: rules.flatMap((rule) => {
      const check = rule.on ? checkOf(rule) : null
      if (check === null || check === 'unknown') return []
      const { subject = 'self', ...found } = check
      return [{ rule, key: `${rule.id} ${subject}`, details: { ...found, ruleName: rule.name, link: null } }]
    }),
    isUnknown: (key) => rules.some((rule) => key.startsWith(`${rule.id} `) && checkOf(rule) === 'unknown'),
  }
}

const observeUnreachable = (rule: AlertRule, { name, state: { link } }: ClusterSnapshot): Observation => ({
  rule,
  key: `${rule.id} ${UNREACHABLE_KEY}`,
  details: {
    ruleName: rule.name,
    severity: 'critical',
    text: `${name} is unreachable`,
    because: link.state === 'reconnecting' || link.state === 'failed' ? link.error.message : null,
    remedy: 'Swarmdeck keeps trying to reconnect. The swarm itself may still be running normally.',
    link: null,
  },
})

type Condition<K extends AlertRule['when']['kind']> = Extract<AlertRule['when'], { kind: K }>

const observeFindings = (
  rule: AlertRule,
  { findings: kinds }: Condition<'finding'>,
  { health }: ClusterSnapshot,
): Observation[] =>
  (health?.reasons ?? [])
    .filter(({ kind }) => kinds.includes(kind) || (kind === 'nodeLeft' && kinds.includes('nodeDown')))
    .map(({ kind, severity, text, because, evidence, remedy, link, subject }) => ({
      rule,
      key: `${rule.id} ${getFindingKey({ kind, link, subject })}`,
      finding: kind,
      details: {
        ruleName: rule.name,
        severity,
        text: capitalizeUnlessName(text, link),
        because,
        evidence: evidence ?? undefined,
        remedy,
        link,
      },
    }))

/**
 * Maps related node problems to `nodeDown`, so that one outage raises one alert. Docker reports a failing
 * manager first as unreachable and then as down. During recovery, the order is reversed. A node that left
 * the swarm also appears as down at first.
 */
export const toAlertTopic = (kind: Finding): Finding =>
  kind === 'managerUnreachable' || kind === 'nodeLeft' ? 'nodeDown' : kind

export const getFindingKey = ({
  kind,
  link,
  subject,
}: Pick<HealthReason, 'kind' | 'link' | 'subject'>): string =>
  `${link?.id ?? subject ?? 'cluster'} ${toAlertTopic(kind)}`

const observeFailures = (
  rule: AlertRule,
  { what: usage }: Condition<'failed'>,
  { failures }: ClusterSnapshot,
): Observation[] =>
  failures()
    .filter((each) => each.what === usage)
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
      remedy: 'Open the Backups page to check the destinations and see which backups are missing.',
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
    : [...services.values()].map(({ id, name }) => ({ kind: 'service', id, name }))

/**
 * Returns the resource usage of a node or service as a percentage of its limit, or null if unknown. For a
 * service, the busiest task is used.
 */
type UsageLookup = (id: string, metric: Condition<'figure'>['figure']) => number | null

function observeUsage(
  rule: AlertRule,
  { of, figure: metric, over }: Condition<'figure'>,
  { state }: ClusterSnapshot,
  getUsage: UsageLookup,
): Observation[] {
  return subjectsOf(of, state).flatMap((link): Observation[] => {
    const percent = getUsage(link.id, metric)
    if (percent === null || percent < over) return []
    const usage = `${Math.floor(percent)}% of ${of === 'node' ? 'its' : 'the'} ${METRIC_LABELS[metric]}`
    return [
      {
        rule,
        key: `${rule.id} ${link.id}`,
        details: {
          ruleName: rule.name,
          severity: percent >= 95 && of === 'node' ? 'critical' : 'degraded',
          text: `${link.name} uses ${usage}${of === 'node' ? '' : ' available to it'}`,
          because: null,
          remedy:
            of === 'service'
              ? 'Increase the service’s limit, or find the cause of the load.'
              : metric === 'disk'
                ? 'Open the Details tab on the node’s page to see disk usage and free up space.'
                : null,
          link,
        },
      },
    ]
  })
}

export function createUsageLookup(
  { metrics, state: { nodes, services } }: ClusterSnapshot,
  now: number,
): UsageLookup {
  const byNode = new Map((metrics?.nodes ?? []).map((node) => [node.nodeId, node]))
  const isFresh = (at: string | undefined): boolean =>
    at !== undefined && now - Date.parse(at) <= MAX_METRICS_AGE_MS
  return (id, metric) => {
    if (nodes.has(id)) {
      const node = byNode.get(id)
      // Ignore the metrics of a node that is down, because they are out of date.
      if (node === undefined || !isFresh(node.at) || nodes.get(id)?.state !== 'ready') return null
      if (metric === 'cpu') return node.cpuPercent
      return metric === 'memory'
        ? toPercent(node.memoryUsed, node.memoryTotal)
        : toPercent(node.diskUsed, node.diskTotal)
    }
    if (metrics === null || metric === 'disk' || !isFresh(metrics.at)) return null
    return highestUsage(metrics.tasks, services, nodes)[metric].get(id) ?? null
  }
}

/** The highest usage percentage among each service's tasks, by service id. */
const highestUsage = memoize(
  (tasks: MetricsSnapshot['tasks'], services: ClusterState['services'], nodes: ClusterState['nodes']) => {
    const highest = { cpu: new Map<string, number>(), memory: new Map<string, number>() }
    for (const task of tasks) {
      const service = services.get(task.serviceId)
      if (service === undefined) continue
      for (const metric of ['cpu', 'memory'] as const) {
        const getUsage = getTaskUsagePercent(service, task, nodes, metric)
        if (getUsage !== null && getUsage > (highest[metric].get(service.id) ?? -1))
          highest[metric].set(service.id, getUsage)
      }
    }
    return highest
  },
)

/** Returns usage as a percentage of the task's limit, or of the node's capacity if the task has no limit. */
export function getTaskUsagePercent(
  { cpuLimit }: Pick<Service, 'cpuLimit'>,
  task: TaskMetrics,
  nodes: ClusterState['nodes'],
  metric: 'cpu' | 'memory',
): number | null {
  const node = nodes.get(task.nodeId)
  return metric === 'cpu'
    ? toPercent(task.cpuPercent, (cpuLimit || (node?.nanoCpus ?? 0)) / 1e7)
    : toPercent(task.memoryUsed, task.memoryLimit ?? node?.memoryBytes ?? null)
}

const toPercent = (getUsage: number | null, total: number | null): number | null =>
  getUsage === null || !total ? null : (100 * getUsage) / total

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
