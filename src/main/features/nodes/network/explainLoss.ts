// Explains why packets are lost on a route: which rule drops them and how to fix it, or what else to check.
import type { Remedy } from '../../../../shared/model/machineCheck.ts'
import { openings, type Shut } from './firewall/openings.ts'
import type { Place, Rules } from './firewall/readRules.ts'
import { whatDrops } from './firewall/whatDrops.ts'

export interface End {
  readonly id: string
  readonly name: string
  readonly address: string
}

export interface LostWay {
  readonly from: End
  readonly to: End
  readonly proto: 'tcp' | 'udp'
  readonly port: number
  /** Packets or connection attempts sent between the two rule snapshots. */
  readonly sent: number
  /** The connection was actively refused, as opposed to timing out. */
  readonly isRefused: boolean
  readonly worksBack: boolean
}

export interface Cause {
  readonly reason: string
  /** In the firewall's own syntax. Empty if no rule was found. */
  readonly rule: string
  /** For example `node3, table inet filter, chain input`. */
  readonly place: string
  /** The fix for this port, followed by the fix for all blocked ports on the node. */
  readonly remedies: readonly Remedy[]
}

/** Firewall rules before and after the packets were sent, by node id. Null if they could not be read. */
export type WatchedRules = ReadonlyMap<string, { readonly before: Rules; readonly after: Rules } | null>

/** Returns one cause per route, in the same order. */
export function explainLosses(lost: readonly LostWay[], rules: WatchedRules): Cause[] {
  const shut = lost.map((way) => shutBy(way, rules))
  const remedies = openings(shut.filter((each) => each !== null))
  return lost.map((way, index) => {
    const found = shut[index] ?? null
    return {
      reason: reasonOf(way, found, rules),
      rule: found?.drop.rule ?? '',
      place: found === null ? '' : placeInWords(found.at.name, found.drop.place),
      remedies: found === null ? [] : (remedies.get(found) ?? []),
    }
  })
}

/** Prefers the target's inbound rules, the most common cause, over the sender's outbound rules. */
function shutBy({ from, to, proto, port, sent }: LostWay, rules: WatchedRules): Shut | null {
  const found = (['in', 'out'] as const).flatMap((direction): Shut[] => {
    const [at, peer] = direction === 'in' ? [to, from.address] : [from, to.address]
    const read = rules.get(at.id) ?? null
    if (read === null) return []
    const drop = whatDrops(read.before, read.after, { port, peer, count: sent, direction })
    return drop === null ? [] : [{ at, peer, direction, proto, port, drop, rules: read.after }]
  })
  return found.find(({ drop }) => drop.isSure) ?? found[0] ?? null
}

export const toolNames: Readonly<Record<Place['tool'], string>> = {
  ufw: 'ufw',
  firewalld: 'firewalld',
  nft: 'nftables',
  iptables: 'iptables',
  ip6tables: 'ip6tables',
  'iptables-legacy': 'iptables',
  'ip6tables-legacy': 'ip6tables',
}

const placeInWords = (name: string, place: Place): string => {
  if (place.tool === 'ufw') return `${name}, managed by ufw`
  if (place.tool === 'firewalld') return `${name}, firewalld zone ${place.zone}`
  const family = place.tool === 'nft' ? `${place.family} ` : ''
  return `${name}, table ${family}${place.table}, chain ${place.chain}`
}

/** The cause must be the first sentence, because cluster health shows only that one. */
function reasonOf(way: LostWay, found: Shut | null, rules: WatchedRules): string {
  const { from, to, proto, port, sent, isRefused, worksBack } = way
  const label = `${proto.toUpperCase()} ${port}`
  const seen =
    proto === 'udp'
      ? `${sent} packets were sent from ${from.name}, but none arrived.`
      : isRefused
        ? `${to.name} refused the connection from ${from.name}.`
        : `${to.name} did not respond to ${from.name}.`
  const back = worksBack ? ' The opposite direction works.' : ''
  return `${causeOf(way, found, rules, label)} ${seen}${back}`
}

function causeOf(
  { from, to, isRefused }: LostWay,
  found: Shut | null,
  rules: WatchedRules,
  label: string,
): string {
  if (found !== null) {
    const { at, drop } = found
    const tool = toolNames[drop.place.tool]
    if (drop.isSure) return `A firewall rule (${tool}) on ${at.name} drops ${label}.`
    return drop.rule === ''
      ? `${tool} on ${at.name} probably drops ${label}, but its rules have no packet counters to confirm this.`
      : `A firewall rule (${tool}) on ${at.name} probably drops ${label}.`
  }
  const hidden = [to, from].filter(({ id }) => (rules.get(id) ?? null) === null).map(({ name }) => name)
  if (hidden.length > 0) return `The firewall rules of ${hidden.join(' and ')} cannot be read without root.`
  return isRefused
    ? `No rule on either node drops ${label}; check that Docker on ${to.name} is listening on that port.`
    : `No rule on either node drops ${label}; a firewall between them, such as a cloud security group, may be blocking it.`
}
