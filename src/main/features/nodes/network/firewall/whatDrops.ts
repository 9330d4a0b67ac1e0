// Which rule of a machine dropped the packets of a test. Pure.
import type { DropRule, Place, Rules } from './readRules.ts'

/** Packets of a test, as the machine with the rules sees them. */
export interface Dropped {
  readonly port: number
  /** Of the machine at the other end. */
  readonly peer: string
  readonly count: number
  readonly direction: 'in' | 'out'
}

export interface Drop {
  /** Empty where only the firewall in use is known. */
  readonly rule: string
  readonly place: Place
  /** Its count has grown with the test. */
  readonly isSure: boolean
}

/** @param before the same machine's rules before the test. Null where nothing there seems to drop them. */
export function whatDrops(before: Rules, after: Rules, dropped: Dropped): Drop | null {
  const keyOf = ({ rule, place }: DropRule): string => `${JSON.stringify(place)} ${rule}`
  const were = new Map(before.drops.map((each) => [keyOf(each), each.packets]))
  const fitting = after.drops.flatMap((each) => {
    const fit = isOnTheWay(each.place, dropped.direction) ? fitOf(each.rule, dropped) : null
    return fit === null ? [] : [{ ...each, fit }]
  })
  const best = (rules: typeof fitting) => rules.toSorted((one, other) => other.fit - one.fit)[0]
  const grown = best(
    fitting.filter(
      (each) =>
        each.packets !== null && each.packets - (were.get(keyOf(each)) ?? 0) >= Math.ceil(dropped.count / 2),
    ),
  )
  if (grown !== undefined)
    return { rule: grown.rule, place: placeOf(grown.place, after.keeper), isSure: true }
  // Rules that do not count: the one that names the port, else whatever keeps the rules there.
  const silent = fitting.filter(({ packets }) => packets === null)
  const named = best(silent.filter(({ fit }) => fit > 0))
  if (named !== undefined)
    return { rule: named.rule, place: placeOf(named.place, after.keeper), isSure: false }
  const first = silent[0]
  if (first === undefined) return null
  const isPolicy = first.rule.startsWith('type ')
  return { rule: isPolicy ? first.rule : '', place: placeOf(first.place, after.keeper), isSure: false }
}

/** 2: it names port and peer, 1: the port, 0: neither; null: it is about something else. */
function fitOf(rule: string, { port, peer, direction }: Dropped): number | null {
  const ports = [...rule.matchAll(/dports? (?:\{ )?(\d[\d:-]*(?:, ?\d[\d:-]*)*)/g)].flatMap(([, list = '']) =>
    list.split(','),
  )
  const isNamed = ports.some((range) => {
    const [from, to = from] = range.trim().split(/[:-]/).map(Number)
    return from !== undefined && to !== undefined && port >= from && port <= to
  })
  if (ports.length > 0 && !isNamed) return null
  const end = direction === 'in' ? /(?:^|\s)(?:-s|saddr) (\S+)/ : /(?:^|\s)(?:-d|daddr) (\S+)/
  const other = end.exec(rule)?.[1]?.replace(/\/(32|128)$/, '')
  // A network may hold the peer; another single address does not.
  if (other !== undefined && other !== peer && /^[\d.]+$/.test(other)) return null
  return Number(isNamed) + Number(other === peer)
}

/** Chains are called what they like; those of the other direction mostly say so. */
const isOnTheWay = (place: Place, direction: Dropped['direction']): boolean =>
  'chain' in place &&
  !(direction === 'in' ? /out|forward|fwd|docker/i : /^in|input|prerouting|forward|fwd|docker/i).test(
    place.chain,
  )

/** ufw and firewalld are asked themselves where a rule is of their making. */
function placeOf(place: Place, keeper: Rules['keeper']): Place {
  if (keeper === null || !('chain' in place)) return place
  const isKept =
    keeper.tool === 'ufw'
      ? /^ufw6?-/.test(place.chain) || place.chain === 'INPUT' || place.chain === 'OUTPUT'
      : place.table === 'firewalld' || /^(INPUT|OUTPUT|IN_.*|OUT_.*)$/.test(place.chain)
  return isKept ? keeper : place
}
