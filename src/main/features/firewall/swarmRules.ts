// Derives the traffic that each node's firewall must accept from the swarm's members.
import { isIP } from 'node:net'
import type { ReachPort } from '#shared/model/setup/machineCheck.ts'

export interface Traffic {
  readonly proto: 'tcp' | 'udp' | 'esp'
  /** 0 for ESP, which has no ports. */
  readonly port: number
}

export interface PeerTraffic extends Traffic {
  /** A single address. A subnet could include other customers of the hosting provider. */
  readonly peer: string
}

export const swarmPorts = (dataPathPort: number) =>
  [
    { name: 'manage', port: 2377, proto: 'tcp' },
    { name: 'gossipTcp', port: 7946, proto: 'tcp' },
    { name: 'gossipUdp', port: 7946, proto: 'udp' },
    { name: 'data', port: dataPathPort, proto: 'udp' },
  ] as const satisfies readonly (Traffic & { name: ReachPort })[]

/** IP protocol 50, which carries the traffic of encrypted overlay networks. */
export const espTraffic = { name: 'esp', port: 0, proto: 'esp' } as const

export const toTrafficLabel = ({ port, proto }: Traffic): string =>
  proto === 'esp' ? proto : `${port}/${proto}`

export interface SwarmMember {
  readonly address: string
  readonly manager: boolean
}

export interface SwarmLayout {
  readonly members: readonly SwarmMember[]
  readonly dataPathPort: number
  readonly hasEncryptedNetwork?: boolean
}

export interface SwarmRule extends PeerTraffic {
  /** False if the rule will be needed only after a promotion, or for the first encrypted network. */
  readonly isRequired: boolean
}

/**
 * Includes the rules that are not required yet, because the Docker CLI can promote a node or create an
 * encrypted network while Swarmdeck is closed.
 */
export function deriveSwarmRules(
  node: SwarmMember,
  { members, dataPathPort, hasEncryptedNetwork = false }: SwarmLayout,
): SwarmRule[] {
  return [...new Set(members.map(({ address }) => address))]
    .filter((peer) => peer !== node.address && isIP(peer) !== 0)
    .flatMap((peer) =>
      [...swarmPorts(dataPathPort), espTraffic].map(({ name, proto, port }) => ({
        peer,
        proto,
        port,
        isRequired: name === 'manage' ? node.manager : name !== 'esp' || hasEncryptedNetwork,
      })),
    )
}
