import { AppError } from '#shared/errors.ts'
import { loadsOf } from '#shared/swarm/placement.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { isIdPrefix, listNodes } from '#core/state/read/nodes.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { listTasksOf } from '#core/state/read/tasksByService.ts'
import { summarizeSpec, getSpec } from '../../services/index.ts'
import type { RebalanceContext } from './rebalancePreview.ts'

/**
 * Reads the requested services, their tasks and all nodes from Docker. Tasks of other services come from the
 * cached `state`. Throws AppError `engine.notFound` if none of the requested services exists.
 */
export async function readRebalanceContext(
  engine: Engine,
  state: ClusterState,
  references: readonly string[],
  signal: AbortSignal,
): Promise<RebalanceContext> {
  const [all, nodes] = await Promise.all([
    collectFromServices(
      engine,
      (raw) => ({ service: normalizeService(raw), facts: summarizeSpec(getSpec(raw)) }),
      signal,
    ),
    listNodes(engine, signal),
  ])
  const found = references.flatMap(
    (reference) =>
      all.find(
        ({ service: { id, name } }) => id === reference || name === reference || isIdPrefix(id, reference),
      ) ?? [],
  )
  const unique = [...new Map(found.map((each) => [each.service.id, each])).values()]
  if (unique.length === 0) {
    throw new AppError('engine.notFound', `There is no service ${references.join(', ')}.`)
  }
  const services = unique.map(({ service }) => service)
  const tasks = await listTasksOf(engine, services, new Map(nodes.map((each) => [each.id, each])), signal)
  const others = [...state.tasks.values()].filter(({ serviceId }) => !tasks.has(serviceId))
  return {
    services,
    nodes,
    tasks,
    loads: loadsOf(
      [...others, ...[...tasks.values()].flat()],
      new Map(all.map(({ service }) => [service.id, service])),
    ),
    facts: new Map(unique.map(({ service, facts }) => [service.id, facts])),
  }
}
