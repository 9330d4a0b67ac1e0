// Decides whether a pinned service could run on any node.
import { isDatabase, publishesDatabasePort } from '../databases/databasePorts.ts'
import type { SwarmNode } from '../model/swarm/node.ts'
import { isRunOnce, localData, type Service } from '../model/swarm/service.ts'
import { usesShareOn } from '../storage/fileServer.ts'
import { meetsConstraints } from '../swarm/constraintMatch.ts'
import { namesNode, ownConstraints } from '../swarm/dataPin.ts'

/**
 * Whether the service is pinned although it has no local data, apart from logs and caches.
 * @param migrated a local volume that is about to move to a share
 */
export function canUnpin(service: Service, migrated?: string): boolean {
  const { mode, constraints, data } = service
  return (
    mode.kind === 'replicated' &&
    !isRunOnce(service) &&
    ownConstraints(constraints).some(namesNode) &&
    (migrated === undefined || data.localVolumes.includes(migrated)) &&
    localData(data).every((source) => source === migrated || data.logsAndCaches?.includes(source))
  )
}

/** Whether the service could outlive its node without its pin. */
export const canUnpinFrom = (node: SwarmNode, service: Service): boolean =>
  canUnpin(service) && meetsConstraints(node, service.constraints) && !usesShareOn(node, service)

/** Returns a reason to keep a pin even without local data. */
export function findUnpinRisk(service: Service): string | undefined {
  const { name, ports, mountsHostPath, usesHostNetwork } = service
  if (isDatabase(service) || publishesDatabasePort(service))
    return `${name} is a database. If its node is only cut off, it keeps running there, and a second server could corrupt the data.`
  if (mountsHostPath === true) return `${name} mounts a host path, which other nodes may lack.`
  if (ports.some(({ mode }) => mode === 'host'))
    return `${name} publishes a host port, so its address changes with its node.`
  if (usesHostNetwork === true) return `${name} uses the host network, so its address changes with its node.`
  return undefined
}

export const toUnpinAction = (
  services: ReadonlyArray<Pick<Service, 'name'>>,
  node: Pick<SwarmNode, 'id'>,
) => ({
  kind: 'service.unpin' as const,
  pins: services.map(({ name }) => ({ service: name, node: node.id })),
})
