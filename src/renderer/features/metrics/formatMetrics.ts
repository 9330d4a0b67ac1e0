// Formats metrics for tables, and explains missing values.
import { getDiskPercent } from '#shared/state/diskPercent.ts'
import type { NodeMetrics, ServiceMetrics, TaskMetrics } from '#shared/model/metrics.ts'
import type { LiveMetrics } from '#api/useMetrics.ts'
import { percentOf } from '#api/metricsStore.ts'

/** The default percentages at which a usage bar turns amber. Alert rules override them. */
export const defaultWarnAt = { cpu: 90, memory: 90, disk: 85 } as const

export const formatPercent = (percent: number): string => `${Math.round(percent)}%`

/** Formats a `docker stats` CPU percentage as a number of cores. For example, 61 becomes `0.61`. */
export const formatLoad = (cpuPercent: number): string => {
  const cores = cpuPercent / 100
  return cores < 10 ? cores.toFixed(2) : cores.toFixed(1)
}

/** Converts to MiB/s, without the unit: `24`, `4.2`, `0.03`. */
export function formatRate(bytesPerSecond: number): string {
  const mib = bytesPerSecond / 2 ** 20
  if (mib >= 10) return String(Math.round(mib))
  if (mib >= 0.1) return mib.toFixed(1)
  return mib < 0.005 ? '0' : mib.toFixed(2)
}

type Usage = Pick<ServiceMetrics, 'cpuPercent' | 'memoryUsed' | 'diskRead' | 'diskWrite'>

/** Returns a node's CPU, memory or disk usage as a percentage from 0 to 100. */
export function nodePercent(node: NodeMetrics, metric: 'cpu' | 'memory' | 'disk'): number | null {
  if (metric === 'cpu') return node.cpuPercent
  return metric === 'memory' ? percentOf(node.memoryUsed, node.memoryTotal) : getDiskPercent(node)
}

/** The resource usage of a service, stack or task. */
export interface Load {
  /** A value of 100 means that one core is fully used. */
  readonly cpuPercent: number | null
  readonly memoryUsed: number | null
  /** Reads plus writes, in bytes per second. */
  readonly disk: number | null
  /** The number of running tasks that have metrics. Only these tasks are included in the totals. */
  readonly measured: number
  readonly running: number
}

export const loadOfTask = (task: TaskMetrics): Load => ({ ...loadOf([task]), measured: 1, running: 1 })

/** Adds up the resource usage of the services. Returns null if none of their tasks has metrics. */
export function loadOfServices(ids: readonly string[], metrics: LiveMetrics): Load | null {
  const found = ids.flatMap((id) => metrics.services.get(id) ?? [])
  const measured = found.reduce((sum, each) => sum + each.measured, 0)
  if (measured === 0) return null
  return { ...loadOf(found), measured, running: found.reduce((sum, each) => sum + each.running, 0) }
}

function loadOf(all: readonly Usage[]): Pick<Load, 'cpuPercent' | 'memoryUsed' | 'disk'> {
  return {
    cpuPercent: sum(all.map((each) => each.cpuPercent)),
    memoryUsed: sum(all.map((each) => each.memoryUsed)),
    disk: sum(all.flatMap((each) => [each.diskRead, each.diskWrite])),
  }
}

/** Skips null values. Returns null if there are no numbers to add. */
function sum(values: readonly (number | null)[]): number | null {
  const known = values.filter((value) => value !== null)
  return known.length === 0 ? null : known.reduce((total, value) => total + value, 0)
}

export function explainMissingNodeMetrics(
  nodeId: string,
  metrics: LiveMetrics,
  metric?: 'cpu' | 'memory' | 'disk',
): string {
  const error = metrics.missing.get(nodeId)
  if (error !== undefined) return `${error.message} ${error.hint}`
  if (metrics.nodes.get(nodeId)?.diskTotal === null && metric === 'disk')
    return 'This login cannot read Docker’s data directory. Connect as root, or with passwordless sudo.'
  return (
    explainNoReading(metrics) ??
    'Docker does not report this metric. It is available for nodes connected over SSH.'
  )
}

export function explainMissingTaskMetrics(
  running: number,
  nodeIds: readonly string[],
  metrics: LiveMetrics,
): string {
  if (running === 0) return 'No tasks are running.'
  const error = nodeIds.map((id) => metrics.missing.get(id)).find((each) => each !== undefined)
  if (error !== undefined) return `${error.message} ${error.hint}`
  return explainNoReading(metrics) ?? 'Not measured yet.'
}

function explainNoReading({ at, error }: LiveMetrics): string | null {
  if (error !== null) return `${error.message} ${error.hint}`
  return at === null ? 'Not measured yet.' : null
}
