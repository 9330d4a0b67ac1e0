// Converts a service's spec to and from the form that it has while its stack is stopped.
import { z } from 'zod'
import { getSavedReplicas, STOPPED_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import { parseJsonLabel } from '#shared/swarm/jsonLabel.ts'
import { withPath } from '#shared/util/json.ts'
import { STOPPED_LABEL } from '#shared/model/swarm/service.ts'
import { RELOCATING_LABEL } from '#shared/storage/shareLocation.ts'
import { constraintsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'

/** Docker deletes the tasks of a stopped service, which are its only record of where the data is. */
const LOCATION_LABEL = 'swarmdeck.stopped.data'
const REPLICAS = ['Mode', 'Replicated', 'Replicas']
const CONSTRAINTS = ['TaskTemplate', 'Placement', 'Constraints']

const stoppedLocation = z.object({
  serviceId: z.string(),
  nodes: z.array(z.string()),
  /** The storage fingerprint of the stopped spec. */
  stoppedWith: z.string(),
})
type StoppedLocation = z.infer<typeof stoppedLocation>

const isGlobal = (spec: ServiceSpec): boolean => Boolean(spec.Mode?.Global)

export const hasStoppedLabel = (spec: ServiceSpec): boolean => spec.Labels?.[STOPPED_LABEL] !== undefined

export const isStoppedSpec = (spec: ServiceSpec): boolean =>
  isGlobal(spec)
    ? constraintsOf(spec).includes(STOPPED_CONSTRAINT)
    : spec.Mode?.Replicated?.Replicas === 0 && hasStoppedLabel(spec)

/** @param replicas the count to restore, or null for a global service */
export function toStoppedSpec(spec: ServiceSpec, replicas: number | null): ServiceSpec {
  const labeled = withPath(
    withoutStoppedLabels(spec),
    ['Labels', STOPPED_LABEL],
    String(replicas ?? 'global'),
  )
  if (replicas !== null) return withPath(labeled, REPLICAS, 0)
  const stopped = withPath(labeled, CONSTRAINTS, [...constraintsOf(spec), STOPPED_CONSTRAINT])
  // Without a restart policy, Swarm replaces a task that was shut down only if the task's spec is outdated.
  if (spec.TaskTemplate?.RestartPolicy?.Condition !== 'none') return stopped
  return withPath(stopped, ['TaskTemplate', 'ForceUpdate'], (spec.TaskTemplate?.ForceUpdate ?? 0) + 1)
}

/** Returns the spec that the service has after a start. */
export function toStartedSpec(spec: ServiceSpec): ServiceSpec {
  const started = withoutStoppedLabels(spec)
  if (!isStoppedSpec(spec)) return started
  if (!isGlobal(spec)) return withPath(started, REPLICAS, getSavedReplicas(spec.Labels ?? {}))
  return withPath(
    started,
    CONSTRAINTS,
    constraintsOf(spec).filter((each) => each !== STOPPED_CONSTRAINT),
  )
}

export function withoutStoppedLabels(spec: ServiceSpec): ServiceSpec {
  if (!hasStoppedLabel(spec)) return spec
  const { [STOPPED_LABEL]: _, [LOCATION_LABEL]: __, [RELOCATING_LABEL]: ___, ...Labels } = spec.Labels ?? {}
  return { ...spec, Labels }
}

export const withStoppedLocation = (spec: ServiceSpec, location: StoppedLocation): ServiceSpec =>
  withPath(spec, ['Labels', LOCATION_LABEL], JSON.stringify(location))

/** Ignores a label that was copied from another service, as by a restore on another swarm. */
export function readStoppedLocation(serviceId: string, spec: ServiceSpec): StoppedLocation | null {
  if (!isStoppedSpec(spec)) return null
  const location = parseJsonLabel(stoppedLocation, spec.Labels?.[LOCATION_LABEL] ?? '')
  return location?.serviceId === serviceId ? location : null
}
