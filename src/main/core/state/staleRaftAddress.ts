import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { OldAddress } from '#shared/model/swarm/swarm.ts'
import { hostOf, joinHostPort, portOf } from '../docker/membership/savedSwarmAddresses.ts'

const placeholderHosts: ReadonlySet<string> = new Set(['', '0.0.0.0', '::', '127.0.0.1', '::1'])

/**
 * Compares a manager's address in Raft with its advertise address. Returns null if they match.
 * @param advertised Swarm.NodeAddr from that manager's own /info
 */
export function compareRaftAddress(
  { id, hostname, manager }: Pick<SwarmNode, 'id' | 'hostname' | 'manager'>,
  advertised: string,
): OldAddress | null {
  const raftAddress = manager?.address ?? ''
  if (
    placeholderHosts.has(hostOf(raftAddress)) ||
    placeholderHosts.has(advertised) ||
    hostOf(raftAddress) === advertised
  )
    return null
  return { nodeId: id, name: hostname, told: raftAddress, now: joinHostPort(advertised, portOf(raftAddress)) }
}

/**
 * `docker swarm init --force-new-cluster` changes the advertised address of the swarm's only manager, but not its
 * Raft address. Among several managers, a difference can also mean that the advertised address is outdated.
 */
export function findOldRaftAddress(
  nodes: Iterable<SwarmNode>,
  connected: { readonly nodeId: string | null; readonly nodeAddress: string },
): OldAddress | null {
  const [only, ...others] = [...nodes].filter(({ manager }) => manager !== null)
  return only?.id === connected.nodeId && others.length === 0
    ? compareRaftAddress(only, connected.nodeAddress)
    : null
}

/** Whether none of the addresses that a node knows still belongs to a manager. It learns them only while connected. */
export function areManagersUnknown(
  known: readonly string[],
  nodes: Iterable<SwarmNode>,
  connected: { readonly nodeId: string; readonly nodeAddress: string },
): boolean {
  const current = [...nodes].flatMap(({ id, manager }) =>
    id === connected.nodeId ? connected.nodeAddress : manager ? hostOf(manager.address) : [],
  )
  return known.length > 0 && current.length > 0 && !known.some((address) => current.includes(address))
}
