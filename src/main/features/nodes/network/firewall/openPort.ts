// Builds the commands that open a Swarm port to the other nodes only, for each supported firewall tool.
import type { Place } from './readRules.ts'

/** A port to open, from the point of view of the node with the firewall. */
export interface Opening {
  readonly proto: 'tcp' | 'udp'
  readonly port: number
  /** Addresses or subnets of the other nodes. */
  readonly peers: readonly string[]
  readonly direction: 'in' | 'out'
}

export interface Opened {
  /** Must be run as root. */
  readonly commands: readonly string[]
  readonly undo: readonly string[]
}

const isSix = (address: string): boolean => address.includes(':')

export function openPort(place: Place, { proto, port, peers, direction }: Opening): Opened {
  const both = (of: (peer: string) => readonly [command: string, undo: string]): Opened => {
    const all = peers.map(of)
    return { commands: all.map(([command]) => command), undo: all.map(([, undo]) => undo) }
  }
  const isIn = direction === 'in'
  switch (place.tool) {
    case 'ufw':
      return both((peer) => {
        const rule = isIn
          ? `allow proto ${proto} from ${peer} to any port ${port}`
          : `allow out proto ${proto} to ${peer} port ${port}`
        return [`ufw prepend ${rule}`, `ufw delete ${rule}`]
      })
    case 'firewalld': {
      const order = place.denies ? ' priority="-100"' : ''
      const change = (verb: string, peer: string): string => {
        const family = isSix(peer) ? 'ipv6' : 'ipv4'
        const rule = `'rule${order} family="${family}" source address="${peer}" port port="${port}" protocol="${proto}" accept'`
        const words = `--zone=${place.zone} --${verb}-rich-rule=${rule}`
        return `firewall-cmd ${words} && firewall-cmd --permanent ${words}`
      }
      return both((peer) => [change('add', peer), change('remove', peer)])
    }
    case 'nft': {
      const { family, table, chain } = place
      const { commands } = both((peer) => {
        const end = `${isSix(peer) ? 'ip6' : 'ip'} ${isIn ? 'saddr' : 'daddr'}`
        return [
          `nft insert rule ${family} ${table} ${chain} ${end} ${peer} ${proto} dport ${port} accept`,
          '',
        ]
      })
      const list = `nft -a list chain ${family} ${table} ${chain}`
      return { commands, undo: [list, `nft delete rule ${family} ${table} ${chain} handle N`] }
    }
    default: {
      const tool = place.table === 'filter' ? place.tool : `${place.tool} -t ${place.table}`
      return both((peer) => {
        const rule = `-p ${proto} --dport ${port} ${isIn ? '-s' : '-d'} ${peer} -j ACCEPT`
        return [`${tool} -I ${place.chain} 1 ${rule}`, `${tool} -D ${place.chain} ${rule}`]
      })
    }
  }
}
