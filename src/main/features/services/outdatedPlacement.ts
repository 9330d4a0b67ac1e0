import { isDeepStrictEqual } from 'node:util'
import { writtenLocalData, type Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'

/**
 * Whether a task with local data has other constraints than its service, as after a temporary pin. New registry
 * credentials make Swarm replace such a task, possibly on another node, although the spec looks unchanged.
 */
export const hasOutdatedPlacement = (service: Service | undefined, tasks: Iterable<Task>): boolean =>
  service !== undefined &&
  writtenLocalData(service.data).length > 0 &&
  [...tasks].some(
    ({ serviceId, phase, storage }) =>
      serviceId === service.id &&
      phase === 'running' &&
      storage !== undefined &&
      !isDeepStrictEqual(storage.constraints, service.constraints),
  )
