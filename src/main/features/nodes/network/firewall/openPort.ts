// Builds the commands that open a Swarm port, for each supported firewall tool. The rules allow only traffic
// to or from the other nodes.
import type { RuleLocation } from './readRules.ts'
import { formatExtraLine } from './allowList.ts'
import { formatScriptCommand, restrictionChain } from './portRestrictionScript.ts'

/** A port to open in a node's firewall. `direction` is relative to that node. */
export interface PortOpening {
  readonly proto: 'tcp' | 'udp'
  readonly port: number
  /** Addresses or subnets of the other nodes. */
  readonly peers: readonly string[]
  readonly direction: 'in' | 'out'
}

export interface FirewallCommands {
  /** Must be run as root. */
  readonly commands: readonly string[]
  readonly undo: readonly string[]
}

const isIpv6 = (address: string): boolean => address.includes(':')

export function getOpenPortCommands(
  location: RuleLocation,
  { proto, port, peers, direction }: PortOpening,
): FirewallCommands {
  const forEachPeer = (
    build: (peer: string) => readonly [command: string, undo: string],
  ): FirewallCommands => {
    const all = peers.map(build)
    return { commands: all.map(([command]) => command), undo: all.map(([, undo]) => undo) }
  }
  if ('chain' in location && location.chain === restrictionChain)
    return forEachPeer((peer) => [
      formatScriptCommand(['allow', formatExtraLine(peer)]),
      formatScriptCommand(['revoke', formatExtraLine(peer)]),
    ])
  const isInbound = direction === 'in'
  switch (location.tool) {
    case 'ufw':
      return forEachPeer((peer) => {
        const rule = isInbound
          ? `allow proto ${proto} from ${peer} to any port ${port}`
          : `allow out proto ${proto} to ${peer} port ${port}`
        return [`ufw prepend ${rule}`, `ufw delete ${rule}`]
      })
    case 'firewalld': {
      const priority = location.hasDenyRules ? ' priority="-100"' : ''
      const change = (verb: string, peer: string): string => {
        const family = isIpv6(peer) ? 'ipv6' : 'ipv4'
        const rule = `'rule${priority} family="${family}" source address="${peer}" port port="${port}" protocol="${proto}" accept'`
        const args = `--zone=${location.zone} --${verb}-rich-rule=${rule}`
        return `firewall-cmd ${args} && firewall-cmd --permanent ${args}`
      }
      return forEachPeer((peer) => [change('add', peer), change('remove', peer)])
    }
    case 'nft': {
      const { family, table, chain } = location
      const { commands } = forEachPeer((peer) => {
        const addressMatch = `${isIpv6(peer) ? 'ip6' : 'ip'} ${isInbound ? 'saddr' : 'daddr'}`
        return [
          `nft insert rule ${family} ${table} ${chain} ${addressMatch} ${peer} ${proto} dport ${port} accept`,
          '',
        ]
      })
      const list = `nft -a list chain ${family} ${table} ${chain}`
      return { commands, undo: [list, `nft delete rule ${family} ${table} ${chain} handle N`] }
    }
    default: {
      const tool = location.table === 'filter' ? location.tool : `${location.tool} -t ${location.table}`
      return forEachPeer((peer) => {
        const rule = `-p ${proto} --dport ${port} ${isInbound ? '-s' : '-d'} ${peer} -j ACCEPT`
        return [`${tool} -I ${location.chain} 1 ${rule}`, `${tool} -D ${location.chain} ${rule}`]
      })
    }
  }
}
