// Findings about a machine's name and addresses. Pure over the facts, so that they serve one machine and many.
import { ingressCommands } from '../../../../../shared/network/ingressCommands.ts'
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { asRoot, blocking, byHand, fine, warning, type Patient } from './finding.ts'

/** What a VXLAN packet carries besides the container's own. */
const overhead = 50
const usualMtu = 1500

export function hostnameFinding(
  patient: Patient,
  facts: Pick<MachineFacts, 'hostname' | 'tools' | 'addresses'>,
): Finding {
  const { hostname } = facts
  if (/^(localhost(\..*)?|\(none\)|)$/i.test(hostname))
    return warning(
      'hostname',
      hostname === '' ? 'It has no host name' : `Its host name is ${hostname}`,
      'Nodes are told apart by their host names.',
      [renameRemedy(patient, facts, 'node')],
    )
  return fine('hostname', `Its host name is ${hostname}`)
}

/** Names it after the last part of its address, which no other machine here has. */
export function renameRemedy(
  patient: Patient,
  facts: Pick<MachineFacts, 'tools' | 'addresses'>,
  stem: string,
) {
  const last = facts.addresses[0]?.address.split(/[.:]/).at(-1) ?? patient.machineId
  const name = `${stem.split('.')[0] ?? 'node'}-${last}`.replaceAll(/[^A-Za-z0-9-]/g, '-')
  const lasting = facts.tools.includes('systemd') && facts.tools.includes('hostnamectl')
  return asRoot(patient, {
    id: 'hostname.set',
    label: `Name it ${name}`,
    commands: lasting
      ? [`hostnamectl set-hostname ${name}`]
      : [`hostname ${name}`, `echo ${name} > /etc/hostname`],
    note: 'Programs there that know it by its old name, as in /etc/hosts or in monitoring, need the new one.',
  })
}

export function addressFinding(facts: Pick<MachineFacts, 'addresses'>): Finding {
  const [first, ...others] = facts.addresses
  if (!first)
    return blocking(
      'address',
      'It has no address that others could reach',
      'Nodes talk to each other directly; only addresses of containers and of the machine to itself were found.',
    )
  const also = others.length === 0 ? '' : `; also ${others.map((each) => each.address).join(', ')}`
  return fine('address', `${first.address} on ${first.interface}${also}`)
}

/**
 * Of the interface that has this address: the default route may lead over another one. Where the machine does not have it
 * itself, or none is known yet, that of its first address.
 */
export const mtuAt = (
  { addresses }: Pick<MachineFacts, 'addresses'>,
  advertised: string | undefined,
): number | undefined => (addresses.find(({ address }) => address === advertised) ?? addresses[0])?.mtu

/**
 * @param smallest the smallest MTU of the way between this machine and the others, where that is known
 * @param advertised where the others will reach it, where that is known
 */
export function mtuFinding(
  patient: Patient,
  facts: Pick<MachineFacts, 'addresses'>,
  smallest: number | null = null,
  advertised?: string,
): Finding {
  const own = mtuAt(facts, advertised)
  if (own === undefined) return fine('mtu', 'No address, so no MTU')
  const least = Math.min(own, smallest ?? own)
  const differs = smallest !== null && smallest !== own
  if (least >= usualMtu)
    return fine('mtu', differs ? `MTU ${own}; the smallest here is ${least}, which is enough` : `MTU ${own}`)
  return warning(
    'mtu',
    own === least
      ? `MTU ${own}: overlay networks have ${least - overhead} of it`
      : `MTU ${own}, though the smallest here is ${least}: overlay networks have ${least - overhead} of it`,
    `Docker takes 1500 for granted and ${overhead} bytes go to the overlay, so large packets get lost without an error unless networks are made for ${least}.`,
    [
      byHand(patient, {
        id: 'mtu.networks',
        label: `Make overlay networks for MTU ${least}`,
        commands: [
          `docker network create --driver overlay --opt com.docker.network.driver.mtu=${least} NAME`,
          ...ingressCommands(least),
        ],
        note: `Once the swarm stands, on a manager, for each overlay network, and for ingress while no service publishes a port. The option names the MTU of the machines; containers then have ${least - overhead}.`,
      }),
    ],
  )
}
