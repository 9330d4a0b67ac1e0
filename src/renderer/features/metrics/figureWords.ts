// Formats metrics for tables, and explains missing values.
import type { NodeFigures, ServiceFigures, TaskFigures } from '../../../shared/model/metrics.ts'
import type { Figures } from '../../api/figures.ts'
import { percentOf } from '../../api/figuresStore.ts'

/** The percentage at which a bar turns amber if no alert rule covers the metric. */
export const usualWarnAt = { cpu: 90, memory: 90, disk: 85 } as const

export const formatPercent = (percent: number): string => `${Math.round(percent)}%`

/** Converts a `docker stats` percentage to cores: `0.61`, `12.3`. */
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

type Running = Pick<ServiceFigures, 'cpuPercent' | 'memoryUsed' | 'diskRead' | 'diskWrite'>

/** Usage from 0 to 100. */
export function nodePercent(node: NodeFigures, of: 'cpu' | 'memory' | 'disk'): number | null {
  if (of === 'cpu') return node.cpuPercent
  return of === 'memory'
    ? percentOf(node.memoryUsed, node.memoryTotal)
    : percentOf(node.diskUsed, node.diskTotal)
}

/** The resource usage of a service, stack or task. */
export interface Load {
  /** 100 is one core. */
  readonly cpuPercent: number | null
  readonly memoryUsed: number | null
  /** Reads plus writes, in bytes per second. */
  readonly disk: number | null
  /** How many of the running tasks the sums include. */
  readonly measured: number
  readonly running: number
}

export const loadOfTask = (task: TaskFigures): Load => ({ ...loadOf([task]), measured: 1, running: 1 })

/** The sum over the services. Null if no task is measured. */
export function loadOfServices(ids: readonly string[], figures: Figures): Load | null {
  const found = ids.flatMap((id) => figures.services.get(id) ?? [])
  const measured = found.reduce((sum, each) => sum + each.measured, 0)
  if (measured === 0) return null
  return { ...loadOf(found), measured, running: found.reduce((sum, each) => sum + each.running, 0) }
}

function loadOf(all: readonly Running[]): Pick<Load, 'cpuPercent' | 'memoryUsed' | 'disk'> {
  return {
    cpuPercent: sum(all.map((each) => each.cpuPercent)),
    memoryUsed: sum(all.map((each) => each.memoryUsed)),
    disk: sum(all.flatMap((each) => [each.diskRead, each.diskWrite])),
  }
}

/** Ignores null values. Null if all are null. */
function sum(values: readonly (number | null)[]): number | null {
  const known = values.filter((value) => value !== null)
  return known.length === 0 ? null : known.reduce((total, value) => total + value, 0)
}

export function whyNotNode(nodeId: string, figures: Figures): string {
  const error = figures.missing.get(nodeId)
  if (error !== undefined) return `${error.message} ${error.hint}`
  return (
    whyNotYet(figures) ?? 'Docker does not report this metric. It is available for nodes connected over SSH.'
  )
}

export function whyNotRunning(running: number, nodeIds: readonly string[], figures: Figures): string {
  if (running === 0) return 'No tasks are running.'
  const error = nodeIds.map((id) => figures.missing.get(id)).find((each) => each !== undefined)
  if (error !== undefined) return `${error.message} ${error.hint}`
  return whyNotYet(figures) ?? 'Not measured yet.'
}

function whyNotYet({ at, error }: Figures): string | null {
  if (error !== null) return `${error.message} ${error.hint}`
  return at === null ? 'Not measured yet.' : null
}
