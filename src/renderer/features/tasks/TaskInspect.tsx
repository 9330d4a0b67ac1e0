// Raw `docker inspect` output for a task (from a manager) or its container (from the node).
import { SegmentedControl } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { Task } from '#shared/model/swarm/task.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { RawJsonView } from '#ui/RawJsonView.tsx'
import classes from './Tasks.module.css'

export interface TaskInspectProps {
  readonly connectionId: string
  readonly task: Task
}

const choices = [
  { value: 'task', label: 'Task' },
  { value: 'container', label: 'Container' },
]

export function TaskInspect({ connectionId, task }: TaskInspectProps) {
  const client = useClient()
  const [objectType, setObjectType] = useState<'task' | 'container'>('task')
  const { data, error, refetch } = useQuery({
    queryKey: [...keys.service(connectionId, task.serviceId), 'inspectTask', task.id, objectType],
    queryFn: ({ signal }) =>
      client.tasks.inspect({ connectionId, task: task.id, of: objectType }, { signal }),
    retry: false,
  })
  return (
    <>
      <div className={classes.tools}>
        <SegmentedControl
          aria-label="Object"
          data={choices}
          value={objectType}
          onChange={(next) => setObjectType(next === 'container' ? 'container' : 'task')}
        />
      </div>
      <RawJsonView
        label={objectType === 'task' ? task.name : `Container of ${task.name}`}
        value={data}
        error={error === null ? null : errorData(error)}
        onRetry={() => void refetch()}
      />
    </>
  )
}
