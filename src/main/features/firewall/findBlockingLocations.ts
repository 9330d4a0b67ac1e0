// Evaluates a node's firewall rules for traffic from another node, without sending packets.
import { listBlockingIptablesChains, listBlockingNftChains, type Packet } from './evaluateRules.ts'
import { resolveLocation } from './findDropRule.ts'
import { restrictionChain } from './portRestrictionScript.ts'
import { isIptablesTable, type FirewallRules, type RuleLocation } from './readRules.ts'
import type { PeerTraffic } from './swarmRules.ts'

/**
 * Returns the locations that are certain to drop the traffic. Ignores Swarmdeck's port restriction, which has
 * its own allow list.
 */
export function findBlockingLocations(
  { sections, device, frontend }: FirewallRules,
  { peer, proto, port }: PeerTraffic,
): RuleLocation[] {
  const packet: Packet = { family: peer.includes(':') ? 6 : 4, source: peer, proto, port, device }
  const iptables = packet.family === 4 ? 'iptables' : 'ip6tables'
  const locations: RuleLocation[] = [
    ...([iptables, `${iptables}-legacy`] as const).flatMap((tool) =>
      listBlockingIptablesChains(
        (sections.get(tool) ?? '').replaceAll(`-j ${restrictionChain}`, ''),
        packet,
      ).map((chain) => ({ tool, ...chain })),
    ),
    ...listBlockingNftChains(sections.get('nft') ?? '', packet)
      .filter((each) => each.chain !== restrictionChain && !isIptablesTable(each, sections))
      .map((chain) => ({ tool: 'nft' as const, ...chain })),
  ]
  return locations.map((location) => resolveLocation(location, frontend))
}
