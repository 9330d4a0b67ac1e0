// Shows a service's running and desired replicas as a bar. For a job, shows the number of completed tasks.
import type { Service } from '#shared/model/swarm/service.ts'
import { ReplicaBar } from '#ui/status/ReplicaBar.tsx'
import { NextRun } from './NextRun.tsx'

export interface ServiceReplicasProps {
  readonly service: Pick<Service, 'mode' | 'running' | 'desired' | 'completed' | 'nextRunAt'>
}

export function ServiceReplicas({ service }: ServiceReplicasProps) {
  const { mode, running, desired, completed, nextRunAt } = service
  if (mode.kind === 'replicated-job') return <span>{`${completed} of ${mode.total} done`}</span>
  if (mode.kind === 'global-job') return <span>{`${completed} done`}</span>
  if (desired === 0 && nextRunAt !== undefined) return <NextRun at={nextRunAt} />
  return <ReplicaBar running={running} desired={desired} />
}
