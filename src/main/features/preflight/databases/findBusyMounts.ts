// Finds the mounts with which a one-off command could start a second server on a database's files.
import { readOneOffs } from '#core/containers/readOneOffs.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { readServices, replicaCount } from '../../services/index.ts'
import type { PreflightContext } from '../check.ts'
import { findDatabaseMounts, findDatabaseServer, hasDatabaseImage } from './databaseServer.ts'
import { findOtherServers } from './findOtherServers.ts'
import { readNodeVolumes } from './readDatabaseContainers.ts'

/** A database that is restarting or updating has no container now, so only 0 replicas count as stopped. */
export async function findBusyMounts(spec: RawSpec, nodeId: string, context: PreflightContext) {
  const { engine, signal, state, nodeHost } = context
  const ids = [...state.services.values()].flatMap(({ id, database }) => (database?.mount ? id : []))
  if (ids.length === 0) return []
  const [databases, oneOffs, volumes] = await Promise.all([
    readServices(ids, context),
    readOneOffs(engine, signal),
    nodeHost(nodeId, signal).then(async (host) => readNodeVolumes(await host.engine(signal), signal)),
  ])
  const facts = { ...context, nodes: state.nodes, removedIds: new Set<string>() }
  const others = oneOffs.filter(({ isActive, Spec }) => isActive && Spec.Name !== spec.Name)
  const found = databases.map(async ({ Spec }) => {
    const server = findDatabaseServer(Spec)
    const targets = server === null ? [] : findDatabaseMounts(spec, server, volumes)
    if (server === null || targets.length === 0) return []
    const user =
      (replicaCount(Spec) === 0 ? undefined : Spec.Name) ??
      others.find((each) => findDatabaseMounts(each.Spec, server, volumes).length > 0)?.Spec.Name ??
      (await findOtherServers({ id: null, name: spec.Name, server, nodeIds: [nodeId] }, [], facts))[0]?.name
    return user === undefined
      ? []
      : targets.map((target) => ({ target, user, isOmitted: hasDatabaseImage(spec) }))
  })
  return (await Promise.all(found)).flat()
}
