// Finds the addresses that Swarmdeck's firewall rules allow although they do not belong to a node, such as the
// address of a server that never joined.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Host } from '#core/hosts/host.ts'
import { readServerAddresses } from '#core/hosts/serverAddresses.ts'
import { getKnownAddresses, isExtraLine, parseLine, readAllowList } from './allowList.ts'
import { readRules } from './readRules.ts'
import { listTaggedRules } from './taggedRules.ts'

export interface AllowedPeers {
  /** The additions to the node's port restriction, and the addresses in its tagged rules. */
  readonly allowed: readonly string[]
  /** Docker reports only some of a node's addresses. */
  readonly own: readonly string[]
}

export async function readAllowedPeers(host: Host, signal: AbortSignal): Promise<AllowedPeers> {
  const [lines, firewall, own] = await Promise.all([
    readAllowList(host, signal),
    readRules(host, '', signal),
    readServerAddresses(host, signal),
  ])
  const tagged = firewall === null ? [] : listTaggedRules(firewall).map(({ peer }) => peer)
  return { allowed: [...new Set([...(lines ?? []).filter(isExtraLine).flatMap(parseLine), ...tagged])], own }
}

export function listExtraAddresses(nodes: readonly SwarmNode[], peers: readonly AllowedPeers[]): string[] {
  const inUse = new Set([...nodes.flatMap(getKnownAddresses), ...peers.flatMap(({ own }) => own)])
  return [...new Set(peers.flatMap(({ allowed }) => allowed))].filter((address) => !inUse.has(address))
}
