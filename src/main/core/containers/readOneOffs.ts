// Reads the temporary services of `swarmdeck run`, which the cluster state omits.
import { ONE_OFF_LABEL } from '#shared/model/swarm/service.ts'
import { readTasks } from '../actions/readTasks.ts'
import { listServices } from '../docker/api/services.ts'
import type { Engine } from '../docker/engine.ts'
import { rawService } from '../state/read/rawService.ts'
import { hasEnded } from '../state/taskPhase.ts'

export const ONE_OFF_LIMIT_MS = 60 * 60_000

/** Decides by the service's task, because Docker cannot tell whether the process that created it still runs. */
export async function readOneOffs(engine: Engine, signal: AbortSignal) {
  const filters = { label: [ONE_OFF_LABEL] }
  const services = (await listServices(engine, signal, { filters })).map((raw) => rawService.parse(raw))
  const tasks = services.length === 0 ? [] : await readTasks(engine, filters, signal)
  return services.map(({ ID, Spec, CreatedAt }) => {
    const phase = tasks.find(({ serviceId }) => serviceId === ID)?.phase ?? 'pending'
    const isStuck = phase === 'pending' && Date.now() - Date.parse(String(CreatedAt)) > ONE_OFF_LIMIT_MS
    return { ID, Spec, isActive: !hasEnded(phase) && !isStuck }
  })
}
