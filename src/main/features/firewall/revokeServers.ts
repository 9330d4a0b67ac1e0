// Removes the access of servers that left the swarm, from both the port restriction and the nodes' firewalls.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { formatList } from '#core/actions/previewText.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import type { Host } from '#core/hosts/host.ts'
import {
  containsAnyAddress,
  getKnownAddresses,
  readAllowList,
  RULES_TIMEOUT_MS,
  runFirewallScript,
  runOnNodes,
  type GetNodeHost,
  type NodeFailure,
} from './allowList.ts'
import { deleteTaggedRules } from './applySwarmRules.ts'
import { readRules } from './readRules.ts'
import { hasRuleFor, listTaggedPeers } from './taggedRules.ts'

export interface Revocation {
  readonly failures: readonly NodeFailure[]
  /** Names the nodes that may still accept the servers' traffic. Empty if there are none. */
  readonly warning: string
}

/** A server stays allowed if it has rejoined the swarm as a new node. */
export async function revokeServers(
  addresses: readonly string[],
  remaining: readonly Pick<SwarmNode, 'id' | 'hostname' | 'state' | 'address' | 'manager'>[],
  getHost: GetNodeHost,
): Promise<Revocation> {
  const inUse = remaining.flatMap(getKnownAddresses)
  const revoked = addresses.filter((address) => !inUse.includes(address))
  const ready = revoked.length === 0 ? [] : remaining.filter(({ state }) => state === 'ready')
  const idsWithRules = new Set<string>()
  const cleanIds = new Set<string>()
  let isRestricted = false
  const errors = await runOnNodes(
    ready,
    getHost,
    async (host, signal, { id }) => {
      const lines = await readAllowList(host, signal)
      if (lines !== null) isRestricted = true
      const stale = (lines ?? []).filter(
        (line) => containsAnyAddress(line, revoked) && !containsAnyAddress(line, inUse),
      )
      if (stale.length > 0) await runFirewallScript(host, ['revoke', ...stale], signal)
      const firewall = await readRules(host, '', signal)
      if (firewall === null) return
      if (listTaggedPeers(firewall).length > 0) idsWithRules.add(id)
      const rest = await deleteTaggedRules(host, firewall, (peer) => revoked.includes(peer), signal)
      if (revoked.some((peer) => hasRuleFor(rest, peer))) idsWithRules.add(id)
      else cleanIds.add(id)
    },
    undefined,
    RULES_TIMEOUT_MS,
  )
  // An unreachable node matters only if other nodes show that this swarm has rules for single addresses.
  const names = remaining.filter(({ id }) => !cleanIds.has(id)).map(({ hostname }) => hostname)
  return {
    failures: errors.filter(({ id }) => isRestricted || idsWithRules.has(id)),
    warning:
      idsWithRules.size === 0 || names.length === 0
        ? ''
        : `The firewall on ${formatList(names)} may still allow ${formatList(revoked)}. Delete those rules manually`,
  }
}

/**
 * Removes Swarmdeck's firewall rules if the server is no longer in a swarm. Returns true if rules were
 * removed.
 */
export async function removeRulesAfterLeave(host: Host, signal: AbortSignal): Promise<boolean> {
  const isRestricted = (await readAllowList(host, signal)) !== null
  const firewall = await readRules(host, '', signal)
  if (!isRestricted && (firewall === null || listTaggedPeers(firewall).length === 0)) return false
  if ((await readMembership(await host.engine(signal), signal)).state !== 'inactive') return false
  if (isRestricted) await runFirewallScript(host, ['remove'], signal)
  if (firewall !== null) await deleteTaggedRules(host, firewall, () => true, signal)
  return true
}
