// Lists the most recent task exits of a crash-looping service, with each task's last log lines.
import { UnstyledButton } from '@mantine/core'
import { IconChevronDown, IconChevronRight } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'react-router'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { explainOpenFileLimit } from '#shared/services/openFileLimit.ts'
import { isUnexpectedExit } from '#shared/services/taskExits.ts'
import { address } from '#api/pageUrls.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { keys } from '#api/queries.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { formatSeconds } from '#ui/format.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import classes from './ServiceDiagnosis.module.css'

const MAX_EXITS = 6
const INITIALLY_OPEN_EXITS = 2
const LOG_TAIL_LINES = 5

export interface RecentTaskExitsProps {
  readonly service: Service
  /** Includes stopped tasks. */
  readonly tasks: readonly Task[]
  readonly isLatestOnly?: boolean
}

export function RecentTaskExits({ service, tasks, isLatestOnly = false }: RecentTaskExitsProps) {
  const exits = tasks
    .filter((task) => isUnexpectedExit(service, task))
    .toSorted((a, b) => b.since.localeCompare(a.since))
    .slice(0, isLatestOnly ? 1 : MAX_EXITS)
  return (
    <ul className={classes.exits} aria-label={`Recent task exits for ${service.name}`}>
      {exits.map((task, index) => (
        <Exit key={task.id} task={task} service={service} defaultOpen={index < INITIALLY_OPEN_EXITS} />
      ))}
    </ul>
  )
}

interface ExitProps {
  readonly task: Task
  readonly service: Service
  readonly defaultOpen: boolean
}

function Exit({ task, service, defaultOpen }: ExitProps) {
  const { connection, nodesById } = useCluster()
  const [isOpen, setOpen] = useState(defaultOpen)
  // Fall back to the creation time. That overstates the run time by the restart delay and the startup time.
  const runtimeMs = Date.parse(task.since) - Date.parse(task.startedAt ?? task.createdAt)
  const seconds = formatSeconds(Math.max(1, Math.round(runtimeMs / 1000)))
  const Chevron = isOpen ? IconChevronDown : IconChevronRight
  return (
    <li>
      <UnstyledButton className={classes.exit} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        <Chevron size={14} stroke={1.8} aria-hidden />
        <b>{task.name}</b>
        <span>{nodesById.get(task.nodeId ?? '')?.hostname}</span>
        <span>exit {task.exitCode ?? 'unknown'}</span>
        <span>
          {task.startedAt === null ? 'within' : 'after'} {seconds}
        </span>
        <RelativeTime at={task.since} suffix="ago" />
      </UnstyledButton>
      {isOpen && (
        <LastLines
          taskId={task.id}
          connectionId={connection.id}
          logsHref={`${address.service(connection.id, service.name, 'logs')}?task=${encodeURIComponent(task.id)}`}
        />
      )}
    </li>
  )
}

interface LastLinesProps {
  readonly taskId: string
  readonly connectionId: string
  readonly logsHref: string
}

function LastLines({ taskId, connectionId, logsHref }: LastLinesProps) {
  const { client } = useApi()
  // The logs of a stopped task never change.
  const { data: lines, error } = useQuery({
    queryKey: [...keys.connection(connectionId), 'lastLines', taskId],
    staleTime: Infinity,
    queryFn: async ({ signal }) => {
      const logLines: string[] = []
      const query = { connectionId, target: { kind: 'task', id: taskId }, tail: LOG_TAIL_LINES } as const
      for await (const item of client.logs.read(query, { signal })) {
        if (item.kind === 'lines') logLines.push(...item.lines.map(({ text }) => text))
        if (item.kind === 'note') logLines.push(item.text)
      }
      return logLines.slice(-LOG_TAIL_LINES)
    },
  })
  if (error !== null)
    return <p className={classes.lines}>Could not load the logs: {errorData(error).message}</p>
  if (lines === undefined) return <p className={classes.lines}>Loading logs…</p>
  if (lines.length === 0)
    return (
      <p className={classes.lines}>
        The task produced no output, or its logs were removed with its container.
      </p>
    )
  const advice = explainOpenFileLimit(lines)
  return (
    <p className={classes.lines}>
      {lines.join('\n')} <Link to={logsHref}>Log</Link>
      {advice !== null && <b>{`\n${advice}.`}</b>}
    </p>
  )
}
