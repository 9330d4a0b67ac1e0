// Builds iptables scripts that redirect a node's traffic from a manager's old address to its current one. This
// works because managers identify each other by certificate, not by address.
import { hostOf, portOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import type { OldAddress } from '#shared/model/swarm/swarm.ts'

type Addresses = Pick<OldAddress, 'told' | 'now'>

/** The node removes the iptables rule after this time, even if Swarmdeck has exited. */
export const REDIRECT_TTL_SECONDS = 900

export const iptablesBinary = (address: string): string =>
  hostOf(address).includes(':') ? 'ip6tables' : 'iptables'

const formatRule = ({ told, now }: Addresses): string =>
  [
    'OUTPUT -p tcp',
    `-d ${hostOf(told)} --dport ${portOf(told)}`,
    '-m comment --comment swarmdeck-old-address',
    `-j DNAT --to-destination ${now}`,
  ].join(' ')

/** Formats the iptables command for display only. Swarmdeck does not run this text. */
export const redirectCommand = (verb: 'open' | 'close', addresses: Addresses): string =>
  `${iptablesBinary(addresses.told)} -t nat ${verb === 'open' ? '-I' : '-D'} ${formatRule(addresses)}`

/**
 * Returns a script that adds the redirect if it is missing. The addresses are not escaped, so the caller must
 * validate them as IP addresses with ports.
 */
export function addRedirectScript(addresses: Addresses): string {
  const tool = `${iptablesBinary(addresses.told)} -w -t nat`
  const ruleSpec = formatRule(addresses)
  return [
    `${tool} -C ${ruleSpec} 2>/dev/null || ${tool} -I ${ruleSpec} || exit 1`,
    `setsid sh -c 'sleep ${REDIRECT_TTL_SECONDS}; ${deleteRulesScript(addresses)}' </dev/null >/dev/null 2>&1 &`,
  ].join('\n')
}

/** Succeeds even if the rule does not exist. */
export const removeRedirectScript = (addresses: Addresses): string => `${deleteRulesScript(addresses)}; true`

const deleteRulesScript = (addresses: Addresses): string =>
  `while ${iptablesBinary(addresses.told)} -w -t nat -D ${formatRule(addresses)} 2>/dev/null; do :; done`
