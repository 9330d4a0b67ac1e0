// Decides whether a firewall accepts a new connection. If a rule has a condition that
// this module cannot evaluate, both outcomes are tried: the rule matches, and it does not match. A port
// counts as closed only if the packet is dropped in every case.
import { isInSubnet } from '#shared/network/addresses.ts'
import type { Traffic } from './swarmRules.ts'

export interface Packet extends Traffic {
  readonly family: 4 | 6
  /** If omitted, the packet comes from an address that no rule names. */
  readonly source?: string
  /** The interface that receives the packet. Empty if unknown. */
  readonly device: string
  /** Set if Docker forwards the packet to a container, so that it passes DOCKER-USER instead of INPUT. */
  readonly containerPort?: number
}

/** Whether the packet matches a rule's condition. Null if the condition cannot be evaluated. */
type Match = boolean | null
interface Rule {
  readonly conditions: readonly Match[]
  /** `accept`, `drop`, `reject`, `return`, `jump` or `goto`. */
  readonly verdict: string
  readonly target: string
}
interface Chain {
  /** The default verdict. It is set only for chains that the kernel calls directly for incoming packets. */
  policy?: string
  readonly rules: Rule[]
}
type Table = Map<string, Chain>

function listBlockingChains(table: Table): string[] {
  const cache = new Map<string, Set<string>>()
  const getOutcomes = (name: string): Set<string> => {
    const cached = cache.get(name)
    if (cached !== undefined) return cached
    const outcomes = new Set<string>()
    cache.set(name, outcomes)
    // Some jump targets, such as LOG, are not chains. Treat them as empty chains, so that evaluation
    // continues with the next rule of the calling chain.
    for (const { conditions, verdict, target } of table.get(name)?.rules ?? []) {
      if (conditions.includes(false)) continue
      const results = new Set(verdict === 'jump' || verdict === 'goto' ? getOutcomes(target) : [verdict])
      const continues = verdict === 'jump' && results.delete('return')
      for (const result of results) outcomes.add(result)
      if (!continues && !conditions.includes(null)) return outcomes
    }
    return outcomes.add('return')
  }
  return [...table].flatMap(([name, { policy }]) =>
    policy === undefined ||
    getOutcomes(name).has('accept') ||
    (policy === 'accept' && getOutcomes(name).has('return'))
      ? []
      : [name],
  )
}

/** @param key an iptables option or an nftables expression */
function matchCondition(key: string, isNegated: boolean, list: string, packet: Packet): Match {
  const values = list.split(/[\s,{}"]+/).filter((each) => each !== '')
  const some = (test: (value: string) => boolean): boolean => values.some(test) !== isNegated
  if (/^(-m|--comment)$/.test(key)) return true
  const { source } = packet
  if (source !== undefined && /^(-s|--src-range|saddr|--match-set)$/.test(key))
    return values.every((each) => /^[\da-f.:]+(\/\d+)?$/.test(each))
      ? some((each) => (each.includes('/') ? isInSubnet(source, each) : each === source))
      : null
  if (/^(-s|--src-range|saddr)$/.test(key)) return some((each) => each.endsWith('/0'))
  if (key === '--match-set') return values[1] === 'src' ? isNegated : null
  if (list.startsWith('@')) return null
  if (/^(-p|l4proto|protocol|nexthdr)$/.test(key))
    return some((each) => (each === '50' ? 'esp' : each) === packet.proto)
  if (/^(--ctstate|--state|state|status)$/.test(key)) return some((each) => /^new$/i.test(each))
  if (/^(--ctdir|direction|--dst-type|--pol)$/.test(key))
    return some((each) => /^(original|local|none)$/i.test(each))
  if (key === 'nfproto') return some((each) => each === `ipv${packet.family}`)
  if (/^(--dports?|dport|--ctorigdstport)$/.test(key))
    return some((range) => {
      const [from = 0, to = from] = range.split(/[:-]/).map(Number)
      return packet.port >= from && packet.port <= to
    })
  if (/^(-i|iif|iifname)$/.test(key) && (packet.device !== '' || values.join() === 'lo'))
    return some((each) =>
      /[+*]$/.test(each) ? packet.device.startsWith(each.slice(0, -1)) : each === packet.device,
    )
  return null
}

/**
 * @param saved the output of `iptables-save` for an IPv4 packet, or of `ip6tables-save` for an IPv6 packet
 */
export function listBlockingIptablesChains(
  saved: string,
  packet: Packet,
): { table: string; chain: string }[] {
  return saved.split(/^\*/m).flatMap((text) => {
    const table: Table = new Map()
    const containerPort = text.startsWith('filter') ? packet.containerPort : undefined
    const entryChains = ['PREROUTING', packet.containerPort === undefined ? 'INPUT' : 'DOCKER-USER']
    const translated = { ...packet, port: containerPort ?? packet.port }
    for (const [, name = '', policy = ''] of text.matchAll(/^:(\S+) (\S+)/gm))
      table.set(name, {
        rules: [],
        ...(entryChains.includes(name) ? { policy: policy === '-' ? 'accept' : policy.toLowerCase() } : {}),
      })
    const rules = text.replaceAll(/"(?:\\.|[^"\\\n])*"/g, 'text').matchAll(/-A (\S+)(.*) -([jg]) (\S+)/g)
    for (const [, name = '', options = '', flag, target = ''] of rules) {
      const conditions = [...options.matchAll(/(! )?(-\S+)((?: [^-!\s]\S*)*)/g)].map(
        ([, not, key = '', list = '']) =>
          matchCondition(key, not !== undefined, list, key === '--ctorigdstport' ? packet : translated),
      )
      const isFinal = /^(ACCEPT|DROP|REJECT|RETURN)$/.test(target)
      const verdict = isFinal ? target.toLowerCase() : flag === 'g' ? 'goto' : 'jump'
      table.get(name)?.rules.push({ conditions, verdict, target })
    }
    return listBlockingChains(table).map((chain) => ({ table: text.split('\n', 1)[0] ?? '', chain }))
  })
}

const nftCondition =
  /\b(?:(?:ip6?|tcp|udp|th|ct|meta) )?(saddr|dport|l4proto|protocol|nexthdr|nfproto|state|status|direction|iifname|iif) (!= )?(\{[^}]*\}|[^\s.]\S*)/g

function parseNftRules(line: string, packet: Packet): Rule[] {
  const [, selector, entries] = /^(.*) vmap \{(.*)\}/.exec(line) ?? []
  if (entries !== undefined)
    return entries
      .split(',')
      .flatMap((entry) => parseNftRules(`${selector} ${entry.trim().replace(' : ', ' ')}`, packet))
  if (line.includes('vmap @')) return [{ conditions: [null], verdict: 'accept', target: '' }]
  const [, text = '', verdict, target = ''] =
    /^(.*?)(?:^| )(accept|drop|reject|return|jump|goto)(?: (\S+)|$)/.exec(line) ?? []
  if (verdict === undefined) return []
  const family = packet.family === 4 ? 'ip' : 'ip6'
  // In nftables, matching a header field implies its protocol. For example, `tcp dport` matches only TCP.
  const headers = [
    ...text.matchAll(
      /(?:^| )(ip6?|tcp|udp|icmp|icmpv6|igmp) (?:[sd]addr|[sd]port|type|flags|protocol|nexthdr)/g,
    ),
  ]
  const conditions: Match[] = headers.map(([, header]) => header === family || header === packet.proto)
  // Concatenations such as `ip saddr . tcp dport` are not evaluated.
  if (text.includes(' . ')) return [{ conditions: [...conditions, null], verdict, target }]
  for (const [, key = '', not, list = ''] of text.matchAll(nftCondition))
    conditions.push(
      /^ip6?$/.test(list) ? list === family : matchCondition(key, not !== undefined, list, packet),
    )
  if (text.replaceAll(nftCondition, '').trim() !== '') conditions.push(null)
  return [{ conditions, verdict, target }]
}

/** @param ruleset the output of `nft list ruleset` */
export function listBlockingNftChains(
  ruleset: string,
  packet: Packet,
): { family: string; table: string; chain: string }[] {
  const decorations = / # handle \d+| comment ".*"|counter packets \d+ bytes \d+ ?|\blog (prefix ".*?" ?)?/g
  return ruleset.split(/^table /m).flatMap((text) => {
    const [family = '', name = ''] = text.split(' ', 2)
    if (family !== 'inet' && family !== (packet.family === 4 ? 'ip' : 'ip6')) return []
    const table: Table = new Map()
    for (const block of text
      .replaceAll(decorations, '')
      .split(/^\s*chain /m)
      .slice(1)) {
      const [header = '', ...lines] = block.split('\n').map((line) => line.trim())
      const [, policy] = /hook (?:input|prerouting) .*policy (\w+);/.exec(block) ?? []
      const rules = lines.flatMap((line) => parseNftRules(line, packet))
      table.set(header.split(' ')[0] ?? '', { rules, ...(policy === undefined ? {} : { policy }) })
    }
    return listBlockingChains(table).map((chain) => ({ family, table: name, chain }))
  })
}
