// Derives connection settings for another manager from the current connection.
import type { Connection, DiscoveredEndpoint, SshHop } from '#shared/model/connection.ts'
import type { ManagerDiagnosis } from '#shared/model/swarm/swarm.ts'
import { hostOf } from './advertiseAddress.ts'

/** Returns values for the connection form: the manager's address with the current connection's credentials. */
export function suggestManagerConnection(
  { name, endpoint }: Connection,
  manager: Pick<ManagerDiagnosis, 'name' | 'address'>,
  jump: readonly SshHop[] = [],
): DiscoveredEndpoint {
  const host = hostOf(manager.address)
  const label = manager.name === '' ? `${name} ${host}` : manager.name
  const base = { source: 'sshConfig', name: label, address: host, savedAs: null } as const
  if (endpoint.kind === 'ssh' && jump.length > 0)
    return { ...base, endpoint: { ...endpoint, host, jump: [...jump] } }
  if (endpoint.kind === 'ssh' || endpoint.kind === 'tls') return { ...base, endpoint: { ...endpoint, host } }
  return {
    ...base,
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

export const findSavedConnection = (connections: readonly Connection[], address: string): Connection | null =>
  connections.find(
    ({ endpoint }) =>
      (endpoint.kind === 'ssh' || endpoint.kind === 'tls') && endpoint.host === hostOf(address),
  ) ?? null
