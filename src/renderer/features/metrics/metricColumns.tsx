// Metric columns shared by all tables. The metrics used for sorting update at most every 10 s, so that rows
// do not keep changing places.
import type { ReactNode } from 'react'
import type { Service } from '#shared/model/swarm/service.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { TaskScope } from '#shared/model/metrics.ts'
import type { ThrottledMetrics } from '#api/useMetrics.ts'
import type { Column } from '#ui/table/column.ts'
import { loadValue, NodeNumber, NodeUsage, ServicesLoad, TaskLoad, type LoadKind } from './MetricCells.tsx'
import { loadOfServices, loadOfTask, nodePercent, type Load } from './formatMetrics.ts'
import { getWarningThresholds } from './useWarningThresholds.ts'
import type { AlertRule } from '#shared/state/alert.ts'

interface LoadColumns<Row> {
  readonly cell: (row: Row, of: LoadKind) => ReactNode
  readonly load: (row: Row) => Load | null
  readonly memoryWidth: number
  readonly settled: ThrottledMetrics
}

function loadColumns<Row>({
  cell,
  load,
  memoryWidth,
  settled: throttledMetrics,
}: LoadColumns<Row>): readonly Column<Row>[] {
  const column = (of: LoadKind, label: string, width: number, priority: number): Column<Row> => ({
    id: `${of}Load`,
    label,
    width,
    priority,
    align: 'right',
    highestFirst: true,
    sortSource: throttledMetrics,
    sortBy: (row) => {
      const found = load(row)
      return found === null ? null : loadValue(found, of)
    },
    cell: (row) => cell(row, of),
  })
  return [
    column('cpu', 'CPU, cores', 84, 0),
    column('memory', 'Memory', memoryWidth, 0),
    column('disk', 'Disk, MiB/s', 88, 4),
  ]
}

/** Resource usage columns for the service and stack tables. A stack shows the total of its services. */
export const servicesLoadColumns = <Row,>(
  servicesOf: (row: Row) => readonly Pick<Service, 'id' | 'running'>[],
  throttledMetrics: ThrottledMetrics,
): readonly Column<Row>[] =>
  loadColumns({
    settled: throttledMetrics,
    memoryWidth: 90,
    load: (row) =>
      loadOfServices(
        servicesOf(row).map((each) => each.id),
        throttledMetrics.get(),
      ),
    cell: (row, of) => {
      const services = servicesOf(row)
      return (
        <ServicesLoad
          ids={services.map((each) => each.id)}
          running={services.reduce((sum, each) => sum + each.running, 0)}
          of={of}
        />
      )
    },
  })

export const taskLoadColumns = (
  throttledMetrics: ThrottledMetrics,
  of: TaskScope | null,
): readonly Column<Task>[] =>
  loadColumns({
    settled: throttledMetrics,
    memoryWidth: 126,
    load: (task) => {
      const found = throttledMetrics.get().tasks.get(task.id)
      return found === undefined ? null : loadOfTask(found)
    },
    cell: (task, kind) => <TaskLoad task={task} tasksOf={of} of={kind} />,
  })

/** Returns the node table's columns for CPU, memory, disk, network traffic and uptime. */
export function nodeMetricColumns<Row>(
  nodeOf: (row: Row) => Pick<SwarmNode, 'id' | 'hostname'>,
  throttledMetrics: ThrottledMetrics,
  rules: readonly AlertRule[],
): readonly Column<Row>[] {
  const warnAt = (row: Row) => getWarningThresholds(rules, nodeOf(row).hostname)
  const usageColumn = (of: 'cpu' | 'memory' | 'disk', label: string): Column<Row> => ({
    id: `${of}Share`,
    label,
    width: of === 'disk' ? 190 : 110,
    priority: of === 'disk' ? 1 : 0,
    highestFirst: true,
    sortSource: throttledMetrics,
    sortBy: (row) => {
      const node = throttledMetrics.get().nodes.get(nodeOf(row).id)
      return node === undefined ? null : nodePercent(node, of)
    },
    cell: (row) => <NodeUsage nodeId={nodeOf(row).id} of={of} warnAt={warnAt(row)[of]} />,
    ...(of !== 'disk' && {
      wide: {
        label: `${label}, 15 min`,
        width: 154,
        cell: (row) => <NodeUsage nodeId={nodeOf(row).id} of={of} warnAt={warnAt(row)[of]} trend />,
      },
    }),
  })
  const numberColumn = (
    of: 'networkIn' | 'networkOut' | 'uptimeSeconds',
    label: string,
    width: number,
    priority: number,
  ): Column<Row> => ({
    id: of,
    label,
    width,
    priority,
    align: 'right',
    highestFirst: true,
    sortSource: throttledMetrics,
    sortBy: (row) => throttledMetrics.get().nodes.get(nodeOf(row).id)?.[of] ?? null,
    cell: (row) => <NodeNumber nodeId={nodeOf(row).id} of={of} />,
  })
  return [
    usageColumn('cpu', 'CPU'),
    usageColumn('memory', 'Memory'),
    usageColumn('disk', 'Disk used'),
    numberColumn('networkIn', 'In, MiB/s', 68, 3),
    numberColumn('networkOut', 'Out', 48, 3),
    numberColumn('uptimeSeconds', 'Uptime', 60, 2),
  ]
}
