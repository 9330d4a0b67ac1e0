// What opens the ways that packet filters shut: one remedy for each machine, direction and port, for all who are kept out there. Pure.
import type { Remedy } from '../../../../../shared/model/machineCheck.ts'
import { keepOpen } from './keepOpen.ts'
import { openPort } from './openPort.ts'
import type { Rules } from './readRules.ts'
import type { Drop } from './whatDrops.ts'

/** A way that a rule shuts. */
export interface Shut {
  /** The machine with the rule, */
  readonly at: { readonly id: string; readonly name: string; readonly address: string }
  /** and the address at the other end. */
  readonly peer: string
  readonly direction: 'in' | 'out'
  readonly proto: 'tcp' | 'udp'
  readonly port: number
  readonly drop: Drop
  readonly rules: Pick<Rules, 'os' | 'bits'>
}

/** More peers than this in the machine's own network are let in as that network. */
const fewPeers = 4

/** For each of them: what opens its port, then, where the machine shuts several, what opens them all. */
export function openings(shut: readonly Shut[]): Map<Shut, Remedy[]> {
  const found = new Map<Shut, Remedy[]>()
  for (const here of Map.groupBy(shut, ({ at, direction }) => `${direction} ${at.id}`).values()) {
    const ports = [...Map.groupBy(here, ({ port, proto }) => `${port}/${proto}`)]
    const remedies = ports.flatMap(([label, own]) =>
      own[0] === undefined ? [] : [remedyOf(own[0], label, [own])],
    )
    const labels = ports.map(([label]) => label)
    const [first] = here
    const together =
      first === undefined || ports.length < 2
        ? []
        : [
            {
              ...remedyOf(
                first,
                labels.join(', '),
                ports.map(([, own]) => own),
              ),
              id: idOf(first, 'all'),
            },
          ]
    for (const [index, [, own]] of ports.entries())
      for (const each of own) found.set(each, [...remedies.slice(index, index + 1), ...together])
  }
  return found
}

const idOf = ({ at, direction }: Shut, label: string): string => `open:${at.id}:${direction}:${label}`

/** @param groups all who are kept out, by port */
function remedyOf(shut: Shut, label: string, groups: readonly (readonly Shut[])[]): Remedy {
  const { at, direction, rules } = shut
  const opened = groups.flatMap((own) => {
    const [first] = own
    if (first === undefined) return []
    const { proto, port, drop } = first
    const peers = peersOf(own, first)
    return [{ ...openPort(drop.place, { proto, port, peers, direction }), peers }]
  })
  const commands = opened.flatMap((each) => each.commands)
  const peers = [...new Set(opened.flatMap((each) => each.peers))]
  const keep = keepOpen(commands, rules.os)
  return {
    id: idOf(shut, label),
    machineId: at.id,
    label: direction === 'in' ? `Open ${label} on ${at.name}` : `Let ${at.name} send to ${label}`,
    commands,
    note: `${direction === 'in' ? 'Opens it to' : 'Lets it out to'} ${peers.join(', ')} only. Undo: ${opened.flatMap((each) => each.undo).join('; ')}`,
    runnable: true,
    ...(keep === null ? {} : { keep }),
  }
}

function peersOf(here: readonly Shut[], { at, rules: { bits } }: Shut): readonly string[] {
  const peers = [...new Set(here.map(({ peer }) => peer))]
  if (peers.length <= fewPeers || bits === null || at.address.includes(':')) return peers
  const network = networkOf(at.address, bits)
  return peers.every((peer) => networkOf(peer, bits) === network) ? [network] : peers
}

/** `10.0.0.5`, 24 → `10.0.0.0/24` */
export function networkOf(address: string, bits: number): string {
  const value = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
  const start = value - (value % 2 ** (32 - bits))
  return `${[24, 16, 8, 0].map((shift) => Math.floor(start / 2 ** shift) % 256).join('.')}/${bits}`
}
