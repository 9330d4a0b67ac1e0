import { useMemo } from 'react'
import { Link, useNavigate, useParams } from 'react-router'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { address } from '#api/pageUrls.ts'
import { serviceOf, useCluster, useClusterSelect, useNode, useTasksOfService } from '#api/clusterHooks.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage, DetailTabs } from '#ui/page/DetailPage.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { Pill } from '#ui/status/Pill.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { taskStatus } from '#ui/status/status.ts'
import typography from '#ui/typography.module.css'
import { FilesPane } from '../files/FilesPane.tsx'
import { LogsPane } from '../logs/LogsPane.tsx'
import { MetricsControls } from '../metrics/MetricsControls.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { RecentTaskExits } from '../services/RecentTaskExits.tsx'
import { getMissingDataWarning, explainTaskState } from '#ui/status/explainTaskState.ts'
import { TaskTable } from '../services/TaskTable.tsx'
import { useServiceTasks } from '../services/useServiceTasks.ts'
import { ProcessesPane } from './ProcessesPane.tsx'
import { slotKeyOf, findCurrentTask, resolveTask } from '../services/resolveTask.ts'
import { changeDock, terminalOnPage } from '../terminals/dockState.ts'
import { startBufferingKeys } from '../terminals/keyBuffer.ts'
import { TaskFacts } from './TaskFacts.tsx'
import { TaskInspect } from './TaskInspect.tsx'
import { TaskTerminal, useTerminalOnPage } from './TaskTerminal.tsx'
import { useProcesses } from './useProcesses.ts'
import { ServiceNotFound } from '../services/ServiceNotFound.tsx'
import classes from './Tasks.module.css'
import { HeaderActions } from '#ui/page/ObjectActions.tsx'
import { useTaskActions } from '../services/useTaskActions.ts'

const tabs = ['logs', 'terminal', 'processes', 'files', 'metrics', 'history', 'inspect'] as const
type Tab = (typeof tabs)[number]

export function TaskPage() {
  const { service: reference = '', task = '' } = useParams()
  const state = useCluster()
  const service = serviceOf(state, reference)
  if (service === null) {
    return <ServiceNotFound reference={reference} />
  }
  return (
    <TaskLoader
      key={`${service.id} ${task}`}
      service={service}
      reference={task}
      connectionId={state.connection.id}
    />
  )
}

interface TaskLoaderProps {
  readonly service: Service
  readonly reference: string
  readonly connectionId: string
}

function TaskLoader({ service, reference, connectionId }: TaskLoaderProps) {
  const activeTasks = useTasksOfService(service.id)
  const { tasks, error } = useServiceTasks(connectionId, service.id)
  useTerminalOnPage()
  const task = resolveTask(tasks ?? activeTasks, reference)
  if (task !== null) return <Detail service={service} task={task} tasks={tasks} connectionId={connectionId} />
  if (tasks === null)
    return <DetailPage loading="Loading task" error={error} errorTitle="The task could not be loaded." />
  return (
    <EmptyState title={`${service.name} has no such task`}>
      Swarm keeps only the latest tasks of each replica.{' '}
      <Link to={address.service(connectionId, service.name)}>Show the service’s tasks</Link>
    </EmptyState>
  )
}

interface DetailProps {
  readonly service: Service
  readonly task: Task
  /** All of the service's tasks, including stopped ones. Null while loading. */
  readonly tasks: readonly Task[] | null
  readonly connectionId: string
}

function Detail({ service, task, tasks, connectionId }: DetailProps) {
  const params = useParams()
  const navigate = useNavigate()
  const tab: Tab = tabs.find((each) => each === params['tab']) ?? 'logs'
  const node = useNode(task.nodeId ?? '')
  const slotKey = slotKeyOf(task)
  const slotTasks = useMemo(
    () => tasks?.filter((each) => slotKeyOf(each) === slotKey) ?? null,
    [tasks, slotKey],
  )
  const isRunning = task.phase === 'running' || task.phase === 'stopping'
  const processes = useProcesses(connectionId, task.id, tab === 'processes' && isRunning)
  const target = useMemo(() => ({ kind: 'task', id: task.id }) as const, [task.id])
  const tabHref = (name: string) =>
    address.task(connectionId, service.name, params['task'] ?? '', name === 'logs' ? undefined : name)
  return (
    <DetailPage head={<Header service={service} task={task} connectionId={connectionId} />}>
      <DetailTabs
        current={tab}
        href={tabHref}
        summary={<TaskFacts connectionId={connectionId} task={task} />}
        diagnosis={
          <TaskNotice service={service} task={task} slotTasks={slotTasks} connectionId={connectionId} />
        }
        // If tabs were activated on focus, moving past the Terminal tab with the arrow keys would open a shell.
        activateOnFocus={false}
        onChange={(next) => {
          const terminal = terminalOnPage.get()
          if (next === 'terminal' && terminal !== null) changeDock({ focus: terminal })
          else if (next === 'terminal' && tab !== next) startBufferingKeys()
          void navigate(tabHref(next), { replace: true })
        }}
        tabs={[
          {
            id: 'logs',
            label: 'Logs',
            needsHeight: true,
            content: <LogsPane key={task.id} target={target} />,
          },
          {
            id: 'terminal',
            label: 'Terminal',
            needsHeight: true,
            content: <TaskTerminal connectionId={connectionId} task={task} />,
          },
          {
            id: 'processes',
            label: 'Processes',
            count: processes.list?.length,
            command: commandsOf('processes', task, node?.hostname),
            content: isRunning ? (
              <ProcessesPane name={task.name} node={node} processes={processes} />
            ) : (
              <EmptyState title="No processes">{task.name} is not running.</EmptyState>
            ),
          },
          {
            id: 'files',
            label: 'Files',
            needsHeight: true,
            content:
              task.containerId === null ? (
                <EmptyState title="No files">{task.name} has no container.</EmptyState>
              ) : (
                <FilesPane
                  source={{
                    scope: { connectionId, location: { kind: 'task', task: task.id } },
                    name: task.name,
                    node,
                    pageUrl: address.task(connectionId, service.name, slotKey, 'files'),
                    uploadDisabledReason: task.phase === 'running' ? null : 'This task is not running',
                  }}
                />
              ),
          },
          {
            id: 'metrics',
            label: 'Metrics',
            tools: <MetricsControls kind="service" isOneLine />,
            content: (
              <MetricsPane
                subject={{ kind: 'service', id: service.id }}
                name={task.name}
                line={task.name}
                tasks={slotTasks}
              />
            ),
          },
          {
            id: 'history',
            label: 'History',
            count: slotTasks?.length,
            content: <TaskHistory service={service} name={task.name} tasks={slotTasks} />,
          },
          {
            id: 'inspect',
            label: 'Inspect',
            command: commandsOf('inspect', task),
            content: <TaskInspect key={task.id} connectionId={connectionId} task={task} />,
          },
        ]}
      />
    </DetailPage>
  )
}

interface HeaderProps {
  readonly service: Service
  readonly task: Task
  readonly connectionId: string
}

function Header({ service, task, connectionId }: HeaderProps) {
  const { status, word } = taskStatus(task)
  const actions = useTaskActions(task)
  const isStopped = task.phase === 'ended' || task.phase === 'failed' || task.phase === 'complete'
  return (
    <DetailHeader
      crumb={{ label: 'Services', to: address.services(connectionId) }}
      parent={{ label: service.name, to: address.service(connectionId, service.name) }}
      title={task.name}
      pill={<Pill status={status}>{word}</Pill>}
      note={
        <>
          <RelativeTime at={task.since} {...(isStopped ? { suffix: 'ago' } : { prefix: 'for' })} />
          {task.restarts > 0 &&
            `, restarted ${task.restarts === 1 ? 'once' : `${task.restarts} times`} before`}
        </>
      }
      actions={<HeaderActions name={task.name} actions={actions} />}
    />
  )
}

interface TaskNoticeProps extends HeaderProps {
  readonly slotTasks: readonly Task[] | null
}

/** Explains why the task is not running, and links to its replacement. */
function TaskNotice({ service, task, slotTasks, connectionId }: TaskNoticeProps) {
  const nodes = useClusterSelect(({ nodesById }) => nodesById)
  const reason = explainTaskState(task) ?? getMissingDataWarning(task, service, nodes)
  const current = slotTasks === null ? null : findCurrentTask(slotTasks, slotKeyOf(task))
  const isReplaced = current !== null && current.id !== task.id
  if (reason === null && !isReplaced) return null
  return (
    <p className={classes.notice} data-status={taskStatus(task).status}>
      {reason !== null && <span>{reason}</span>}{' '}
      {isReplaced && (
        <span className={typography.muted}>
          This task has been replaced.{' '}
          <Link to={address.task(connectionId, service.name, slotKeyOf(task))}>Show the current task</Link>
        </span>
      )}
    </p>
  )
}

/**
 * Returns the Docker CLI equivalent of a tab. For `docker top`, it also names the task's node, because the
 * command must run there.
 */
const commandsOf = (
  tab: 'processes' | 'inspect',
  { id, containerId }: Task,
  node = 'its node',
): readonly string[] =>
  tab === 'inspect' || containerId === null
    ? [shellLine(['docker', 'inspect', id])]
    : [`# on ${node}`, shellLine(['docker', 'top', containerId.slice(0, 12)])]

interface TaskHistoryProps {
  readonly service: Service
  readonly name: string
  /** The tasks in this slot. Null while loading. */
  readonly tasks: readonly Task[] | null
}

/** Lists the tasks that ran in one slot, newest first. Also shows the last log lines of failed tasks. */
function TaskHistory({ service, name, tasks }: TaskHistoryProps) {
  const hasExits = useMemo(() => tasks?.some(({ phase }) => phase === 'failed') ?? false, [tasks])
  return (
    <>
      <TaskTable label={`History of ${name}`} tasks={tasks} showStopped of="service" />
      {hasExits && tasks !== null && (
        <section className={classes.exits} aria-labelledby="exits">
          <h2 id="exits">Recent task exits</h2>
          <RecentTaskExits service={service} tasks={tasks} />
        </section>
      )}
    </>
  )
}
