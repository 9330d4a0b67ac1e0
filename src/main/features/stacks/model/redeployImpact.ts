// `docker stack deploy` updates every service, even an unchanged one. This module predicts what the update
// does to an unchanged service: it can rerun a job, restart exited tasks or resume a paused update.
import { z } from 'zod'
import { isUpdateInProgress } from '#shared/model/swarm/service.ts'
import { text, numberOrZero } from '#core/docker/fieldSchemas.ts'

/** A service's status, as reported by GET /services?status=true. */
export interface RuntimeStatus {
  /** How many times a job has run. Null if the service is not a job. */
  readonly runs: number | null
  readonly running: number
  readonly desired: number
  /** Whether the last update or rollback is paused. */
  readonly paused: boolean
  /** Docker's UpdateStatus.State. */
  readonly update?: string | undefined
}

export const runtimeStatusRecord = z.looseObject({
  ServiceStatus: z.looseObject({ RunningTasks: numberOrZero, DesiredTasks: numberOrZero }).nullish(),
  JobStatus: z.looseObject({ JobIteration: z.looseObject({ Index: numberOrZero }).nullish() }).nullish(),
  UpdateStatus: z.looseObject({ State: text }).nullish(),
})

export const toRuntimeStatus = ({
  ServiceStatus: counts,
  JobStatus: job,
  UpdateStatus: update,
}: z.output<typeof runtimeStatusRecord>): RuntimeStatus => ({
  runs: job === null || job === undefined ? null : (job.JobIteration?.Index ?? 0),
  running: counts?.RunningTasks ?? 0,
  desired: counts?.DesiredTasks ?? 0,
  paused: update?.State.endsWith('paused') ?? false,
  update: update?.State,
})

/**
 * Describes what a redeploy does to an unchanged service: a note for the user, and the number of tasks that
 * will start. Returns null if a redeploy does nothing.
 */
export function getRedeployEffect(
  { runs, running, desired, paused, update }: RuntimeStatus,
  tasks: number,
): { readonly note: string; readonly tasks: number } | null {
  if (runs !== null) return { note: 'Jobs run again on every deploy', tasks }
  if (paused) return { note: 'The paused update will resume', tasks }
  // Another request would reset the update's status and its previous spec, so Docker could not roll it back.
  if (running >= desired || isUpdateInProgress(update)) return null
  return {
    note: `${running} of ${desired} ${desired === 1 ? 'task' : 'tasks'} running; exited tasks will restart`,
    tasks: desired - running,
  }
}
