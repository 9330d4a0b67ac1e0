// Explains why packets are lost on a route: which rule drops them and how to fix it, or what else to check.
import type { Remedy } from '#shared/model/setup/machineCheck.ts'
import { formatTraffic } from '#shared/model/setup/networkTest.ts'
import {
  buildFirewallFixes,
  type BlockedRoute,
  type RuleLocation,
  type FirewallRules,
  findDropRule,
  toTrafficLabel,
  type Traffic,
} from '../../firewall/index.ts'

export interface RouteEndpoint {
  readonly id: string
  readonly name: string
  readonly address: string
}

export interface FailedRoute extends Traffic {
  readonly from: RouteEndpoint
  readonly to: RouteEndpoint
  /** The number of packets or connection attempts sent while the firewall's counters were being watched. */
  readonly sent: number
  /** The connection was actively refused, as opposed to timing out. */
  readonly isRefused: boolean
  readonly reverseWorks: boolean
}

export interface PacketLossCause {
  readonly reason: string
  /** The rule that drops the packets, in the firewall's own syntax. Empty if no rule was found. */
  readonly rule: string
  /** Where the rule is defined, for example `node3, table inet filter, chain input`. */
  readonly place: string
  readonly remedies: readonly Remedy[]
  /** Null if no rule was found. Not part of a stored test result. */
  readonly blocked: BlockedRoute | null
}

/**
 * Maps each node ID to the node's firewall rules before and after the test packets were sent. The value is
 * null if the rules could not be read.
 */
export type RuleSnapshots = ReadonlyMap<
  string,
  { readonly before: FirewallRules; readonly after: FirewallRules } | null
>

/** Returns one cause per route, in the same order. */
export function explainLosses(lost: readonly FailedRoute[], rules: RuleSnapshots): PacketLossCause[] {
  const blocked = lost.map((route) => findBlockingRule(route, rules))
  const remedies = buildFirewallFixes(blocked.filter((each) => each !== null))
  return lost.map((route, index) => {
    const found = blocked[index] ?? null
    return toCause(describePacketLoss(route, found, rules), found, remedies)
  })
}

/** Explains routes that are known to be blocked from the firewall rules alone. */
export function explainBlockedRoutes<R>(blocked: ReadonlyMap<R, BlockedRoute>): [R, PacketLossCause][] {
  const remedies = buildFirewallFixes([...blocked.values()])
  return [...blocked].map(([route, found]) => [route, toCause(describeDrop(found), found, remedies)])
}

const toCause = (
  reason: string,
  blocked: BlockedRoute | null,
  remedies: ReadonlyMap<BlockedRoute, Remedy>,
): PacketLossCause => ({
  reason,
  rule: blocked?.drop.rule ?? '',
  place: blocked === null ? '' : formatRuleLocation(blocked.at.name, blocked.drop.place),
  remedies: blocked === null ? [] : [remedies.get(blocked) ?? []].flat(),
  blocked,
})

const describeDrop = (route: BlockedRoute): string =>
  `A firewall rule (${toolNames[route.drop.place.tool]}) on ${route.at.name} drops ${formatTraffic(toTrafficLabel(route))}${route.proto === 'esp' ? ', which encrypted networks need' : ''}.`

/**
 * Checks the receiver's inbound rules first, because they are more likely to be the cause than the sender's
 * outbound rules.
 */
function findBlockingRule(
  { from, to, proto, port, sent }: FailedRoute,
  rules: RuleSnapshots,
): BlockedRoute | null {
  const found = (['in', 'out'] as const).flatMap((direction): BlockedRoute[] => {
    const [at, peer] = direction === 'in' ? [to, from.address] : [from, to.address]
    const snapshots = rules.get(at.id) ?? null
    if (snapshots === null) return []
    const drop = findDropRule(snapshots.before, snapshots.after, {
      proto,
      port,
      peer,
      count: sent,
      direction,
    })
    return drop === null ? [] : [{ at, peer, direction, proto, port, drop, rules: snapshots.after }]
  })
  return found.find(({ drop }) => drop.isConfirmed) ?? found[0] ?? null
}

export const toolNames: Readonly<Record<RuleLocation['tool'], string>> = {
  ufw: 'ufw',
  firewalld: 'firewalld',
  nft: 'nftables',
  iptables: 'iptables',
  ip6tables: 'ip6tables',
  'iptables-legacy': 'iptables',
  'ip6tables-legacy': 'ip6tables',
}

const formatRuleLocation = (name: string, location: RuleLocation): string => {
  if (location.tool === 'ufw') return `${name}, managed by ufw`
  if (location.tool === 'firewalld') return `${name}, firewalld zone ${location.zone}`
  const family = location.tool === 'nft' ? `${location.family} ` : ''
  return `${name}, table ${family}${location.table}, chain ${location.chain}`
}

/** The text starts with the cause, because the cluster's health summary shows only the first sentence. */
function describePacketLoss(route: FailedRoute, found: BlockedRoute | null, rules: RuleSnapshots): string {
  const { from, to, proto, sent, isRefused, reverseWorks } = route
  const label = formatTraffic(toTrafficLabel(route))
  const symptom =
    proto !== 'tcp'
      ? `${sent} packets were sent from ${from.name} to ${to.address}, but none arrived.`
      : isRefused
        ? `${to.name} (${to.address}) refused the connection from ${from.name}.`
        : `${to.name} (${to.address}) did not respond to ${from.name}.`
  const reverseNote = reverseWorks ? ' Traffic in the opposite direction gets through.' : ''
  return `${describeCause(route, found, rules, label)} ${symptom}${reverseNote}`
}

function describeCause(
  { from, to, isRefused }: FailedRoute,
  found: BlockedRoute | null,
  rules: RuleSnapshots,
  label: string,
): string {
  if (found !== null) {
    const { at, drop } = found
    const tool = toolNames[drop.place.tool]
    if (drop.isConfirmed) return describeDrop(found)
    return drop.rule === ''
      ? `${tool} on ${at.name} probably drops ${label}, but its rules have no packet counters to confirm this.`
      : `A firewall rule (${tool}) on ${at.name} probably drops ${label}.`
  }
  const unreadable = [to, from].filter(({ id }) => (rules.get(id) ?? null) === null).map(({ name }) => name)
  if (unreadable.length > 0)
    return `Swarmdeck needs root access to read the firewall rules on ${unreadable.join(' and ')}.`
  return isRefused
    ? `Neither node has a firewall rule that blocks ${label}. Check that Docker on ${to.name} is listening on that port.`
    : `Neither node has a firewall rule that blocks ${label}. A firewall between the nodes, such as a cloud security group, may be blocking the traffic.`
}
