// Checks that a database server does not start on the data of another service or container.
import { AppError } from '#shared/errors.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { ProposedService } from '#core/actions/proposal.ts'
import { readOneOffs } from '#core/containers/readOneOffs.ts'
import type { Engine } from '#core/docker/engine.ts'
import {
  findEligibleNodes,
  nodeNames,
  readMountedTasks,
  readServices,
  replicaCount,
} from '../../services/index.ts'
import { asDataLoss, warning, type Check, type Facts, type PreflightProblem } from '../check.ts'
import { SECOND_SERVER_EFFECTS } from './checkDatabases.ts'
import { findDatabaseMounts, findDatabaseServer, locateFile, type DatabaseServer } from './databaseServer.ts'
import { findOtherServers, type OtherServer, type PlacedServer } from './findOtherServers.ts'

type OneOff = Awaited<ReturnType<typeof readOneOffs>>[number]

interface StartingServer extends PlacedServer {
  /** False if the change only allows more nodes, and the tasks stay where they are. */
  readonly startsNow: boolean
}

export const checkOtherServers: Check = async (services, facts) => {
  if (facts.managesData) return []
  const starting = (await Promise.all(services.map((each) => findStart(each, facts)))).filter(
    (each) => each !== null,
  )
  if (starting.length === 0) return []
  const running = await readRunningServers(starting, facts)
  const oneOffs = await readOneOffs(facts.engine, facts.signal)
  const problems = starting.map(async (own, index) => {
    const holder = findHolder(oneOffs, own.server)
    if (holder !== undefined && own.startsNow) {
      const { source } = own.server.mount
      const message = `${own.name} would start on ${source}, which a command of “swarmdeck run” is using.`
      const hint = adviseOnHolder(holder)
      return asDataLoss(warning('plan.databaseInUse', own.name, message, hint), { volumes: [source] })
    }
    const others = await findOtherServers(own, [...running, ...starting.slice(0, index)], facts)
    const found = others.map((other) => toProblem(own, other, facts))
    return found.find(({ harm }) => harm !== undefined) ?? found[0] ?? []
  })
  return (await Promise.all(problems)).flat()
}

const findHolder = (oneOffs: readonly OneOff[], server: DatabaseServer): OneOff | undefined =>
  oneOffs.find(({ isActive, Spec }) => isActive && findDatabaseMounts(Spec, server).length > 0)

const adviseOnHolder = ({ Spec }: OneOff): string =>
  `Wait for the command, or end it with “docker service rm ${Spec.Name}”.`

/**
 * Throws AppError `volume.inUse` if a `swarmdeck run` task has mounted the database's files. Such a task can start
 * after the preflight, while a backup or move has stopped the database.
 */
export async function assertCanRestart(
  spec: ServiceSpec,
  engine: Engine,
  signal: AbortSignal,
): Promise<void> {
  const server = findDatabaseServer(spec)
  const holder = server && findHolder(await readOneOffs(engine, signal), server)
  if (!holder) return
  throw new AppError(
    'volume.inUse',
    `${spec.Name} stays stopped, because a command of “swarmdeck run” is using ${server.mount.source}.`,
    { hint: `${adviseOnHolder(holder)} Then start ${spec.Name}, unless Swarmdeck already has.` },
  )
}

/** Returns null unless the change lets a server open data that the service does not use yet. */
async function findStart(service: ProposedService, facts: Facts): Promise<StartingServer | null> {
  const { id, name, before, after } = service
  const server = before === after ? null : findDatabaseServer(after)
  if (server === null) return null
  const listNodes = (spec: ServiceSpec): string[] =>
    replicaCount(spec) === 0
      ? []
      : findEligibleNodes(name, spec, [...facts.nodes.values()]).map((node) => node.id)
  const previous = before && findDatabaseServer(before)
  const hasSameData =
    before !== null &&
    previous !== null &&
    locateFile(previous) === locateFile(server) &&
    (previous.isCertain || !server.isCertain) &&
    (replicaCount(after) ?? 0) <= (replicaCount(before) ?? 0)
  const known = new Set(hasSameData ? listNodes(before) : [])
  const pinned = facts.assessments.find(({ change, needsPin }) => needsPin && change.name === name)
  const allowed = listNodes(after).filter((each) => pinned?.location.nodes.includes(each) ?? true)
  const nodeIds = allowed.filter((each) => !known.has(each))
  if (nodeIds.length === 0) return null
  const tasks = hasSameData && !service.restarts ? await facts.readRunningTasks(service) : []
  const staying = tasks.filter(({ nodeId }) => allowed.includes(nodeId))
  return { id, name, server, nodeIds, startsNow: staying.length < (replicaCount(after) ?? Infinity) }
}

const ENDED_STATES = new Set(['complete', 'shutdown', 'failed', 'rejected', 'orphaned'])

/** A service that the same change stops counts too, because a deploy updates its services in parallel. */
async function readRunningServers(starting: readonly PlacedServer[], facts: Facts): Promise<PlacedServer[]> {
  const ids = [...facts.state.services.values()]
    .filter(({ id, database }) => database?.mount && !facts.removedIds.has(id))
    .filter(({ id, database }) => starting.some((own) => own.id !== id && own.server.kind === database?.kind))
    .map(({ id }) => id)
  const services = await readServices(ids, facts)
  if (services.length === 0) return []
  const filters = { service: services.map(({ ID }) => ID), 'desired-state': ['running', 'ready'] }
  const tasks = await readMountedTasks(facts.engine, filters, facts.signal)
  return services.flatMap(({ ID, Spec }) => {
    const server = findDatabaseServer(Spec)
    const nodeIds = tasks
      .filter(({ serviceId, state }) => serviceId === ID && !ENDED_STATES.has(state))
      .flatMap(
        ({ nodeId }) =>
          nodeId || findEligibleNodes(Spec.Name, Spec, [...facts.nodes.values()]).map(({ id }) => id),
      )
    return server === null ? [] : { id: ID, name: Spec.Name, server, nodeIds }
  })
}

function toProblem(own: StartingServer, other: OtherServer, { nodes }: Facts): PreflightProblem {
  const { container } = other
  const { kind, mount } = own.server
  const isStopped = container?.isRunning === false
  const isCertain = own.startsNow && own.server.isCertain && other.server.isCertain && !isStopped
  const subject = container
    ? `the ${isStopped ? 'stopped ' : ''}container ${other.name} on ${nodeNames([other.nodeId], nodes)}`
    : other.name
  const problem = warning(
    'plan.databaseInUse',
    own.name,
    `${own.name} and ${subject} ${isCertain ? 'would' : 'could'} both run a database server on ${mount.source}${isStopped ? ' after a reboot' : ''}.`,
    `${SECOND_SERVER_EFFECTS[kind]} ${advise(other)}`,
  )
  return isCertain ? asDataLoss(problem, { volumes: [mount.source] }) : problem
}

function advise({ name, container }: OtherServer): string {
  if (container === undefined) return `Give each server its own volume or folder, or stop ${name} first.`
  if (container.serviceId !== undefined)
    return 'Stop that task’s service, and wait until the task has exited.'
  return container.project === undefined
    ? 'Stop and remove that container first.'
    : `First run “docker compose -p ${container.project} down” on that node, without --volumes.`
}
