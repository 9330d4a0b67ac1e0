import { IconFileText } from '@tabler/icons-react'
import type { TaskScope } from '#shared/model/metrics.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { address } from '#api/pageUrls.ts'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import type { ThrottledMetrics } from '#api/useMetrics.ts'
import { Dash } from '#ui/Dash.tsx'
import { imageParts, shortId } from '#ui/format.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { taskStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column } from '#ui/table/column.ts'
import { RowButtonLink } from '#ui/table/RowButton.tsx'
import { RowLink } from '#ui/table/RowLink.tsx'
import typography from '#ui/typography.module.css'
import { TaskTerminalButton } from '../terminals/TerminalButton.tsx'
import { taskLoadColumns } from '../metrics/metricColumns.tsx'
import { slotKeyOf } from './resolveTask.ts'
import { RestartCount } from './RestartCount.tsx'
import { taskRank } from './taskOrder.ts'
import { getMissingDataWarning, explainTaskState } from '#ui/status/explainTaskState.ts'
import classes from './TaskTable.module.css'

export interface TaskColumnsInput extends Pick<ClusterSnapshot, 'nodesById' | 'servicesById'> {
  readonly connectionId: string
  /** IDs of stopped tasks that have been replaced. */
  readonly past: ReadonlySet<string>
  /**
   * Whether the table lists the tasks of one service or of one node. A service's table hides the Service
   * column, and a node's table hides the Node column.
   */
  readonly of: 'service' | 'node'
  /** The task metrics used to sort rows by CPU or memory usage. */
  readonly settled: ThrottledMetrics
  readonly tasksOf: TaskScope | null
  /** A task error that the page already explains above the table. */
  readonly diagnosedError: string | null
}

/** Links to a current task by its slot, so that the URL still works after the task is replaced. */
export const getTaskUrl = (
  task: Task,
  { connectionId, servicesById, past }: Pick<TaskColumnsInput, 'connectionId' | 'servicesById' | 'past'>,
): string =>
  address.task(
    connectionId,
    servicesById.get(task.serviceId)?.name ?? task.serviceId,
    past.has(task.id) ? task.id : slotKeyOf(task),
  )

export function taskColumns(input: TaskColumnsInput): readonly Column<Task>[] {
  const {
    connectionId,
    nodesById,
    servicesById,
    past: replacedTaskIds,
    of,
    settled: sortMetrics,
    tasksOf,
  } = input
  const getLogsUrl = (task: Task): string =>
    address.taskLogs(connectionId, servicesById.get(task.serviceId)?.name ?? task.serviceId, task.id)
  const node: Column<Task> = {
    id: 'node',
    label: 'Node',
    width: 120,
    characters: (task) => nodesById.get(task.nodeId ?? '')?.hostname.length ?? 0,
    sortBy: (task) => nodesById.get(task.nodeId ?? '')?.hostname ?? null,
    cell: (task) =>
      task.nodeId === null ? (
        'none'
      ) : (
        <RowLink className="quiet" to={address.node(connectionId, task.nodeId)}>
          {nodesById.get(task.nodeId)?.hostname ?? shortId(task.nodeId)}
        </RowLink>
      ),
  }
  const service: Column<Task> = {
    id: 'service',
    label: 'Service',
    width: 160,
    priority: 1,
    characters: (task) => servicesById.get(task.serviceId)?.name.length ?? 0,
    sortBy: (task) => servicesById.get(task.serviceId)?.name ?? null,
    cell: (task) => {
      const name = servicesById.get(task.serviceId)?.name
      return name === undefined ? (
        'removed'
      ) : (
        <RowLink className="quiet" to={address.service(connectionId, name)}>
          {name}
        </RowLink>
      )
    },
  }
  return [
    {
      id: 'state',
      label: 'State',
      width: 112,
      sortBy: (task) => taskRank(task, replacedTaskIds),
      cell: (task) => {
        const { status, word } = taskStatus(task)
        return <StatusLabel status={status}>{word}</StatusLabel>
      },
    },
    {
      id: 'task',
      label: 'Task',
      width: 150,
      hideable: false,
      characters: (task) => task.name.length,
      sortBy: (task) => task.name,
      cell: (task) => (
        <RowLink
          className={classes.name}
          data-past={replacedTaskIds.has(task.id) || undefined}
          title={`${task.name}\nID ${task.id}`}
          to={getTaskUrl(task, input)}
        >
          {task.name}
        </RowLink>
      ),
    },
    of === 'service' ? node : service,
    ...taskLoadColumns(sortMetrics, tasksOf),
    {
      id: 'image',
      label: 'Digest',
      width: 90,
      priority: 4,
      cell: (task) => {
        const { tag, digest } = imageParts(task.image)
        return (
          <span className={typography.mono} title={task.image}>
            {digest || tag || <Dash label="no digest" />}
          </span>
        )
      },
    },
    {
      id: 'since',
      label: 'Since',
      width: 84,
      priority: 1,
      sortBy: (task) => -Date.parse(task.since),
      cell: (task) => <RelativeTime at={task.since} />,
    },
    {
      id: 'restarts',
      label: 'Restarts',
      width: 78,
      align: 'right',
      priority: 3,
      sortBy: (task) => task.restarts,
      cell: (task) => <RestartCount count={task.restarts} />,
    },
    {
      id: 'reason',
      label: 'Reason',
      width: 128,
      grow: true,
      wrap: true,
      cell: (task) => {
        const text =
          explainTaskState(task) ?? getMissingDataWarning(task, servicesById.get(task.serviceId), nodesById)
        if (text === null) return <Dash label="no reason" />
        if (task.error === null || replacedTaskIds.has(task.id)) return <span>{text}</span>
        return (
          <span className={classes.error} title={text}>
            {task.error === input.diagnosedError ? 'See above' : text}
          </span>
        )
      },
    },
    {
      id: 'terminal',
      label: 'Terminal',
      width: 68,
      priority: 1,
      align: 'right',
      cell: (task) => <TaskTerminalButton task={task} />,
    },
    {
      id: 'logs',
      label: 'Logs',
      width: 52,
      priority: 1,
      align: 'right',
      cell: (task) => (
        <RowButtonLink label={`Logs of ${task.name}`} icon={IconFileText} to={getLogsUrl(task)} />
      ),
    },
  ]
}
