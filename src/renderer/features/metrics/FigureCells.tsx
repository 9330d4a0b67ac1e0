// Table cells for metrics. Each subscribes to the metrics itself, so the table does not rerender.
import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import type { MetricsHistory, NodeFigures, TasksOf } from '../../../shared/model/metrics.ts'
import type { Task } from '../../../shared/model/task.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useConnectionId } from '../../api/cluster.ts'
import { useFigures, type Figures, type TrendPoint } from '../../api/figures.ts'
import { percentOf, trendMs } from '../../api/figuresStore.ts'
import { metricsQuery } from '../../api/queries.ts'
import { UnknownValue } from '../../ui/Dash.tsx'
import { formatBytes, formatSeconds } from '../../ui/format.ts'
import { ShareBar, shareLevel } from '../../ui/ShareBar.tsx'
import { Spark } from '../../ui/Spark.tsx'
import typography from '../../ui/typography.module.css'
import {
  formatLoad,
  formatPercent,
  formatRate,
  loadOfServices,
  loadOfTask,
  nodePercent,
  usualWarnAt,
  whyNotNode,
  whyNotRunning,
  type Load,
} from './figureWords.ts'
import { useFigureAge } from './useFigureAge.ts'
import { useWarnAt } from './useWarnAt.ts'
import classes from './FigureCells.module.css'

interface OldProps {
  readonly figures: Figures
  /** Null means the time of the latest reading. */
  readonly at: string | null
  readonly title?: string | undefined
  readonly children: ReactNode
}

/** A value older than three poll intervals is grayed out and shows its age. */
function Figure({ figures, at, title, children }: OldProps) {
  const age = useFigureAge(figures, at)
  if (age === null) return <span title={title}>{children}</span>
  return (
    <span className={typography.faint} title={`${age} old`}>
      {children}
      <span className={typography.visuallyHidden}>, {age} old</span>
    </span>
  )
}

export interface NodeShareProps {
  readonly nodeId: string
  readonly of: 'cpu' | 'memory' | 'disk'
  /** Adds a sparkline of the last 15 minutes. */
  readonly trend?: boolean
}

/** A node's CPU, memory or disk usage as a bar and a percentage. Disks also show the free space. */
export function NodeShare({ nodeId, of, trend = false }: NodeShareProps) {
  const figures = useFigures()
  const node = figures.nodes.get(nodeId)
  const age = useFigureAge(figures, node?.at ?? null)
  const warnAt = useWarnAt(nodeId)
  const percent = node === undefined ? null : nodePercent(node, of)
  if (node === undefined || percent === null) return <UnknownValue reason={whyNotNode(nodeId, figures)} />
  const level = age === null ? shareLevel(percent, warnAt[of]) : undefined
  return (
    <span className={classes.share}>
      {trend && of !== 'disk' && <NodeTrend nodeId={nodeId} of={of} />}
      {age === null ? (
        <ShareBar percent={percent} warnAt={warnAt[of]} />
      ) : (
        <span className={classes.age}>{age}</span>
      )}
      <span className={classes.percent} data-level={level} title={shareTitle(node, of)}>
        <Figure figures={figures} at={node.at}>
          {formatPercent(percent)}
        </Figure>
      </span>
      {of === 'disk' && node.diskTotal !== null && node.diskUsed !== null && (
        <span className={classes.free} data-level={level}>
          {formatBytes(node.diskTotal - node.diskUsed)}
        </span>
      )}
    </span>
  )
}

interface NodeTrendProps {
  readonly nodeId: string
  readonly of: 'cpu' | 'memory'
}

const nothing: readonly TrendPoint[] = []
/** The history has a reading every 10 s; one may be missing. */
const widestStepMs = 25_000

const trendOf = ({ times, cpu, memory }: MetricsHistory, memoryTotal: number | null): readonly TrendPoint[] =>
  times.map((at, index) => ({
    at,
    cpu: cpu[0]?.values[index] ?? null,
    memory: percentOf(memory[0]?.values[index] ?? null, memoryTotal),
  }))

/** A 15-minute sparkline that combines the recorded history with live readings. */
function NodeTrend({ nodeId, of }: NodeTrendProps) {
  const figures = useFigures()
  const recorded = useQuery({
    ...metricsQuery(useClient(), useConnectionId(), { kind: 'node', id: nodeId }, '15m'),
    // The trend cannot be drawn before the first reading, and the page's other requests are more urgent.
    enabled: figures.at !== null,
    refetchInterval: false,
    staleTime: 60_000,
  }).data
  const live = figures.trends.get(nodeId) ?? nothing
  const total = figures.nodes.get(nodeId)?.memoryTotal ?? null
  const from = (figures.at ?? 0) - trendMs
  const liveFrom = live[0]?.at ?? Infinity
  const earlier = recorded === undefined ? nothing : trendOf(recorded, total)
  const points = [...earlier.filter(({ at }) => at >= from && at < liveFrom), ...live]
  return (
    <Spark
      colour={of === 'cpu' ? 1 : 2}
      widestStep={Math.max(widestStepMs, 2.5 * figures.paceMs) / trendMs}
      points={points.map((point) => {
        const value = point[of]
        return { x: Math.max(0, (point.at - from) / trendMs), y: value === null ? null : value / 100 }
      })}
    />
  )
}

function shareTitle(node: NodeFigures, of: 'cpu' | 'memory' | 'disk'): string | undefined {
  if (of === 'cpu')
    return node.load === null ? undefined : `Load ${node.load.map((each) => each.toFixed(2)).join(', ')}`
  const [used, total] =
    of === 'memory' ? [node.memoryUsed, node.memoryTotal] : [node.diskUsed, node.diskTotal]
  return used === null || total === null ? undefined : `${formatBytes(used)} of ${formatBytes(total)}`
}

/** A node's network traffic in MiB/s, or its uptime. */
export function NodeNumber({
  nodeId,
  of,
}: {
  readonly nodeId: string
  readonly of: 'networkIn' | 'networkOut' | 'uptimeSeconds'
}) {
  const figures = useFigures()
  const node = figures.nodes.get(nodeId)
  const value = node?.[of] ?? null
  if (node === undefined || value === null) return <UnknownValue reason={whyNotNode(nodeId, figures)} />
  return (
    <Figure figures={figures} at={node.at} title={of === 'uptimeSeconds' ? formatSeconds(value) : undefined}>
      {of === 'uptimeSeconds' ? formatSeconds(value).split(' ').slice(0, 2).join(' ') : formatRate(value)}
    </Figure>
  )
}

export type LoadKind = 'cpu' | 'memory' | 'disk'

/** The load of a service, or of all services of a stack. */
export function ServicesLoad({
  ids,
  running,
  of,
}: {
  readonly ids: readonly string[]
  /** The number of running tasks, according to the managers. */
  readonly running: number
  readonly of: LoadKind
}) {
  const figures = useFigures()
  const load = loadOfServices(ids, figures)
  const nodes = running === 0 || load !== null ? [] : [...figures.missing.keys()]
  return (
    <LoadNumber
      figures={figures}
      load={load}
      of={of}
      at={null}
      why={whyNotRunning(running, nodes, figures)}
    />
  )
}

export function TaskLoad({
  task: { id, nodeId, phase },
  tasksOf,
  of,
}: {
  readonly task: Pick<Task, 'id' | 'nodeId' | 'phase'>
  /** The service or node whose task metrics are subscribed to. */
  readonly tasksOf: TasksOf | null
  readonly of: LoadKind
}) {
  const figures = useFigures(tasksOf)
  const own = figures.tasks.get(id)
  const why = whyNotRunning(phase === 'running' ? 1 : 0, nodeId === null ? [] : [nodeId], figures)
  return (
    <LoadNumber
      figures={figures}
      load={own === undefined ? null : loadOfTask(own)}
      limit={own?.memoryLimit ?? null}
      heldBack={own?.throttledPercent ?? 0}
      of={of}
      at={figures.nodes.get(nodeId ?? '')?.at ?? null}
      why={why}
    />
  )
}

interface LoadNumberProps {
  readonly figures: Figures
  readonly load: Load | null
  /** The memory limit. */
  readonly limit?: number | null
  /** The percentage of time in which the CPU limit throttled the task. */
  readonly heldBack?: number
  readonly of: LoadKind
  readonly at: string | null
  readonly why: string
}

function LoadNumber({ figures, load, limit = null, heldBack = 0, of, at, why }: LoadNumberProps) {
  const value = load === null ? null : loadValue(load, of)
  if (load === null || value === null) return <UnknownValue reason={why} />
  const isPart = load.measured < load.running
  const percent = of === 'memory' ? percentOf(value, limit) : null
  const note = isPart
    ? `${load.measured} of ${load.running} tasks are measured`
    : of === 'cpu' && heldBack >= 1
      ? `Throttled by its CPU limit ${formatPercent(heldBack)} of the time`
      : undefined
  return (
    <Figure figures={figures} at={at} title={note}>
      {isPart && '≥ '}
      {of === 'cpu' ? formatLoad(value) : of === 'memory' ? formatBytes(value) : formatRate(value)}
      {percent !== null && (
        <span className={classes.ofLimit} data-level={shareLevel(percent, usualWarnAt.memory)}>
          {formatPercent(percent)}
        </span>
      )}
    </Figure>
  )
}

export const loadValue = (load: Load, of: LoadKind): number | null =>
  of === 'cpu' ? load.cpuPercent : of === 'memory' ? load.memoryUsed : load.disk

/** CPU and memory with 15-minute sparklines, for the node map. */
export function NodeGauges({ nodeId }: { readonly nodeId: string }) {
  const figures = useFigures()
  const node = figures.nodes.get(nodeId)
  const warnAt = useWarnAt(nodeId)
  return (
    <div className={classes.gauges}>
      {(['cpu', 'memory'] as const).map((of) => {
        const percent = node === undefined ? null : nodePercent(node, of)
        return (
          <div key={of} className={classes.gauge}>
            <span className={classes.gaugeName}>{of === 'cpu' ? 'CPU' : 'Memory'}</span>
            {node === undefined || percent === null ? (
              <UnknownValue reason={whyNotNode(nodeId, figures)} />
            ) : (
              <span className={classes.gaugeValue} data-level={shareLevel(percent, warnAt[of])}>
                <Figure figures={figures} at={node.at}>
                  {formatPercent(percent)}
                </Figure>
              </span>
            )}
            <NodeTrend nodeId={nodeId} of={of} />
          </div>
        )
      })}
    </div>
  )
}
