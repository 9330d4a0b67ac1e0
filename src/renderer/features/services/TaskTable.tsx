// Lists the tasks of a service or node, including the reason for each failure.
import { useMemo } from 'react'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { useThrottledMetrics } from '#api/useMetrics.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { DataTable } from '#ui/table/DataTable.tsx'
import { getTaskUrl, taskColumns } from './taskColumns.tsx'
import { findReplacedTasks } from './taskOrder.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { useTaskActions } from './useTaskActions.ts'

export interface TaskTableProps {
  readonly label: string
  /** Null while loading. */
  readonly tasks: readonly Task[] | null
  readonly showStopped: boolean
  /**
   * Whether the table lists the tasks of one service or of one node. A service's table hides the Service
   * column, and a node's table hides the Node column.
   */
  readonly of: 'service' | 'node'
  /** The diagnosis above the table. Rows do not repeat its error. */
  readonly diagnosis?: Service['reason']
  /** The title and description of the empty state. */
  readonly emptyText?: readonly [string, string]
}

const idOf = (task: Task): string => task.id
const nameOf = (task: Task): string => task.name
const menu = (task: Task) => <TaskMenuItems task={task} />
const defaultSort = { column: 'state', descending: false } as const
const noTasks: readonly Task[] = []
const defaultEmptyText = ['No tasks', 'No tasks are currently running.'] as const

export function TaskTable({
  label,
  tasks,
  showStopped,
  of,
  diagnosis,
  emptyText = defaultEmptyText,
}: TaskTableProps) {
  const { connection, nodesById, servicesById } = useCluster()
  const replacedTaskIds = useMemo(() => findReplacedTasks(tasks ?? noTasks), [tasks])
  const rows = useMemo(
    () =>
      showStopped ? (tasks ?? noTasks) : (tasks ?? noTasks).filter((task) => !replacedTaskIds.has(task.id)),
    [tasks, replacedTaskIds, showStopped],
  )
  const id = tasks?.[0]?.[of === 'service' ? 'serviceId' : 'nodeId'] ?? null
  const taskOwner = useMemo(() => (id === null ? null : { kind: of, id }), [of, id])
  const metrics = useThrottledMetrics(taskOwner)
  const diagnosedError = diagnosis?.taskError ?? diagnosis?.engine ?? null
  const columns = useMemo(
    () =>
      taskColumns({
        connectionId: connection.id,
        nodesById,
        servicesById,
        past: replacedTaskIds,
        of,
        settled: metrics,
        tasksOf: taskOwner,
        diagnosedError,
      }),
    [connection.id, nodesById, servicesById, replacedTaskIds, of, metrics, taskOwner, diagnosedError],
  )
  return (
    <DataTable
      label={label}
      rows={rows}
      columns={columns}
      rowId={idOf}
      rowName={nameOf}
      defaultSort={defaultSort}
      href={(task) => getTaskUrl(task, { connectionId: connection.id, servicesById, past: replacedTaskIds })}
      menu={menu}
      quiet={(task) => replacedTaskIds.has(task.id)}
      loading={tasks === null ? 'Loading tasks' : null}
      empty={
        <EmptyState title={showStopped ? 'No tasks' : emptyText[0]}>
          {showStopped ? 'The task history is empty.' : emptyText[1]}
        </EmptyState>
      }
    />
  )
}

function TaskMenuItems({ task }: { readonly task: Task }) {
  return <ActionMenuItems actions={useTaskActions(task)} />
}
