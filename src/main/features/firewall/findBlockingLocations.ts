// Evaluates a node's firewall rules for traffic from another node, without sending packets.
import { listBlockingIptablesChains, listBlockingNftChains, type Packet } from './evaluateRules.ts'
import { resolveLocation } from './findDropRule.ts'
import { restrictionChain } from './portRestrictionScript.ts'
import { isIptablesTable, type FirewallRules, type RuleLocation } from './readRules.ts'
import type { PeerTraffic } from './swarmRules.ts'

/** The jump from INPUT to the chains that hold the rules of ufw or firewalld. */
const FRONTEND_JUMP = /-j (?:ufw6?-(?:before|user)-input|INPUT_(?:ZONES|POLICIES)\w*)$/gm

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
  return [
    ...([iptables, `${iptables}-legacy`] as const).flatMap((tool) => {
      const saved = (sections.get(tool) ?? '').replaceAll(`-j ${restrictionChain}`, '')
      const allowed = saved.replaceAll(FRONTEND_JUMP, '-j ACCEPT')
      return listBlockingIptablesChains(saved, packet).flatMap((chain): RuleLocation[] => {
        const place = { tool, ...chain }
        const owner = resolveLocation(place, frontend)
        if (owner === place) return [place]
        // A rule in ufw or firewalld helps only if the packet reaches that tool's chains.
        const isBlockedFirst = listBlockingIptablesChains(allowed, packet).some(
          (each) => each.table === chain.table && each.chain === chain.chain,
        )
        return [...(isBlockedFirst ? [place] : []), ...(allowed === saved ? [] : [owner])]
      })
    }),
    ...listBlockingNftChains(sections.get('nft') ?? '', packet)
      .filter((each) => each.chain !== restrictionChain && !isIptablesTable(each, sections))
      .map((chain) => resolveLocation({ tool: 'nft', ...chain }, frontend)),
  ]
}
