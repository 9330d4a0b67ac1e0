// Converts a run-once service's spec to and from the form in which Docker does not run it.
import { LAST_RUN_LABEL } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import { withPath } from '#shared/util/json.ts'

const REPLICAS = ['Mode', 'Replicated', 'Replicas']

export type LastRun = 'complete' | 'running' | 'failed'

/** Docker deletes the tasks at 0 replicas, so a label keeps their result for the next deploy. */
export const toHeldSpec = (spec: ServiceSpec, lastRun: LastRun): ServiceSpec =>
  withPath(withPath(spec, REPLICAS, 0), ['Labels', LAST_RUN_LABEL], lastRun)

export function withoutHold(spec: ServiceSpec): ServiceSpec {
  const { [LAST_RUN_LABEL]: lastRun, ...Labels } = spec.Labels ?? {}
  if (lastRun === undefined) return spec
  return spec.Mode?.Replicated?.Replicas === 0
    ? withPath({ ...spec, Labels }, REPLICAS, 1)
    : { ...spec, Labels }
}

/** @param tasks the newest task of each slot. Returns null if neither they nor the label have a result. */
export function findLastRun({ Labels, Mode }: ServiceSpec, tasks: readonly Task[]): LastRun | null {
  const held = Mode?.Replicated?.Replicas === 0 ? Labels?.[LAST_RUN_LABEL] : undefined
  if (held !== undefined) return held === 'complete' ? held : 'failed'
  const hasFailed = ({ phase, error }: Task): boolean =>
    phase === 'failed' || phase === 'ended' || (phase === 'pending' && error !== null)
  if (tasks.some(hasFailed)) return 'failed'
  return tasks.length === 0 ? null : tasks.every(({ phase }) => phase === 'complete') ? 'complete' : 'running'
}
