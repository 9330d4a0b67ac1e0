// A table of tasks with the reason of each failure, for a service or for a node.
import { useMemo } from 'react'
import type { Task } from '../../../shared/model/task.ts'
import { useCluster } from '../../api/cluster.ts'
import { useSettledFigures } from '../../api/figures.ts'
import { EmptyState } from '../../ui/EmptyState.tsx'
import { DataTable } from '../../ui/table/DataTable.tsx'
import { taskColumns } from './taskColumns.tsx'
import { pastTasks } from './taskOrder.ts'

export interface TaskTableProps {
  readonly label: string
  /** Null while loading. */
  readonly tasks: readonly Task[] | null
  readonly withEnded: boolean
  /** The subject of the page. Its column is omitted. */
  readonly of: 'service' | 'node'
  /** The title and description of the empty state. */
  readonly nothing?: readonly [string, string]
}

const idOf = (task: Task): string => task.id
const nameOf = (task: Task): string => task.name
const byState = { column: 'state', descending: false } as const
const none: readonly Task[] = []
const usual = ['No tasks', 'No tasks are currently running.'] as const

export function TaskTable({ label, tasks, withEnded, of, nothing = usual }: TaskTableProps) {
  const { connection, nodesById, servicesById } = useCluster()
  const past = useMemo(() => pastTasks(tasks ?? none), [tasks])
  const rows = useMemo(
    () => (withEnded ? (tasks ?? none) : (tasks ?? none).filter((task) => !past.has(task.id))),
    [tasks, past, withEnded],
  )
  const id = tasks?.[0]?.[of === 'service' ? 'serviceId' : 'nodeId'] ?? null
  const tasksOf = useMemo(() => (id === null ? null : { kind: of, id }), [of, id])
  const settled = useSettledFigures(tasksOf)
  const columns = useMemo(
    () => taskColumns({ connectionId: connection.id, nodesById, servicesById, past, of, settled, tasksOf }),
    [connection.id, nodesById, servicesById, past, of, settled, tasksOf],
  )
  return (
    <DataTable
      label={label}
      rows={rows}
      columns={columns}
      rowId={idOf}
      rowName={nameOf}
      defaultSort={byState}
      quiet={(task) => past.has(task.id)}
      loading={tasks === null ? 'Loading tasks' : null}
      empty={
        <EmptyState title={withEnded ? 'No tasks' : nothing[0]}>
          {withEnded ? 'The task history is empty.' : nothing[1]}
        </EmptyState>
      }
    />
  )
}
