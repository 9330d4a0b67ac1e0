import { isJob } from '#shared/model/swarm/service.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { StoredRevision } from './revisionTable.ts'

/**
 * A task must stay unscheduled for this long before the deploy counts as stuck. Even in a healthy rollout, a
 * new task can briefly wait for the old task to release a port or resources.
 */
const UNSCHEDULED_GRACE_MS = 30_000

/**
 * Returns true if the deploy is in progress and one of its services cannot start tasks. Returns false while
 * a job is running, because the other services may be waiting for that job (a migration, for example).
 */
export function isDeployStuck(
  { revision, document }: StoredRevision,
  { services, tasks }: Pick<ClusterState, 'services' | 'tasks'>,
  nowMs: number,
): boolean {
  if (revision.outcome !== 'running') return false
  const names = new Set(
    document.plan?.items.flatMap(({ kind, verb, name }) =>
      kind === 'service' && verb !== 'leave' ? name : [],
    ),
  )
  const changed = [...services.values()].filter(({ name }) => names.has(name))
  const tasksByService = Map.groupBy(tasks.values(), ({ serviceId }) => serviceId)
  const tasksOf = (serviceId: string) => tasksByService.get(serviceId) ?? []
  const hasRunningJob = changed.some(
    (service) =>
      (isJob(service) || service.restart === 'none') &&
      tasksOf(service.id).some(({ phase }) => phase === 'running' || phase === 'starting'),
  )
  if (hasRunningJob) return false
  return changed.some(
    ({ id, crashLoop, overdue }) =>
      crashLoop !== null ||
      (overdue > 0 && nowMs - Date.parse(revision.at) >= UNSCHEDULED_GRACE_MS) ||
      // In a start-first update, the old task keeps running, so the replica count looks healthy. Also look for
      // new tasks that stay pending.
      tasksOf(id).some(
        ({ phase, error, createdAt }) =>
          phase === 'pending' && error !== null && nowMs - Date.parse(createdAt) >= UNSCHEDULED_GRACE_MS,
      ),
  )
}
