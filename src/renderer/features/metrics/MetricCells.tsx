// Table cells for metrics. Each cell has its own subscription, so new metrics do not rerender the whole table.
import { isLimitedByInodes } from '#shared/state/diskPercent.ts'
import type { ReactNode } from 'react'
import type { MetricsHistory, NodeMetrics, TaskScope } from '#shared/model/metrics.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { type LiveMetrics, type TrendPoint, useMetrics } from '#api/useMetrics.ts'
import { percentOf } from '#api/metricsStore.ts'
import { UnknownValue } from '#ui/Dash.tsx'
import { formatBytes, formatSeconds } from '#ui/format.ts'
import { UsageBar, getUsageLevel } from '#ui/status/UsageBar.tsx'
import { Sparkline } from '#ui/chart/Sparkline.tsx'
import typography from '#ui/typography.module.css'
import { useNowSelector } from '#ui/useNow.ts'
import {
  formatLoad,
  formatPercent,
  formatRate,
  loadOfServices,
  loadOfTask,
  nodePercent,
  defaultWarnAt,
  explainMissingNodeMetrics,
  explainMissingTaskMetrics,
  type Load,
} from './formatMetrics.ts'
import { toSparkline, useRecordedTrend } from './useRecordedTrend.ts'
import { useWarningThresholds } from './useWarningThresholds.ts'
import classes from './MetricCells.module.css'

interface MetricValueProps {
  readonly metrics: LiveMetrics
  /** When the value was measured. Null means the latest sample. */
  readonly at: string | null
  readonly title?: string | undefined
  readonly children: ReactNode
}

/**
 * Returns the formatted age of a stale metric, or null if the metric is fresh. A metric is stale after three
 * poll intervals.
 * @param at when the metric was measured, according to the backend's clock. Null means the latest sample.
 */
function useMetricAge(metrics: LiveMetrics, at: string | null): string | null {
  const measuredAt = at === null ? metrics.at : Date.parse(at)
  // The backend's clock may differ from the browser's. Convert the timestamp to browser time, using the time
  // at which the latest sample arrived as the reference point.
  const localTime =
    measuredAt === null || metrics.at === null ? null : metrics.receivedAt - (metrics.at - measuredAt)
  return useNowSelector((now) =>
    localTime === null || now - localTime <= 3 * metrics.paceMs
      ? null
      : formatSeconds(roundAgeSeconds(now - localTime)),
  )
}

/**
 * Rounds an age to seconds, or to minutes once it exceeds a minute. This avoids rerendering old values
 * every second.
 */
const roundAgeSeconds = (ms: number): number =>
  ms < 60_000 ? Math.floor(ms / 1000) : Math.floor(ms / 60_000) * 60

/** A value older than three poll intervals is grayed out and shows its age. */
function MetricValue({ metrics, at, title, children }: MetricValueProps) {
  const age = useMetricAge(metrics, at)
  if (age === null) return <span title={title}>{children}</span>
  return (
    <span className={typography.faint} title={`${age} old`}>
      {children}
      <span className={typography.visuallyHidden}>, {age} old</span>
    </span>
  )
}

export interface NodeUsageProps {
  readonly nodeId: string
  readonly of: 'cpu' | 'memory' | 'disk'
  readonly warnAt: number
  /** Adds a sparkline of the last 15 minutes. */
  readonly trend?: boolean
}

/** A node's CPU, memory or disk usage as a bar and a percentage. Disks also show the free space. */
export function NodeUsage({ nodeId, of: metric, warnAt, trend = false }: NodeUsageProps) {
  const metrics = useMetrics()
  const node = metrics.nodes.get(nodeId)
  const age = useMetricAge(metrics, node?.at ?? null)
  const percent = node === undefined ? null : nodePercent(node, metric)
  if (node === undefined || percent === null)
    return <UnknownValue reason={explainMissingNodeMetrics(nodeId, metrics, metric)} />
  const level = age === null ? getUsageLevel(percent, warnAt) : undefined
  return (
    <span className={classes.share}>
      {trend && metric !== 'disk' && <NodeTrend nodeId={nodeId} of={metric} />}
      {age === null ? (
        <UsageBar percent={percent} warnAt={warnAt} />
      ) : (
        <span className={classes.age}>{age}</span>
      )}
      <span className={classes.percent} data-level={level} title={getUsageTitle(node, metric)}>
        {age === null ? (
          formatPercent(percent)
        ) : (
          <MetricValue metrics={metrics} at={node.at}>
            {formatPercent(percent)}
          </MetricValue>
        )}
      </span>
      {metric === 'disk' && node.diskTotal !== null && node.diskUsed !== null && (
        <span className={classes.free} data-level={level}>
          {isLimitedByInodes(node) ? 'of inodes' : `${formatBytes(node.diskTotal - node.diskUsed)} free`}
        </span>
      )}
    </span>
  )
}

interface NodeTrendProps {
  readonly nodeId: string
  readonly of: 'cpu' | 'memory'
}

const noPoints: readonly TrendPoint[] = []

const trendOf = ({ times, cpu, memory }: MetricsHistory, memoryTotal: number | null): readonly TrendPoint[] =>
  times.map((at, index) => ({
    at,
    cpu: cpu[0]?.values[index] ?? null,
    memory: percentOf(memory[0]?.values[index] ?? null, memoryTotal),
  }))

/** A 15-minute sparkline that combines the recorded history with live readings. */
function NodeTrend({ nodeId, of: metric }: NodeTrendProps) {
  const metrics = useMetrics()
  const recorded = useRecordedTrend({ kind: 'node', id: nodeId }, metrics)
  const livePoints = metrics.trends.get(nodeId) ?? noPoints
  const total = metrics.nodes.get(nodeId)?.memoryTotal ?? null
  const recordedPoints = recorded === undefined ? noPoints : trendOf(recorded, total)
  const samples = [...recordedPoints, ...livePoints].map((point) => ({ at: point.at, value: point[metric] }))
  return <Sparkline color={metric === 'cpu' ? 1 : 2} {...toSparkline(samples, metrics, () => 100)} />
}

function getUsageTitle(node: NodeMetrics, metric: 'cpu' | 'memory' | 'disk'): string | undefined {
  if (metric === 'cpu')
    return node.load === null ? undefined : `Load ${node.load.map((each) => each.toFixed(2)).join(', ')}`
  const [used, total] =
    metric === 'memory' ? [node.memoryUsed, node.memoryTotal] : [node.diskUsed, node.diskTotal]
  return used === null || total === null ? undefined : `${formatBytes(used)} of ${formatBytes(total)}`
}

/** A node's network traffic in MiB/s, or its uptime. */
export function NodeNumber({
  nodeId,
  of: metric,
}: {
  readonly nodeId: string
  readonly of: 'networkIn' | 'networkOut' | 'uptimeSeconds'
}) {
  const metrics = useMetrics()
  const node = metrics.nodes.get(nodeId)
  const value = node?.[metric] ?? null
  if (node === undefined || value === null)
    return <UnknownValue reason={explainMissingNodeMetrics(nodeId, metrics)} />
  return (
    <MetricValue
      metrics={metrics}
      at={node.at}
      title={metric === 'uptimeSeconds' ? formatSeconds(value) : undefined}
    >
      {metric === 'uptimeSeconds' ? formatSeconds(value).split(' ').slice(0, 2).join(' ') : formatRate(value)}
    </MetricValue>
  )
}

export type LoadKind = 'cpu' | 'memory' | 'disk'

/** Shows the combined CPU, memory or disk usage of one or more services. */
export function ServicesLoad({
  ids,
  running,
  of: metric,
}: {
  readonly ids: readonly string[]
  /** The number of running tasks, according to the managers. */
  readonly running: number
  readonly of: LoadKind
}) {
  const metrics = useMetrics()
  const load = loadOfServices(ids, metrics)
  const nodes = running === 0 || load !== null ? [] : [...metrics.missing.keys()]
  return (
    <LoadNumber
      metrics={metrics}
      load={load}
      of={metric}
      at={null}
      why={explainMissingTaskMetrics(running, nodes, metrics)}
    />
  )
}

export function TaskLoad({
  task: { id, nodeId, phase },
  tasksOf,
  of: metric,
}: {
  readonly task: Pick<Task, 'id' | 'nodeId' | 'phase'>
  /**
   * The service or node that the task belongs to. The cell subscribes to the metrics of all tasks in that
   * scope.
   */
  readonly tasksOf: TaskScope | null
  readonly of: LoadKind
}) {
  const metrics = useMetrics(tasksOf)
  const taskMetrics = metrics.tasks.get(id)
  const missingReason = explainMissingTaskMetrics(
    phase === 'running' ? 1 : 0,
    nodeId === null ? [] : [nodeId],
    metrics,
  )
  return (
    <LoadNumber
      metrics={metrics}
      load={taskMetrics === undefined ? null : loadOfTask(taskMetrics)}
      limit={taskMetrics?.memoryLimit ?? null}
      throttledPercent={taskMetrics?.throttledPercent ?? 0}
      of={metric}
      at={metrics.nodes.get(nodeId ?? '')?.at ?? null}
      why={missingReason}
    />
  )
}

interface LoadNumberProps {
  readonly metrics: LiveMetrics
  readonly load: Load | null
  /** The memory limit in bytes. */
  readonly limit?: number | null
  /** The percentage of time in which the CPU limit throttled the task. */
  readonly throttledPercent?: number
  readonly of: LoadKind
  readonly at: string | null
  readonly why: string
}

function LoadNumber({
  metrics,
  load,
  limit = null,
  throttledPercent = 0,
  of: metric,
  at,
  why: missingReason,
}: LoadNumberProps) {
  const value = load === null ? null : loadValue(load, metric)
  if (load === null || value === null) return <UnknownValue reason={missingReason} />
  const isPartial = load.measured < load.running
  const percent = metric === 'memory' ? percentOf(value, limit) : null
  const note = isPartial
    ? `Includes only ${load.measured} of ${load.running} running tasks`
    : metric === 'cpu' && throttledPercent >= 1
      ? `Throttled ${formatPercent(throttledPercent)} of the time because of its CPU limit`
      : undefined
  return (
    <MetricValue metrics={metrics} at={at} title={note}>
      {isPartial && '≥ '}
      {metric === 'cpu' ? formatLoad(value) : metric === 'memory' ? formatBytes(value) : formatRate(value)}
      {percent !== null && (
        <span className={classes.ofLimit} data-level={getUsageLevel(percent, defaultWarnAt.memory)}>
          {formatPercent(percent)}
        </span>
      )}
    </MetricValue>
  )
}

export const loadValue = (load: Load, metric: LoadKind): number | null =>
  metric === 'cpu' ? load.cpuPercent : metric === 'memory' ? load.memoryUsed : load.disk

/** CPU and memory with 15-minute sparklines, for the node map. */
export function NodeGauges({ nodeId }: { readonly nodeId: string }) {
  const metrics = useMetrics()
  const node = metrics.nodes.get(nodeId)
  const warnAt = useWarningThresholds(nodeId)
  return (
    <div className={classes.gauges}>
      {(['cpu', 'memory'] as const).map((metric) => {
        const percent = node === undefined ? null : nodePercent(node, metric)
        return (
          <div key={metric} className={classes.gauge}>
            <span>{metric === 'cpu' ? 'CPU' : 'Memory'}</span>
            {node === undefined || percent === null ? (
              <UnknownValue reason={explainMissingNodeMetrics(nodeId, metrics)} />
            ) : (
              <span className={classes.gaugeValue} data-level={getUsageLevel(percent, warnAt[metric])}>
                <MetricValue metrics={metrics} at={node.at}>
                  {formatPercent(percent)}
                </MetricValue>
              </span>
            )}
            <NodeTrend nodeId={nodeId} of={metric} />
          </div>
        )
      })}
    </div>
  )
}
