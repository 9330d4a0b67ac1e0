// Estimates how often an alert rule would have fired. Metric rules are evaluated against recorded metrics.
// For other rules, past alerts are counted.
import { NO_CLUSTER, type AlertRule, type RulePreview } from '#shared/state/alert.ts'
import type { MetricsHistory, MetricsSubject } from '#shared/model/metrics.ts'
import { DAY_MS, MINUTE_MS } from '#shared/util/unitSizes.ts'
import type { AlertStore } from './alertStore.ts'
import { toAlertTopic } from '#core/state/health/finding.ts'
import { isInRuleScope, subjectsOf, type ClusterSnapshot } from './evaluateRules.ts'
import { createUsageLookup } from './usageLookup.ts'
import { parseAlertKey } from './problemKey.ts'

type History = Pick<MetricsHistory, 'times' | 'cpu' | 'memory' | 'disk'>
type MetricRule = AlertRule & { readonly when: { readonly kind: 'figure' } }

export interface PreviewDeps {
  readonly alertStore: Pick<AlertStore, 'settings' | 'listHistory'>
  readonly cluster: ClusterSnapshot & { readonly id: string }
  readonly readHistory: (subject: MetricsSubject, range: 'twoDays' | 'week') => Promise<History>
}

/** Limits the services in a preview, because reading the history of thousands of services would be slow. */
const MAX_SERVICES = 10

export const previewRule = async (rule: AlertRule, deps: PreviewDeps, now: number): Promise<RulePreview> =>
  isMetricRule(rule)
    ? previewFromMetrics(rule, deps, now)
    : { ...previewFromAlerts(rule, deps, now), basis: 'past alerts', highest: null }

const isMetricRule = (rule: AlertRule): rule is MetricRule => rule.when.kind === 'figure'

async function previewFromMetrics(
  rule: MetricRule,
  { cluster, readHistory }: PreviewDeps,
  now: number,
): Promise<RulePreview> {
  const { of, figure: metric, over: threshold } = rule.when
  const { state } = cluster
  const getUsage = createUsageLookup(cluster, now)
  const all = subjectsOf(of, state).filter((link) => isInRuleScope(rule, { link }, state))
  const subjects =
    of === 'node'
      ? all
      : all
          .map((link) => ({ link, percent: getUsage(link.id, metric) ?? 0 }))
          .sort((one, other) => other.percent - one.percent)
          .slice(0, MAX_SERVICES)
          .map(({ link }) => link)
  const results = await Promise.all(
    subjects.map(async ({ id, name }) => {
      const total = getCapacity(cluster, of, metric, id)
      const read = async (range: 'twoDays' | 'week'): Promise<Percents> => {
        const { times, [metric]: lines } = await readHistory({ kind: of, id }, range)
        // For a service, the first series is the total of all its tasks.
        const [combined, ...tasks] = lines
        const rows = of === 'service' && tasks.length > 0 ? tasks : combined === undefined ? [] : [combined]
        const percents = times.map((_, at) => {
          const samples = rows.flatMap(({ values }) => values[at] ?? [])
          return samples.length === 0 || !total ? null : (100 * Math.max(...samples)) / total
        })
        return { times, percents }
      }
      const [recent, week] = await Promise.all([read('twoDays'), read('week')])
      // The weekly history is too coarse to show short peaks, so use finer data for the most recent days.
      const olderSampleCount = week.times.findLastIndex((at) => at < (recent.times[0] ?? 0)) + 1
      const lastDayIndex = recent.times.findIndex((at) => at > (recent.times.at(-1) ?? 0) - DAY_MS)
      const count = ({ times, percents }: Percents, from: number, to?: number): number =>
        countFirings(times.slice(from, to), percents.slice(from, to), threshold, rule.minutes)
      const chartSeries = withPeaks(week, recent)
      return {
        name,
        day: count(recent, Math.max(0, lastDayIndex)),
        week: count(recent, 0) + count(week, 0, olderSampleCount),
        peak: chartSeries.percents.reduce<number>((max, percent) => Math.max(max, percent ?? 0), 0),
        ...chartSeries,
      }
    }),
  )
  const [highest] = results.toSorted((a, b) => b.week - a.week || b.peak - a.peak)
  return {
    day: results.reduce((sum, node) => sum + node.day, 0),
    week: results.reduce((sum, node) => sum + node.week, 0),
    basis: `averages (per minute for the last 2 days, per 15 minutes for earlier days)${all.length > subjects.length ? ` of the ${MAX_SERVICES} services with the highest current usage` : ''}`,
    highest:
      highest === undefined || highest.percents.every((percent) => percent === null)
        ? null
        : { name: highest.name, times: highest.times, percents: highest.percents },
  }
}

/**
 * Returns the CPU, memory or disk capacity of a node or service, in the same unit as its recorded metrics.
 */
export function getCapacity(
  { state: { nodes, services }, metrics }: Pick<ClusterSnapshot, 'state' | 'metrics'>,
  of: 'node' | 'service',
  metric: MetricRule['when']['figure'],
  id: string,
): number | null {
  if (of === 'node') {
    if (metric === 'cpu') return 100
    return metric === 'memory'
      ? (nodes.get(id)?.memoryBytes ?? null)
      : (metrics?.nodes.find(({ nodeId }) => nodeId === id)?.diskTotal ?? null)
  }
  const task = metrics?.tasksOf({ kind: 'service', id })[0]
  const node = nodes.get(task?.nodeId ?? '')
  if (metric === 'cpu') return (services.get(id)?.cpuLimit || (node?.nanoCpus ?? 0)) / 1e7
  return task?.memoryLimit ?? node?.memoryBytes ?? null
}

interface Percents {
  readonly times: readonly number[]
  readonly percents: ReadonlyArray<number | null>
}

/** Replaces each coarse sample with the maximum of the finer samples in its interval, if there are any. */
function withPeaks(
  { times, percents }: Percents,
  finer: Percents,
): { times: number[]; percents: (number | null)[] } {
  const [first = 0, second = first + 1] = times
  const peaks = new Map<number, number>()
  for (const [index, percent] of finer.percents.entries()) {
    const step = Math.floor(((finer.times[index] ?? 0) - first) / (second - first))
    if (percent !== null) peaks.set(step, Math.max(percent, peaks.get(step) ?? 0))
  }
  return { times: [...times], percents: percents.map((percent, step) => peaks.get(step) ?? percent) }
}

/**
 * Counts the periods in which the values stayed at or above the threshold for at least `minutes`. The samples
 * must be evenly spaced. Missing samples are ignored.
 */
export function countFirings(
  times: readonly number[],
  values: readonly (number | null)[],
  threshold: number,
  minutes: number,
): number {
  const step = (times[1] ?? 0) - (times[0] ?? 0)
  let count = 0
  let since: number | null = null
  let hasFired = false
  for (const [index, value] of values.entries()) {
    const at = times[index]
    if (value === null || at === undefined) continue
    if (value < threshold) {
      since = null
      hasFired = false
      continue
    }
    since ??= at
    if (hasFired || at + step - since < minutes * MINUTE_MS) continue
    hasFired = true
    count += 1
  }
  return count
}

function previewFromAlerts(
  rule: AlertRule,
  { alertStore: store, cluster: { id, state } }: PreviewDeps,
  now: number,
): Omit<RulePreview, 'highest' | 'basis'> {
  const { when } = rule
  const waitMinutes = new Map(store.settings().rules.map((each) => [each.id, each.minutes]))
  const unreachableRuleIds = new Set(
    store.settings().rules.flatMap((each) => (each.when.kind === 'away' ? each.id : [])),
  )
  /** The end time of the last alert that was counted for each problem. */
  const lastEnd = new Map<string, number>()
  const count = { day: 0, week: 0 }
  for (const { key, alert } of store.listHistory(
    when.kind === 'self' ? NO_CLUSTER : id,
    new Date(now - 7 * DAY_MS).toISOString(),
  )) {
    if (!isInRuleScope(rule, alert, state)) continue
    const { ruleId, subject, kind: topic } = parseAlertKey(key)
    const matches =
      when.kind === 'away'
        ? unreachableRuleIds.has(ruleId)
        : when.kind === 'finding'
          ? when.findings.some((kind) => toAlertTopic(kind) === topic)
          : ruleId === rule.id
    const end = alert.endedAt === null ? now : Date.parse(alert.endedAt)
    const start = Date.parse(alert.since) - (waitMinutes.get(ruleId) ?? 0) * MINUTE_MS
    // Count overlapping alerts only once, because several rules may have reported the same problem.
    if (!matches || end - start < rule.minutes * MINUTE_MS || start < (lastEnd.get(subject) ?? 0)) continue
    lastEnd.set(subject, end)
    count.week += 1
    if (end > now - DAY_MS) count.day += 1
  }
  return count
}
