// Builds the commands that open a port to a peer, for each supported firewall tool.
import { shellLine } from '#shared/text/shellQuote.ts'
import type { RuleLocation } from './readRules.ts'
import { formatExtraLine } from './allowList.ts'
import { formatScriptCommand, restrictionChain } from './portRestrictionScript.ts'
import { espTraffic, swarmPorts, type PeerTraffic } from './swarmRules.ts'
import { FIREWALLD_TAG, getRichRuleCommand, RULE_TAG } from './taggedRules.ts'

/** Traffic to allow in a node's firewall. `direction` is relative to that node. */
export interface PortOpening extends PeerTraffic {
  readonly place: RuleLocation
  readonly direction: 'in' | 'out'
  /** Limits an inbound rule to one of the node's addresses. */
  readonly destination?: string | undefined
  readonly comment?: string
}

export interface FirewallCommands {
  /** Must be run as root. */
  readonly commands: readonly string[]
  readonly undo: readonly string[]
  /** The user's ufw rules that the commands delete. */
  readonly replaced: readonly string[]
}

/**
 * @param ufwRules the output of `ufw show added`. Pass it only for a fix that the user reviews, because a deny rule
 * with the same match is then deleted.
 */
export function getOpenPortCommands(openings: readonly PortOpening[], ufwRules = ''): FirewallCommands {
  // Each ufw command is slow, so one rule covers all ports of a protocol.
  const groups = Map.groupBy(openings, ({ place, direction, peer, proto, port }) =>
    JSON.stringify([place, direction, peer, proto, place.tool === 'ufw' ? 0 : port]),
  )
  const all = [...groups.values()].flatMap(([first, ...others]): FirewallCommands[] => {
    if (first === undefined) return []
    const ports = [...new Set([first, ...others].map(({ port }) => port))]
    const [command, ...undo] = buildCommands(first, ports.join())
    const same = first.place.tool === 'ufw' ? findUfwRule(ufwRules, first, ports) : undefined
    if (same === undefined) return [{ commands: [command], undo, replaced: [] }]
    // ufw skips a new rule if any rule has the same match, whatever its action or position.
    const { rule, isDenied, comment } = same
    const restore = `ufw prepend ${rule}${comment ? ` ${shellLine(['comment', comment])}` : ''}`
    const commands = [`ufw delete ${rule}`, isDenied ? command : restore]
    return [{ commands, undo: isDenied ? [...undo, restore] : undo, replaced: isDenied ? [rule] : [] }]
  })
  const merge = (field: keyof FirewallCommands) => [...new Set(all.flatMap((each) => each[field]))]
  return { commands: merge('commands'), undo: merge('undo'), replaced: merge('replaced') }
}

/** Ignores an allow rule that precedes every deny rule, because it is already in effect. */
function findUfwRule(ufwRules: string, { direction, peer, proto }: PortOpening, ports: readonly number[]) {
  const port = proto === 'esp' ? '' : ` port ${ports.toSorted((a, b) => a - b).join()}`
  const route = direction === 'in' ? `from ${peer}${port && ' to any'}` : `out to ${peer}`
  const rules = [...ufwRules.matchAll(/^ufw ((allow|limit|deny|reject) (.+?))(?: comment '(.*)')?$/gm)].map(
    ([, rule = '', action, match = '', comment]) => ({
      rule,
      comment,
      isDenied: action === 'deny' || action === 'reject',
      isSame: match.replace(/log(-all)? /, '') === `${route}${port} proto ${proto}`,
    }),
  )
  const firstDenied = rules.findIndex(({ isDenied }) => isDenied)
  return firstDenied === -1 ? undefined : rules.slice(firstDenied).find(({ isSame }) => isSame)
}

/** For a user to run on a server. The rules are tagged, so Swarmdeck deletes them when it removes a node. */
export function getUfwCommand(peers: readonly string[], dataPathPort: number): string {
  const { commands } = getOpenPortCommands(
    [...swarmPorts(dataPathPort), espTraffic].map(({ proto, port }) => ({
      proto,
      port,
      peer: '$ip',
      direction: 'in',
      place: { tool: 'ufw' },
    })),
  )
  return [
    `for ip in ${[...new Set(peers)].join(' ')}; do`,
    ...commands.map((command) => `  sudo ${command}`),
    'done',
  ].join('\n')
}

function buildCommands(
  { place, direction, peer, proto, destination, comment = RULE_TAG }: PortOpening,
  ports: string,
): readonly [command: string, ...undo: string[]] {
  if ('chain' in place && place.chain === restrictionChain)
    return [
      formatScriptCommand(['allow', formatExtraLine(peer)]),
      formatScriptCommand(['revoke', formatExtraLine(peer)]),
    ]
  const isInbound = direction === 'in'
  const isIpv6 = peer.includes(':')
  const isEsp = proto === 'esp'
  switch (place.tool) {
    case 'ufw': {
      const route = isInbound
        ? `proto ${proto} from ${peer} to ${destination ?? 'any'}`
        : `out proto ${proto} to ${peer}`
      const rule = `allow ${route}${isEsp ? '' : ` port ${ports}`} comment ${comment}`
      // If the user has the same rule, `prepend` skips it. A plain `ufw allow` would tag the user's rule.
      return [`ufw prepend ${rule}`, `ufw delete ${rule}`]
    }
    case 'firewalld': {
      const match = isEsp ? 'protocol value="esp"' : `port port="${ports}" protocol="${proto}"`
      const rule = `rule${place.hasPriorities ? ` ${FIREWALLD_TAG}` : ''} family="${isIpv6 ? 'ipv6' : 'ipv4'}" source address="${peer}"${destination ? ` destination address="${destination}"` : ''} ${match} accept`
      return [getRichRuleCommand('add', place.zone, rule), getRichRuleCommand('remove', place.zone, rule)]
    }
    case 'nft': {
      const chain = `${place.family} ${place.table} ${place.chain}`
      const ip = isIpv6 ? 'ip6' : 'ip'
      const address = `${ip} ${isInbound ? 'saddr' : 'daddr'} ${peer}${destination ? ` ${ip} daddr ${destination}` : ''}`
      const match = isEsp ? 'meta l4proto esp' : `${proto} dport ${ports}`
      return [
        `nft insert rule ${chain} ${address} ${match} accept comment "${comment}"`,
        `nft -a list chain ${chain}`,
        `nft delete rule ${chain} handle N`,
      ]
    }
    default: {
      const tool = place.table === 'filter' ? place.tool : `${place.tool} -t ${place.table}`
      const rule = `-p ${proto}${isEsp ? '' : ` --dport ${ports}`} ${isInbound ? '-s' : '-d'} ${peer}${destination ? ` -d ${destination}` : ''} -m comment --comment ${comment} -j ACCEPT`
      return [`${tool} -I ${place.chain} 1 ${rule}`, `${tool} -D ${place.chain} ${rule}`]
    }
  }
}
