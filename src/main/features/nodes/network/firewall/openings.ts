// Builds fixes for blocked routes: one per node, direction and port, covering all blocked peers.
import type { Remedy } from '../../../../../shared/model/machineCheck.ts'
import { keepOpen } from './keepOpen.ts'
import { openPort } from './openPort.ts'
import type { Rules } from './readRules.ts'
import type { Drop } from './whatDrops.ts'

export interface Shut {
  /** The node that has the blocking rule. */
  readonly at: { readonly id: string; readonly name: string; readonly address: string }
  /** The address of the other node. */
  readonly peer: string
  readonly direction: 'in' | 'out'
  readonly proto: 'tcp' | 'udp'
  readonly port: number
  readonly drop: Drop
  readonly rules: Pick<Rules, 'os' | 'bits'>
}

/** With more peers than this, all in the node's subnet, the port is opened to the whole subnet. */
const fewPeers = 4

/** Each route gets a fix for its port, plus a combined fix if the node blocks several ports. */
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

/** @param groups the blocked routes, grouped by port */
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
    label: direction === 'in' ? `Open ${label} on ${at.name}` : `Allow outgoing ${label} on ${at.name}`,
    commands,
    note: `${direction === 'in' ? 'Opens it to' : 'Allows outgoing traffic to'} ${peers.join(', ')} only. Undo: ${opened.flatMap((each) => each.undo).join('; ')}`,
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
