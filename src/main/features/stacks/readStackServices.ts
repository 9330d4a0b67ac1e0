import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { byName } from '#shared/text/naturalSort.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import { evaluateService } from '#core/state/health/evaluateService.ts'
import { rawService, type RawService } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { noExits } from '#core/state/health/restarts.ts'
import { listServices } from '#core/docker/api/services.ts'

export interface StackService {
  readonly raw: RawService
  readonly service: Service
}

/**
 * Reads a stack's services and their health from Docker, because the cluster state can be a moment behind.
 * Throws AppError `engine.notFound` if the stack has no services.
 */
export async function readStackServices(
  stack: string,
  { engine, tools, signal }: ActionContext,
): Promise<StackService[]> {
  const filters = { label: [`${STACK_LABEL}=${stack}`] }
  const members = (await listServices(engine, signal, { status: true, filters }))
    .map((each) => ({ raw: rawService.parse(each), service: normalizeService(each) }))
    .sort((a, b) => byName(a.service.name, b.service.name))
  if (members.length === 0) throw new AppError('engine.notFound', `There is no stack named ${stack}.`)
  const { nodes } = await tools.clusterState(signal)
  const tasks = Map.groupBy(await readTasks(engine, filters, signal), ({ serviceId }) => serviceId)
  const context = { nodes, exits: noExits, now: Date.now() }
  return members.map(({ raw, service }) => ({
    raw,
    service: evaluateService(service, tasks.get(service.id) ?? [], context),
  }))
}
