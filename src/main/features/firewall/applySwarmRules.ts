// Adds a node's missing swarm rules to its firewall, and deletes the rules for servers that left the swarm.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Host } from '#core/hosts/host.ts'
import { getKnownAddresses } from './allowList.ts'
import { getDeleteSavedRulesCommand } from './bootFiles.ts'
import { findBlockingLocations } from './findBlockingLocations.ts'
import { getOpenPortCommands } from './openPort.ts'
import { readRules, type FirewallRules } from './readRules.ts'
import { getSaveCommand, listUnsavedLocations, UNSAVED_RULES_WARNING } from './saveRules.ts'
import { deriveSwarmRules, type SwarmLayout, type SwarmMember } from './swarmRules.ts'
import { listTaggedPeers, listTaggedRules, RULE_TAG } from './taggedRules.ts'

export const toSwarmMember = (node: Pick<SwarmNode, 'address' | 'manager' | 'role'>): SwarmMember => ({
  address: getKnownAddresses(node)[0] ?? '',
  manager: node.role === 'manager',
})

export interface AddedRules {
  readonly commands: readonly string[]
  /** Not empty if the rules will be lost at the next restart. */
  readonly warnings: readonly string[]
}

/**
 * Returns no commands if the firewall already accepts the traffic that the node needs now.
 * @param isSetup if true, ufw and firewalld also get rules if only the rules for later use are missing
 */
export function planSwarmRules(
  firewall: FirewallRules,
  node: SwarmMember,
  swarm: SwarmLayout,
  isSetup: boolean,
): readonly string[] {
  const missing = deriveSwarmRules(node, swarm).flatMap((rule) =>
    findBlockingLocations(firewall, rule).map((place) => ({ ...rule, place, direction: 'in' as const })),
  )
  const isDue = missing.some(({ isRequired }) => isRequired) || (isSetup && firewall.frontend !== null)
  return isDue ? getOpenPortCommands(missing).commands : []
}

/**
 * Only adds rules, so it cannot interrupt any traffic. Also saves the rules, including any that an earlier
 * change left unsaved. Returns null if the firewall cannot be read.
 */
export async function applySwarmRules(
  host: Host,
  node: SwarmMember & { readonly hostname: string },
  swarm: SwarmLayout,
  { isSetup = false, signal }: { readonly isSetup?: boolean; readonly signal: AbortSignal },
): Promise<AddedRules | null> {
  const firewall = await readRules(host, node.address, signal)
  if (firewall === null) return null
  const commands = planSwarmRules(firewall, node, swarm, isSetup)
  if (commands.length > 0) await runAsRoot(host, commands, signal)
  else if (!isSetup) return { commands, warnings: [] }
  const current = commands.length > 0 ? await readRules(host, node.address, signal) : firewall
  const isSaved = current !== null && (await saveRules(host, current, signal))
  return { commands, warnings: isSaved ? [] : [`${node.hostname}: ${UNSAVED_RULES_WARNING}`] }
}

/** Returns true if the next boot will restore every tagged rule. */
async function saveRules(host: Host, firewall: FirewallRules, signal: AbortSignal): Promise<boolean> {
  const unsaved = listUnsavedLocations(firewall)
  const commands = unsaved.flatMap((place) => getSaveCommand(place, firewall) ?? [])
  if (commands.length === 0) return unsaved.length === 0
  await (await host.shell(signal)).run(commands.join('\n'), { signal, asRoot: true })
  const saved = await readRules(host, '', signal)
  return saved !== null && listUnsavedLocations(saved).length === 0
}

/** Returns the remaining rules. Throws AppError `host.commandFailed` if a rule was not deleted. */
export async function deleteTaggedRules(
  host: Host,
  firewall: FirewallRules,
  isRevoked: (peer: string) => boolean,
  signal: AbortSignal,
): Promise<FirewallRules> {
  const peers = listTaggedPeers(firewall)
    .filter(isRevoked)
    .map((peer) => peer.replaceAll('.', '[.]'))
  if (peers.length === 0) return firewall
  const revoked = listTaggedRules(firewall).filter(({ peer }) => isRevoked(peer))
  await runAsRoot(
    host,
    [
      getDeleteSavedRulesCommand(` (${peers.join('|')})[ /].*comment "?${RULE_TAG}("| -j)`),
      ...revoked.map(({ deleteCommand }) => deleteCommand),
    ],
    signal,
  )
  const remaining = await readRules(host, '', signal)
  if (remaining !== null && !listTaggedPeers(remaining).some(isRevoked)) return remaining
  throw new AppError('host.commandFailed', `The rules with the comment ${RULE_TAG} could not be deleted.`)
}

async function runAsRoot(host: Host, commands: readonly string[], signal: AbortSignal): Promise<void> {
  const shell = await host.shell(signal)
  await shell.runOrThrow(['set -e', ...commands].join('\n'), { signal, asRoot: true })
}
