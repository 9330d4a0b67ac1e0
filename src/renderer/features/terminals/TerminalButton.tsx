// Buttons that open a terminal for a task, service or node.
import { ActionIcon, Button, Menu, Tooltip } from '@mantine/core'
import { IconTerminal2 } from '@tabler/icons-react'
import { byName } from '#shared/text/naturalSort.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { useClusterSelect, useConnectionId, useTasksOfService, useHasServers } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useOpenTerminal } from './useTerminals.ts'

const getDisabledReason = (task: Task): string | null =>
  task.phase === 'running' ? null : 'This task is not running'

export function TaskTerminalButton({ task }: { readonly task: Task }) {
  const connectionId = useConnectionId()
  const open = useOpenTerminal()
  const reason = useDisabledReason() ?? getDisabledReason(task)
  const label = `Terminal in ${task.name}`
  const button = (
    <ActionIcon
      size="xs"
      aria-label={label}
      onClick={() => open(connectionId, { kind: 'task', id: task.id })}
    >
      <IconTerminal2 size={15} stroke={1.6} aria-hidden />
    </ActionIcon>
  )
  return reason === null ? (
    <Tooltip label={label}>{button}</Tooltip>
  ) : (
    <DisabledReason reason={reason}>{button}</DisabledReason>
  )
}

/** Opens the terminal directly if only one task is running. Otherwise shows a menu of tasks. */
export function ServiceTerminalButton({ serviceId }: { readonly serviceId: string }) {
  const connectionId = useConnectionId()
  const open = useOpenTerminal()
  const tasks = useTasksOfService(serviceId).filter((task) => task.phase === 'running')
  const nodes = useClusterSelect(({ nodesById }) => nodesById)
  const reason = useDisabledReason() ?? (tasks.length === 0 ? 'No task is running' : null)
  const [only] = tasks
  const icon = <IconTerminal2 size={15} stroke={1.6} aria-hidden />
  if (reason !== null || only === undefined || tasks.length === 1)
    return (
      <DisabledReason reason={reason}>
        <Button
          variant="default"
          leftSection={icon}
          onClick={() => only !== undefined && open(connectionId, { kind: 'task', id: only.id })}
        >
          Terminal
        </Button>
      </DisabledReason>
    )
  return (
    <Menu position="bottom-end">
      <Menu.Target>
        <Button variant="default" leftSection={icon}>
          Terminal
        </Button>
      </Menu.Target>
      <Menu.Dropdown mah={360} style={{ overflowY: 'auto' }}>
        {tasks
          .toSorted((a, b) => byName(a.name, b.name))
          .map(({ id, name, nodeId }) => (
            <Menu.Item key={id} onClick={() => open(connectionId, { kind: 'task', id })}>
              {name} on {nodes.get(nodeId ?? '')?.hostname ?? 'its node'}
            </Menu.Item>
          ))}
      </Menu.Dropdown>
    </Menu>
  )
}

export function NodeTerminalButton({ nodeId }: { readonly nodeId: string }) {
  const connectionId = useConnectionId()
  const open = useOpenTerminal()
  const blocked = useDisabledReason('admin')
  if (!useHasServers()) return null
  return (
    <DisabledReason reason={blocked}>
      <Button
        variant="default"
        leftSection={<IconTerminal2 size={15} stroke={1.6} aria-hidden />}
        onClick={() => open(connectionId, { kind: 'node', id: nodeId })}
      >
        Terminal
      </Button>
    </DisabledReason>
  )
}
