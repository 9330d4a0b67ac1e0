import { useMemo } from 'react'
import type { ContainerProcess } from '#shared/model/containers/process.ts'
import { UnknownValue } from '#ui/Dash.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { formatBytes, formatSeconds } from '#ui/format.ts'
import { LoadError } from '#ui/page/Page.tsx'
import type { Column } from '#ui/table/column.ts'
import { DataTable } from '#ui/table/DataTable.tsx'
import type { Processes } from './useProcesses.ts'
import classes from './Tasks.module.css'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { ConnectNodeLink } from '../nodeConnections/ConnectNodeLink.tsx'

const idOf = ({ pid }: ContainerProcess): string => String(pid)
const nameOf = ({ pid, command }: ContainerProcess): string => `${pid} ${command}`
const busiestFirst = { column: 'cpu', descending: true } as const
const noProcesses: readonly ContainerProcess[] = []

export interface ProcessesPaneProps {
  /** The task name. */
  readonly name: string
  readonly node: SwarmNode | null
  readonly processes: Processes
}

export function ProcessesPane({ name, node, processes }: ProcessesPaneProps) {
  const connectionId = useConnectionId()
  const { list, loads, error, refetch } = processes
  const columns = useMemo(() => createColumns(loads), [loads])
  return (
    <>
      <LoadError
        error={error}
        errorTitle={`Processes of ${name} could not be read.`}
        onRetry={refetch}
        action={<ConnectNodeLink connectionId={connectionId} node={node} error={error} />}
      />
      {(error === null || list !== null) && (
        <DataTable
          label={`Processes of ${name}`}
          rows={list ?? noProcesses}
          columns={columns}
          rowId={idOf}
          rowName={nameOf}
          defaultSort={busiestFirst}
          loading={list === null ? 'Loading processes' : null}
          empty={<EmptyState title="No processes">Nothing is running in this container.</EmptyState>}
        />
      )}
    </>
  )
}

const createColumns = (loads: Processes['loads']): readonly Column<ContainerProcess>[] => [
  {
    id: 'pid',
    label: 'PID on node',
    width: 96,
    align: 'right',
    sortBy: ({ pid }) => pid,
    cell: ({ pid }) => <span className={classes.mono}>{pid}</span>,
  },
  {
    id: 'user',
    label: 'User',
    width: 80,
    priority: 2,
    sortBy: ({ user }) => user,
    cell: ({ user }) => user,
  },
  {
    id: 'cpu',
    label: 'CPU',
    width: 72,
    align: 'right',
    sortBy: ({ pid }) => loads.get(pid) ?? null,
    cell: ({ pid }) => {
      const load = loads.get(pid) ?? null
      return load === null ? (
        <UnknownValue reason="The ps command on this node does not report this value." />
      ) : (
        `${load < 10 ? load.toFixed(1) : Math.round(load)}%`
      )
    },
  },
  {
    id: 'memory',
    label: 'Memory',
    width: 84,
    align: 'right',
    sortBy: ({ memoryBytes }) => memoryBytes,
    cell: ({ memoryBytes }) =>
      memoryBytes === null ? (
        <UnknownValue reason="The ps command on this node does not report this value." />
      ) : (
        formatBytes(memoryBytes)
      ),
  },
  {
    id: 'cpuTime',
    label: 'CPU time',
    width: 100,
    align: 'right',
    priority: 3,
    sortBy: ({ cpuSeconds }) => cpuSeconds,
    cell: ({ cpuSeconds }) => (cpuSeconds === null ? '' : formatSeconds(cpuSeconds)),
  },
  {
    id: 'elapsed',
    label: 'Uptime',
    width: 100,
    align: 'right',
    priority: 1,
    sortBy: ({ elapsedSeconds }) => elapsedSeconds,
    cell: ({ elapsedSeconds }) => (elapsedSeconds === null ? '' : formatSeconds(elapsedSeconds)),
  },
  {
    id: 'command',
    label: 'Command',
    width: 200,
    grow: true,
    sortBy: ({ command }) => command,
    cell: ({ command }) => (
      <span className={classes.mono} title={command}>
        {command}
      </span>
    ),
  },
]
