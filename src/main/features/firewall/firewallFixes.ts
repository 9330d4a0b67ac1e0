// Builds firewall fixes for blocked routes.
import type { Remedy } from '#shared/model/setup/machineCheck.ts'
import { joinNames } from '#shared/text/strings.ts'
import { getPersistCommands } from './persistRules.ts'
import { getOpenPortCommands, type PortOpening } from './openPort.ts'
import type { FirewallRules } from './readRules.ts'
import { getSaveCommand, listVolatileLocations, UNSAVED_RULES_WARNING } from './saveRules.ts'
import type { DropRuleMatch } from './findDropRule.ts'
import {
  deriveSwarmRules,
  toTrafficLabel,
  type PeerTraffic,
  type SwarmLayout,
  type SwarmMember,
} from './swarmRules.ts'

export interface BlockedRoute extends PeerTraffic {
  /** The node that has the blocking rule. */
  readonly at: { readonly id: string; readonly name: string; readonly address: string }
  readonly direction: 'in' | 'out'
  readonly drop: DropRuleMatch
  readonly rules: Pick<FirewallRules, 'os' | 'hasUfw' | 'bootFiles' | 'sections'>
}

/** Builds one fix for each combination of node, direction and port. Each fix covers all blocked peers. */
export function buildFirewallFixes(blocked: readonly BlockedRoute[]): Map<BlockedRoute, Remedy> {
  const fixes = new Map<BlockedRoute, Remedy>()
  const getId = (route: BlockedRoute): string =>
    `open:${route.at.id}:${route.direction}:${toTrafficLabel(route)}`
  for (const [id, routes] of Map.groupBy(blocked, getId)) {
    const [first] = routes
    if (first === undefined) continue
    const [verb, traffic] = first.proto === 'esp' ? ['Allow', 'ESP'] : ['Open', toTrafficLabel(first)]
    const label = `${first.direction === 'in' ? verb : 'Allow outgoing'} ${traffic} on ${first.at.name}`
    const openings = routes.map((route) => ({ ...route, place: route.drop.place }))
    const fix = buildFix(first, { id, label }, openings, (undo) => `Undo: ${undo.join('; ')}`)
    const keep = getPersistCommands(
      openings.map(({ place }) => place),
      first.rules,
    )
    for (const route of routes) fixes.set(route, keep === null ? fix : { ...fix, keep })
  }
  return fixes
}

export const getServerFixId = (serverId: string): string => `open:${serverId}:in:all`

/**
 * Builds a server's only firewall fix for a setup. The fix adds all swarm rules for each blocked peer.
 * @param blocked the routes that this server's firewall blocks
 */
export function buildServerFix(
  server: SwarmMember,
  blocked: readonly BlockedRoute[],
  swarm: SwarmLayout,
): Remedy | null {
  const [first] = blocked
  if (first === undefined) return null
  const rules = Map.groupBy(deriveSwarmRules(server, swarm), ({ peer }) => peer)
  const fix = buildFix(
    first,
    { id: getServerFixId(first.at.id), label: `Open the swarm ports on ${first.at.name}` },
    blocked.flatMap(({ peer, direction, drop: { place } }) =>
      (rules.get(peer) ?? []).map((rule) => ({ ...rule, direction, place })),
    ),
    () => 'Swarmdeck deletes the rules for a node when you remove that node.',
  )
  const saves = listVolatileLocations(blocked.map(({ drop }) => drop.place)).map((place) =>
    getSaveCommand(place, first.rules),
  )
  return {
    ...fix,
    ...(fix.warning && {
      label: `${fix.label}, and replace its deny rule`,
      note: `${fix.warning} ${fix.note}`,
    }),
    commands: [
      ...fix.commands,
      // The swarm works without this command. A later step of the setup verifies it, and warns if it failed.
      ...saves.flatMap((save) => (save === null ? [] : `${save} || echo 'The rules were not saved.'`)),
    ],
    ...(saves.includes(null) && { keep: [], restartWarning: UNSAVED_RULES_WARNING }),
  }
}

function buildFix(
  { at, rules }: BlockedRoute,
  names: Pick<Remedy, 'id' | 'label'>,
  openings: readonly PortOpening[],
  describeUndo: (commands: readonly string[]) => string,
): Remedy {
  const { commands, undo, replaced } = getOpenPortCommands(openings, rules.sections.get('ufwRules'))
  const denied = joinNames(replaced.map((rule) => `“${rule}”`))
  return {
    ...names,
    machineId: at.id,
    commands: [...commands],
    note: `Applies only to ${[...new Set(openings.map(({ peer }) => peer))].join(', ')}. ${describeUndo(undo)}`,
    runnable: true,
    ...(denied && { warning: `This replaces ${denied} in ufw with an allow rule.` }),
  }
}
