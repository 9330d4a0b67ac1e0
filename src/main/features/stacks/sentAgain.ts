// Why a service that does not differ is sent all the same. The docker CLI sends every service of every deploy, and that is not
// without effect: a job runs again, tasks that ended for good start again, and an update that stopped in the middle goes on.
import { z } from 'zod'
import { text, whole } from '../../core/docker/fields.ts'

/** How a service stands beside its spec, as GET /services?status=true tells it. */
export interface Standing {
  /** How often a job has been run; null for what is none. */
  readonly runs: number | null
  readonly running: number
  readonly desired: number
  /** Whether its last update, or the way back from it, stopped in the middle. */
  readonly paused: boolean
}

export const standingRecord = z.looseObject({
  ServiceStatus: z.looseObject({ RunningTasks: whole, DesiredTasks: whole }).nullish(),
  JobStatus: z.looseObject({ JobIteration: z.looseObject({ Index: whole }).nullish() }).nullish(),
  UpdateStatus: z.looseObject({ State: text }).nullish(),
})

export const standingOf = ({
  ServiceStatus: counts,
  JobStatus: job,
  UpdateStatus: update,
}: z.output<typeof standingRecord>): Standing => ({
  runs: job === null || job === undefined ? null : (job.JobIteration?.Index ?? 0),
  running: counts?.RunningTasks ?? 0,
  desired: counts?.DesiredTasks ?? 0,
  paused: update?.State.endsWith('paused') ?? false,
})

/** What sending it again does, as a clause with the tasks that start; null where it does nothing. */
export function sentAgain(
  { runs, running, desired, paused }: Standing,
  tasks: number,
): { readonly note: string; readonly tasks: number } | null {
  if (runs !== null) return { note: 'It is a job, and runs again with each deploy', tasks }
  if (paused) return { note: 'Its last update stopped in the middle, and goes on', tasks }
  if (running >= desired) return null
  return {
    note: `${running} of ${desired} ${desired === 1 ? 'task' : 'tasks'} ${running === 1 ? 'runs' : 'run'}; those that ended start again`,
    tasks: desired - running,
  }
}
