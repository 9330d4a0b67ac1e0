// Why nothing arrives on a way, in words: the rule that drops it, what opens it, or where to look. Pure.
import type { Remedy } from '../../../../shared/model/machineCheck.ts'
import { openings, type Shut } from './firewall/openings.ts'
import type { Place, Rules } from './firewall/readRules.ts'
import { whatDrops } from './firewall/whatDrops.ts'

export interface End {
  readonly id: string
  readonly name: string
  readonly address: string
}

/** A way on which nothing arrived. */
export interface LostWay {
  readonly from: End
  readonly to: End
  readonly proto: 'tcp' | 'udp'
  readonly port: number
  /** Packets or connections that were sent while the rules were watched. */
  readonly sent: number
  /** Something answered that it takes none. */
  readonly isRefused: boolean
  readonly worksBack: boolean
}

export interface Cause {
  readonly reason: string
  /** As the packet filter prints it; empty where none was found. */
  readonly rule: string
  /** As in `node3, table inet filter, chain input`. */
  readonly place: string
  /** What opens this port, then what opens all that the machine shuts. */
  readonly remedies: readonly Remedy[]
}

/** Of one machine, before and after the packets were sent; null where they could not be read. */
export type WatchedRules = ReadonlyMap<string, { readonly before: Rules; readonly after: Rules } | null>

/** In the order of `lost`. */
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

/** The target's rules first: that is where most are; then what the sender lets out. */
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
  if (place.tool === 'ufw') return `${name}, kept by ufw`
  if (place.tool === 'firewalld') return `${name}, zone ${place.zone} of firewalld`
  const family = place.tool === 'nft' ? `${place.family} ` : ''
  return `${name}, table ${family}${place.table}, chain ${place.chain}`
}

/** The cause first, in a sentence of its own. */
function reasonOf(way: LostWay, found: Shut | null, rules: WatchedRules): string {
  const { from, to, proto, port, sent, isRefused, worksBack } = way
  const label = `${proto.toUpperCase()} ${port}`
  const seen =
    proto === 'udp'
      ? `${sent} packets were sent from ${from.name}, none arrived.`
      : isRefused
        ? `${to.name} refused the connection of ${from.name}.`
        : `${to.name} did not answer ${from.name}.`
  const back = worksBack ? ' The way back works.' : ''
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
    if (drop.isSure) return `A rule of ${tool} on ${at.name} drops ${label}.`
    return drop.rule === ''
      ? `Probably ${tool} on ${at.name} drops ${label}; its rules do not count packets.`
      : `Probably a rule of ${tool} on ${at.name} drops ${label}.`
  }
  const hidden = [to, from].filter(({ id }) => (rules.get(id) ?? null) === null).map(({ name }) => name)
  if (hidden.length > 0) return `The firewall rules of ${hidden.join(' and ')} cannot be read without root.`
  return isRefused
    ? `No rule on either node drops ${label}; check that Docker on ${to.name} listens there.`
    : `No rule on either node drops ${label}; a firewall between them may, such as a cloud’s security group.`
}
