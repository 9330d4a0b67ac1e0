// On one machine, leads what goes to a manager's old address to its present one. Managers know each other by certificate,
// not by address, so nothing else has to know. Pure: scripts only.
import { hostOf, portOf } from '../../core/state/savedAddresses.ts'
import type { OldAddress } from '../../../shared/model/swarm.ts'

type Addresses = Pick<OldAddress, 'told' | 'now'>

/** It goes by itself after that time, whatever became of us; seconds. */
export const detourSeconds = 900

export const detourTool = (address: string): string =>
  hostOf(address).includes(':') ? 'ip6tables' : 'iptables'

const rule = ({ told, now }: Addresses): string =>
  [
    'OUTPUT -p tcp',
    `-d ${hostOf(told)} --dport ${portOf(told)}`,
    '-m comment --comment swarmdeck-old-address',
    `-j DNAT --to-destination ${now}`,
  ].join(' ')

/** The command as the user would type it. */
export const detourCommand = (verb: 'open' | 'close', addresses: Addresses): string =>
  `${detourTool(addresses.told)} -t nat ${verb === 'open' ? '-I' : '-D'} ${rule(addresses)}`

/** Opening twice is opening once. @param addresses IP addresses with their port: they stand in the script as they are */
export function openDetour(addresses: Addresses): string {
  const tool = `${detourTool(addresses.told)} -w -t nat`
  const there = rule(addresses)
  return [
    `${tool} -C ${there} 2>/dev/null || ${tool} -I ${there} || exit 1`,
    `setsid sh -c 'sleep ${detourSeconds}; ${closeAll(addresses)}' </dev/null >/dev/null 2>&1 &`,
  ].join('\n')
}

/** One that is closed already is fine. */
export const closeDetour = (addresses: Addresses): string => `${closeAll(addresses)}; true`

const closeAll = (addresses: Addresses): string =>
  `while ${detourTool(addresses.told)} -w -t nat -D ${rule(addresses)} 2>/dev/null; do :; done`
