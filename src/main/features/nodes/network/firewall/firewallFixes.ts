// Builds firewall fixes for blocked routes. There is one fix for each combination of node, direction and
// port. Each fix covers all blocked peers.
import type { Remedy } from '../../../../../shared/model/machineCheck.ts'
import { getPersistCommands } from './persistRules.ts'
import { getOpenPortCommands } from './openPort.ts'
import type { FirewallRules } from './readRules.ts'
import type { DropRuleMatch } from './findDropRule.ts'

export interface BlockedRoute {
  /** The node that has the blocking rule. */
  readonly at: { readonly id: string; readonly name: string; readonly address: string }
  /** The address of the other node. */
  readonly peer: string
  readonly direction: 'in' | 'out'
  readonly proto: 'tcp' | 'udp'
  readonly port: number
  readonly drop: DropRuleMatch
  readonly rules: Pick<FirewallRules, 'os' | 'prefixLength'>
}

/**
 * The maximum number of peers that a fix lists individually. If more peers are blocked and all are in the
 * node's subnet, the fix opens the port to the whole subnet.
 */
const MAX_LISTED_PEERS = 4

/**
 * Builds the firewall fixes for each blocked route. One fix opens the route's port. If the node blocks
 * several ports, a second fix opens all of them at once.
 */
export function buildFirewallFixes(blocked: readonly BlockedRoute[]): Map<BlockedRoute, Remedy[]> {
  const fixes = new Map<BlockedRoute, Remedy[]>()
  for (const routes of Map.groupBy(
    blocked,
    ({ at: node, direction }) => `${direction} ${node.id}`,
  ).values()) {
    const ports = [...Map.groupBy(routes, ({ port, proto }) => `${port}/${proto}`)]
    const remedies = ports.flatMap(([label, portRoutes]) =>
      portRoutes[0] === undefined ? [] : [buildFix(portRoutes[0], label, [portRoutes])],
    )
    const labels = ports.map(([label]) => label)
    const [first] = routes
    const combined =
      first === undefined || ports.length < 2
        ? []
        : [
            {
              ...buildFix(
                first,
                labels.join(', '),
                ports.map(([, portRoutes]) => portRoutes),
              ),
              id: getFixId(first, 'all'),
            },
          ]
    for (const [index, [, portRoutes]] of ports.entries())
      for (const each of portRoutes) fixes.set(each, [...remedies.slice(index, index + 1), ...combined])
  }
  return fixes
}

const getFixId = ({ at: node, direction }: BlockedRoute, label: string): string =>
  `open:${node.id}:${direction}:${label}`

/** @param groups the blocked routes, grouped by port */
function buildFix(
  blocked: BlockedRoute,
  label: string,
  groups: readonly (readonly BlockedRoute[])[],
): Remedy {
  const { at: node, direction, rules } = blocked
  const opened = groups.flatMap((portRoutes) => {
    const [first] = portRoutes
    if (first === undefined) return []
    const { proto, port, drop } = first
    const peers = getPeersToAllow(portRoutes, first)
    return [{ ...getOpenPortCommands(drop.place, { proto, port, peers, direction }), peers }]
  })
  const commands = opened.flatMap((each) => each.commands)
  const peers = [...new Set(opened.flatMap((each) => each.peers))]
  const persistCommands = getPersistCommands(commands, rules.os)
  return {
    id: getFixId(blocked, label),
    machineId: node.id,
    label: direction === 'in' ? `Open ${label} on ${node.name}` : `Allow outgoing ${label} on ${node.name}`,
    commands,
    note: `${direction === 'in' ? 'Opens the port to' : 'Allows outgoing traffic to'} ${peers.join(', ')} only. Undo: ${opened.flatMap((each) => each.undo).join('; ')}`,
    runnable: true,
    ...(persistCommands === null ? {} : { keep: persistCommands }),
  }
}

function getPeersToAllow(
  routes: readonly BlockedRoute[],
  { at: node, rules: { prefixLength } }: BlockedRoute,
): readonly string[] {
  const peers = [...new Set(routes.map(({ peer }) => peer))]
  if (peers.length <= MAX_LISTED_PEERS || prefixLength === null || node.address.includes(':')) return peers
  const network = subnetOf(node.address, prefixLength)
  return peers.every((peer) => subnetOf(peer, prefixLength) === network) ? [network] : peers
}

/** `10.0.0.5`, 24 → `10.0.0.0/24` */
export function subnetOf(address: string, bits: number): string {
  const value = address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0)
  const start = value - (value % 2 ** (32 - bits))
  return `${[24, 16, 8, 0].map((shift) => Math.floor(start / 2 ** shift) % 256).join('.')}/${bits}`
}
