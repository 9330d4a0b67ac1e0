// Creates, updates and removes services in the simulated swarm, with the same validation as Docker.
import { DockerApiError, rpcError } from '../dockerApiError.ts'
import type { DemoService, ServiceSpec } from '../swarmObjectSchemas.ts'
import { emitServiceEvent, getEventFields } from './emitEvents.ts'
import { checkSpec, completeSpec, allocateEndpoint } from './validateServiceSpec.ts'
import type { Cluster } from './cluster.ts'
import type { Orchestrator } from './orchestrator.ts'

/** POST /services/create */
export function createService(cluster: Cluster, orchestrator: Orchestrator, input: ServiceSpec): DemoService {
  const service = addService(cluster, input)
  emitServiceEvent(cluster, 'create', service)
  orchestrator.serviceChanged(service)
  return service
}

/** Adds the service without starting tasks. Pass `createdMs` to give it a creation time in the past. */
export function addService(
  cluster: Cluster,
  input: ServiceSpec,
  createdMs: number = cluster.clock.now(),
): DemoService {
  checkSpec(cluster, input, null)
  const spec = completeSpec(cluster, input, null)
  const stamp = cluster.clock.stamp(createdMs)
  const service: DemoService = {
    ID: cluster.random.id(),
    Version: { Index: cluster.nextIndex() },
    CreatedAt: stamp,
    UpdatedAt: stamp,
    Spec: spec,
    Endpoint: allocateEndpoint(cluster, spec, null),
  }
  if (isJob(spec)) service.JobStatus = { JobIteration: {}, LastExecution: stamp }
  cluster.services.set(service.ID, service)
  cluster.serviceIdByName.set(spec.Name, service.ID)
  return service
}

/**
 * POST /services/{id}/update. Pass `previous` instead of a spec to roll back.
 * @throws DockerApiError 500 "update out of sequence" if `version` is stale
 */
export function updateService(
  cluster: Cluster,
  orchestrator: Orchestrator,
  service: DemoService,
  version: number,
  input: ServiceSpec | 'previous',
): void {
  if (version !== service.Version.Index) throw rpcError(500, 'Unknown', 'update out of sequence')
  const before = getEventFields(service)
  const currentSpec = service.Spec
  if (input === 'previous') {
    if (!service.PreviousSpec)
      throw rpcError(400, 'FailedPrecondition', `service ${service.ID} does not have a previous spec`)
    service.Spec = service.PreviousSpec
    service.PreviousSpec = currentSpec
    service.UpdateStatus = {
      State: 'rollback_started',
      StartedAt: cluster.clock.stamp(),
      Message: 'manually requested rollback',
    }
  } else {
    checkSpec(cluster, input, service)
    service.Spec = completeSpec(cluster, input, currentSpec)
    service.PreviousSpec = currentSpec
    delete service.UpdateStatus
  }
  service.Endpoint = allocateEndpoint(cluster, service.Spec, service.Endpoint)
  if (isJob(service.Spec))
    service.JobStatus = {
      JobIteration: { Index: (service.JobStatus?.JobIteration.Index ?? 0) + 1 },
      LastExecution: cluster.clock.stamp(),
    }
  cluster.touch(service)
  emitServiceEvent(cluster, 'update', service, before)
  orchestrator.serviceChanged(service, input === 'previous' ? 'rollback' : 'update')
}

/** DELETE /services/{id} */
export function removeService(cluster: Cluster, orchestrator: Orchestrator, service: DemoService): void {
  cluster.services.delete(service.ID)
  cluster.serviceIdByName.delete(service.Spec.Name)
  emitServiceEvent(cluster, 'remove', service)
  orchestrator.serviceRemoved(service)
}

/** Parses the `version` query parameter as Docker does. */
export function parseVersion(
  text: string | null,
  kind: 'service' | 'node' | 'swarm' | 'secret' | 'config',
): number {
  if (text !== null && /^\d+$/.test(text)) return Number(text)
  throw new DockerApiError(
    400,
    `invalid ${kind} version '${text ?? ''}': strconv.ParseUint: parsing "${text ?? ''}": invalid syntax`,
  )
}

function isJob(spec: ServiceSpec): boolean {
  return Boolean(spec.Mode.ReplicatedJob ?? spec.Mode.GlobalJob)
}
