import { AppError } from '#shared/errors.ts'
import { writtenLocalData, type Service } from '#shared/model/swarm/service.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Engine } from '#core/docker/engine.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { readMountedTasks } from '../../services/index.ts'
import { mayRunOn } from '../../storage/index.ts'
import type { RunSpec } from '../setupDocument.ts'
import { listNodesWithRetry } from './nodeOperations.ts'

/** Throws AppError `engine.conflict` if a service depends on a node that the setup added to an existing swarm. */
export async function assertNodesUnused(spec: RunSpec, engine: Engine, signal: AbortSignal): Promise<void> {
  const ids = Object.values(spec.nodeIds)
  const [nodes, services, tasks] = await Promise.all([
    listNodesWithRetry(engine, signal),
    collectFromServices(engine, normalizeService, signal),
    readMountedTasks(engine, { node: ids, 'desired-state': ['running'] }, signal),
  ])
  const runningIds = new Set(tasks.map(({ serviceId }) => serviceId))
  const isDependent = (service: Service): boolean => {
    const eligible = nodes.filter((node) => mayRunOn(service, node))
    const isPinned = eligible.length > 0 && eligible.every(({ id }) => ids.includes(id))
    const hasData = runningIds.has(service.id) && writtenLocalData(service.data).length > 0
    return service.mode.kind === 'replicated' && (isPinned || hasData)
  }
  const names = services.filter(isDependent).map(({ name }) => name)
  if (names.length > 0)
    throw new AppError(
      'engine.conflict',
      `The setup cannot be undone, because its servers are in use by ${formatList(names)}.`,
      { hint: 'Move each service to another node first, or remove the nodes on the Nodes page.' },
    )
}
