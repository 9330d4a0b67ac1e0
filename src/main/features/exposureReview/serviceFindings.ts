// Builds the security findings for running services. A finding about a published port includes an
// action that unpublishes the port.
import type { Service } from '#shared/model/swarm/service.ts'
import { findServiceExposures, listExposedTargets } from '#shared/state/serviceExposure.ts'
import { readPorts } from '#shared/services/serviceSettings.ts'
import { getPath, recordOf } from '#shared/util/json.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectServiceById } from '#core/docker/api/services.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { DetectedExposure } from './clusterFindings.ts'

const MAX_CONCURRENT_REQUESTS = 4
/**
 * Caches the action that unpublishes a service's port. Every change to a service creates a new `Service`
 * object, so the spec is fetched again only after a change.
 */
const actionCache = new WeakMap<Service, DetectedExposure['action']>()

export async function findInServices(
  services: Iterable<Service>,
  engine: Engine,
  signal: AbortSignal,
): Promise<DetectedExposure[]> {
  const found = [...services].flatMap((service) =>
    findServiceExposures(service).map((exposure) => ({
      service,
      exposure,
      targets: listExposedTargets(service, exposure.kind),
    })),
  )
  await forEachConcurrent(found, MAX_CONCURRENT_REQUESTS, async ({ service, targets }) => {
    if (targets.length === 0 || actionCache.has(service)) return
    // If the spec cannot be read, the open port is still reported, but without the action that unpublishes it.
    const action = await createUnpublishAction(service, targets, engine, signal).catch(() => null)
    if (action !== null) actionCache.set(service, action)
  })
  return found.map(({ service, exposure, targets }) =>
    Object.assign(exposure, {
      id: `${exposure.kind}:${service.id}`,
      action: targets.length > 0 ? (actionCache.get(service) ?? null) : null,
      service: { id: service.id, name: service.name },
      nodes: [],
    }),
  )
}

/**
 * Takes the ports from the service spec. `service.ports` is not suitable, because it includes port numbers
 * that Docker assigned automatically.
 */
async function createUnpublishAction(
  service: Service,
  targets: readonly number[],
  engine: Engine,
  signal: AbortSignal,
): Promise<DetectedExposure['action']> {
  const raw = await inspectServiceById(engine, service.id, signal, { about: service.name })
  const from = readPorts(recordOf(getPath(raw, 'Spec')))
  const to = from.filter(({ target }) => !targets.includes(target))
  return {
    label: 'Do not publish…',
    action: {
      kind: 'service.edit',
      service: service.name,
      changes: [{ field: 'ports', from, to }],
      withRegistryAuth: false,
    },
  }
}
