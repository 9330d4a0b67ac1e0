// Reading services. What runs of one, and why not more, comes from its tasks.
import { byName } from '../../../../shared/text/byName.ts'
import { AppError } from '../../../../shared/errors.ts'
import type { Service } from '../../../../shared/model/service.ts'
import { remembered } from '../../../../shared/util/remembered.ts'
import type { Engine } from '../../docker/engine.ts'
import { askJson } from '../../docker/ask.ts'
import type { ClusterState } from '../clusterState.ts'
import { judgeService } from '../health/judgeService.ts'
import { isIdPrefix, listNodes } from './nodes.ts'
import { rawServices } from './rawServices.ts'
import { normalizeService } from '../records/serviceRecord.ts'
import { exitsWith, noExits, type Exits } from '../health/restarts.ts'
import { listTasksOf } from './tasksOf.ts'

/** What the live picture knows beyond the engine's answer. */
export interface Remembered {
  /** A service's restarts, also of tasks that the engine has dropped. */
  exits(serviceId: string): Exits
  /** By the manager's clock; milliseconds. */
  now(): number
}
export const nothing: Remembered = { exits: () => noExits, now: Date.now }
/** Of tasks in a slot; what `docker swarm init` sets. */
const usualHistory = 5

/** All services by name, with counts and reasons. Frozen, so that an answer checks each of them only once. */
export const servicesByName = ({ services }: Pick<ClusterState, 'services'>): Service[] => sorted(services)

const sorted = remembered((services: ClusterState['services']) => {
  const all = [...services.values()].sort((a, b) => byName(a.name, b.name))
  Object.freeze(all)
  return all
})

/**
 * One service by id or name. GET /services/ID, GET /services?status=true.
 * @throws AppError `engine.notFound`
 */
export async function getService(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
  remembered: Remembered = nothing,
): Promise<Service> {
  const raw = await inspectService(engine, reference, signal)
  const { id } = normalizeService(raw)
  const counted = await rawServices(engine, [id], signal)
  const service = counted.map(normalizeService).find((each) => each.id === id)
  if (service === undefined) throw notFound(reference)
  const nodes = new Map((await listNodes(engine, signal)).map((node) => [node.id, node]))
  const tasks = (await listTasksOf(engine, [service], nodes, signal)).get(id) ?? []
  const read = { before: undefined, history: usualHistory, nodes }
  const exits = exitsWith(remembered.exits(id), service, tasks, read)
  return judgeService(service, tasks, { nodes, exits, now: remembered.now() })
}

/** The engine's own object. GET /services/ID. @throws as getService */
export async function inspectService(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
): Promise<unknown> {
  const path = `/services/${encodeURIComponent(reference)}`
  const raw = await askJson(engine, { path, about: `service ${reference}` }, signal)
  const service = normalizeService(raw)
  // The engine takes any beginning of an id; a mistyped name must not become another service
  const meant = service.id === reference || service.name === reference || isIdPrefix(service.id, reference)
  if (!meant) throw notFound(reference)
  return raw
}

const notFound = (reference: string): AppError =>
  new AppError('engine.notFound', `There is no service ${reference}.`)
