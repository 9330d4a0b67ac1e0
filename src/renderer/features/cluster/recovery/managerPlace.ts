// Derives connection settings for another manager from the current connection.
import type { Connection, FoundPlace } from '../../../../shared/model/connection.ts'
import type { ManagerOutlook } from '../../../../shared/model/swarm.ts'
import { hostOf } from './advertise.ts'

/** Prefills the connection form with the same login and the manager's address. */
export function managerPlace(
  { name, endpoint }: Connection,
  manager: Pick<ManagerOutlook, 'name' | 'address'>,
): FoundPlace {
  const host = hostOf(manager.address)
  const label = manager.name === '' ? `${name} ${host}` : manager.name
  const place = { source: 'sshConfig', name: label, address: host, savedAs: null } as const
  if (endpoint.kind === 'ssh' || endpoint.kind === 'tls') return { ...place, endpoint: { ...endpoint, host } }
  return {
    ...place,
    endpoint: {
      kind: 'ssh',
      host,
      port: 22,
      user: 'root',
      auth: { kind: 'auto' },
      jump: [],
      socket: '/var/run/docker.sock',
    },
  }
}

export const savedFor = (connections: readonly Connection[], address: string): Connection | null =>
  connections.find(
    ({ endpoint }) =>
      (endpoint.kind === 'ssh' || endpoint.kind === 'tls') && endpoint.host === hostOf(address),
  ) ?? null
