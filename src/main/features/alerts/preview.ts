// Estimates how often a rule would have fired: from recorded metrics for metric rules, otherwise from past alerts.
import { NO_CLUSTER, type AlertRule, type RulePreview } from '../../../shared/model/alert.ts'
import type { MetricsHistory, MetricsSubject } from '../../../shared/model/metrics.ts'
import type { AlertBook } from './alertBook.ts'
import { concerns, subjectsOf, topicOf, usedOf, type Seen } from './observe.ts'

type Past = Pick<MetricsHistory, 'times' | 'cpu' | 'memory' | 'disk'>
type FigureRule = AlertRule & { readonly when: { readonly kind: 'figure' } }

export interface PreviewParts {
  readonly book: Pick<AlertBook, 'settings' | 'past'>
  readonly cluster: Seen & { readonly id: string }
  readonly past: (subject: MetricsSubject, range: 'lately' | 'week') => Promise<Past>
}

const minute = 60_000
const day = 24 * 60 * minute
/** A swarm may have thousands of services, and each has a history to read. */
const mostServices = 10

export const previewRule = async (rule: AlertRule, parts: PreviewParts, now: number): Promise<RulePreview> =>
  isOnFigure(rule)
    ? byFigures(rule, parts, now)
    : { ...byAlerts(rule, parts, now), basis: 'past alerts', highest: null }

const isOnFigure = (rule: AlertRule): rule is FigureRule => rule.when.kind === 'figure'

async function byFigures(
  rule: FigureRule,
  { cluster, past }: PreviewParts,
  now: number,
): Promise<RulePreview> {
  const { of, figure, over } = rule.when
  const { state } = cluster
  const used = usedOf(cluster, now)
  const all = subjectsOf(of, state).filter((link) => concerns(rule, { link }, state))
  const subjects =
    of === 'node'
      ? all
      : all
          .map((link) => ({ link, percent: used(link.id, figure) ?? 0 }))
          .sort((one, other) => other.percent - one.percent)
          .slice(0, mostServices)
          .map(({ link }) => link)
  const found = await Promise.all(
    subjects.map(async ({ id, name }) => {
      const total = mostOf(cluster, of, figure, id)
      const read = async (range: 'lately' | 'week'): Promise<Percents> => {
        const { times, [figure]: lines } = await past({ kind: of, id }, range)
        // For a service, the first series is the total of all its tasks.
        const [whole, ...tasks] = lines
        const rows = of === 'service' && tasks.length > 0 ? tasks : whole === undefined ? [] : [whole]
        const percents = times.map((_, at) => {
          const known = rows.flatMap(({ values }) => values[at] ?? [])
          return known.length === 0 || !total ? null : (100 * Math.max(...known)) / total
        })
        return { times, percents }
      }
      const [lately, week] = await Promise.all([read('lately'), read('week')])
      // The week has a coarser resolution that hides short peaks, so use the finer data for the most recent days.
      const before = week.times.findLastIndex((at) => at < (lately.times[0] ?? 0)) + 1
      const today = lately.times.findIndex((at) => at > (lately.times.at(-1) ?? 0) - day)
      const count = ({ times, percents }: Percents, from: number, to?: number): number =>
        firings(times.slice(from, to), percents.slice(from, to), over, rule.minutes)
      const shown = withPeaks(week, lately)
      return {
        name,
        day: count(lately, Math.max(0, today)),
        week: count(lately, 0) + count(week, 0, before),
        peak: shown.percents.reduce<number>((most, percent) => Math.max(most, percent ?? 0), 0),
        ...shown,
      }
    }),
  )
  const [highest] = found.toSorted((a, b) => b.week - a.week || b.peak - a.peak)
  return {
    day: found.reduce((sum, node) => sum + node.day, 0),
    week: found.reduce((sum, node) => sum + node.week, 0),
    basis: `averages (1 min for the last 2 days, 15 min before that)${all.length > subjects.length ? ` of the ${mostServices} services with the highest current usage` : ''}`,
    highest:
      highest === undefined || highest.percents.every((percent) => percent === null)
        ? null
        : { name: highest.name, times: highest.times, percents: highest.percents },
  }
}

/** The value that corresponds to 100%, in the unit of the metric's chart. */
export function mostOf(
  { state: { nodes, services }, figures }: Pick<Seen, 'state' | 'figures'>,
  of: 'node' | 'service',
  figure: FigureRule['when']['figure'],
  id: string,
): number | null {
  if (of === 'node') {
    if (figure === 'cpu') return 100
    return figure === 'memory'
      ? (nodes.get(id)?.memoryBytes ?? null)
      : (figures?.nodes.find(({ nodeId }) => nodeId === id)?.diskTotal ?? null)
  }
  const task = figures?.tasksOf({ kind: 'service', id })[0]
  const node = nodes.get(task?.nodeId ?? '')
  if (figure === 'cpu') return (services.get(id)?.cpuLimit || (node?.nanoCpus ?? 0)) / 1e7
  return task?.memoryLimit ?? node?.memoryBytes ?? null
}

interface Percents {
  readonly times: readonly number[]
  readonly percents: ReadonlyArray<number | null>
}

/** Replaces each step that has finer samples with their maximum. */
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

/** Counts how often evenly spaced values stayed at or above the threshold for `minutes`. Gaps are ignored. */
export function firings(
  times: readonly number[],
  values: readonly (number | null)[],
  over: number,
  minutes: number,
): number {
  const step = (times[1] ?? 0) - (times[0] ?? 0)
  let count = 0
  let since: number | null = null
  let isTold = false
  for (const [index, value] of values.entries()) {
    const at = times[index]
    if (value === null || at === undefined) continue
    if (value < over) {
      since = null
      isTold = false
      continue
    }
    since ??= at
    if (isTold || at + step - since < minutes * minute) continue
    isTold = true
    count += 1
  }
  return count
}

function byAlerts(
  rule: AlertRule,
  { book, cluster: { id, state } }: PreviewParts,
  now: number,
): Omit<RulePreview, 'highest' | 'basis'> {
  const { when } = rule
  const waited = new Map(book.settings().rules.map((each) => [each.id, each.minutes]))
  const isAway = new Set(book.settings().rules.flatMap((each) => (each.when.kind === 'away' ? each.id : [])))
  /** When the last counted alert of each subject ended. */
  const until = new Map<string, number>()
  const count = { day: 0, week: 0 }
  for (const { key, alert } of book.past(
    when.kind === 'self' ? NO_CLUSTER : id,
    new Date(now - 7 * day).toISOString(),
  )) {
    if (!concerns(rule, alert, state)) continue
    const [ruleId = '', ...about] = key.split(' ')
    const isMeant =
      when.kind === 'away'
        ? isAway.has(ruleId)
        : when.kind === 'finding'
          ? when.findings.some((kind) => topicOf(kind) === about[1])
          : ruleId === rule.id
    const end = alert.endedAt === null ? now : Date.parse(alert.endedAt)
    const begun = Date.parse(alert.since) - (waited.get(ruleId) ?? 0) * minute
    const subject = about.join(' ')
    // Several rules may have reported the same problem.
    if (!isMeant || end - begun < rule.minutes * minute || begun < (until.get(subject) ?? 0)) continue
    until.set(subject, end)
    count.week += 1
    if (end > now - day) count.day += 1
  }
  return count
}
