// Warns before a change to the files of a running database.
import { posix } from 'node:path'
import { isDatabase } from '#shared/databases/databasePorts.ts'
import type { FileLocation } from '#shared/model/containers/containerFile.ts'
import { localData, type Service } from '#shared/model/swarm/service.ts'
import { cleanPath, isInFolder } from '#shared/storage/hostPaths.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { inspectService } from '#core/state/read/services.ts'
import { parseMounts } from '../storage/index.ts'

const overlaps = (a: string, b: string): boolean => isInFolder(a, b) || isInFolder(b, a)
/** An address is a volume name or host path, followed by a path in it. */
const toAddress = (source: string, target: string, path: string): string =>
  isInFolder(path, cleanPath(target)) ? posix.join(source, posix.relative(target, path)) : source

function listDatabaseData(service: Service): Array<{ readonly source: string; readonly address: string }> {
  const { database, data } = service
  if (database === undefined)
    return isDatabase(service) ? data.written.map((source) => ({ source, address: source })) : []
  if (database.mount === null) return []
  const { source, target } = database.mount
  return [{ source, address: toAddress(source, target, database.folder) }]
}

export async function findDatabaseWarning(
  { services, tasks }: Pick<ClusterState, 'services' | 'tasks'>,
  manager: Engine,
  { location, path }: { readonly location: FileLocation; readonly path: string },
  signal: AbortSignal,
): Promise<string | null> {
  const task = location.kind === 'task' ? tasks.get(location.task) : undefined
  const node = location.kind === 'task' ? task?.nodeId : location.node
  const addresses = location.kind === 'volume' ? [toAddress(location.volume, '/', path)] : []
  const owner = location.kind === 'bind' ? location.service : task?.serviceId
  if (owner !== undefined) {
    const raw = await inspectService(manager, owner, signal)
    const inContainer = location.kind === 'bind' ? cleanPath(location.target + path) : path
    for (const { volume, by } of [...parseMounts(raw, 'volume'), ...parseMounts(raw, 'bind')])
      if (overlaps(inContainer, cleanPath(by.target)))
        addresses.push(toAddress(volume, by.target, inContainer))
  }
  const isInUse = [...tasks.values()].some(({ id, serviceId, nodeId, phase }) => {
    const service = services.get(serviceId)
    if (service === undefined || !['starting', 'running', 'stopping'].includes(phase)) return false
    if (id === task?.id && service.database && overlaps(path, service.database.folder)) return true
    return listDatabaseData(service).some(
      ({ source, address }) =>
        (nodeId === node || !localData(service.data).includes(source)) &&
        addresses.some((each) => overlaps(each, address)),
    )
  })
  // The service is not named, because it may be outside the stacks of the caller's token.
  return isInUse
    ? 'A running database keeps its data here. Changing its files can corrupt the data, so stop the database first.'
    : null
}
