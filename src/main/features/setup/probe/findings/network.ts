// Checks a server's hostname, addresses and MTU. These checks run again when servers are compared.
import { ingressCommands } from '../../../../../shared/network/ingressCommands.ts'
import type { Finding, MachineFacts } from '../../../../../shared/model/setup/setup.ts'
import { rootRemedy, blocking, manualRemedy, passed, warning, type RemedyTarget } from './finding.ts'

const VXLAN_OVERHEAD_BYTES = 50
const DEFAULT_MTU_BYTES = 1500

export function hostnameFinding(
  target: RemedyTarget,
  facts: Pick<MachineFacts, 'hostname' | 'tools' | 'addresses'>,
): Finding {
  const { hostname } = facts
  if (/^(localhost(\..*)?|\(none\)|)$/i.test(hostname))
    return warning(
      'hostname',
      hostname === '' ? 'The server has no hostname' : `The hostname is ${hostname}`,
      'Each node needs a unique hostname.',
      [renameRemedy(target, facts, 'node')],
    )
  return passed('hostname', `The hostname is ${hostname}`)
}

/** Suggests a unique hostname, which is `prefix` plus the last part of the server's IP address. */
export function renameRemedy(
  target: RemedyTarget,
  facts: Pick<MachineFacts, 'tools' | 'addresses'>,
  prefix: string,
) {
  const last = facts.addresses[0]?.address.split(/[.:]/).at(-1) ?? target.machineId
  const name = `${prefix.split('.')[0] ?? 'node'}-${last}`.replaceAll(/[^A-Za-z0-9-]/g, '-')
  const hasHostnamectl = facts.tools.includes('systemd') && facts.tools.includes('hostnamectl')
  return rootRemedy(target, {
    id: 'hostname.set',
    label: `Set the hostname to ${name}`,
    commands: hasHostnamectl
      ? [`hostnamectl set-hostname ${name}`]
      : [`hostname ${name}`, `echo ${name} > /etc/hostname`],
    note: 'Update anything that uses the old name, such as /etc/hosts or monitoring.',
  })
}

export function addressFinding(facts: Pick<MachineFacts, 'addresses'>): Finding {
  const [first, ...others] = facts.addresses
  if (!first)
    return blocking(
      'address',
      'The server has no address that other nodes can reach',
      'Nodes must connect to each other directly, but this server has only loopback and container addresses.',
    )
  const also = others.length === 0 ? '' : `; also ${others.map((each) => each.address).join(', ')}`
  return passed('address', `${first.address} on ${first.interface}${also}`)
}

/**
 * Returns the MTU of the interface that has the advertised address, which may differ from the interface of
 * the default route. Falls back to the first interface if the address is not found.
 */
export const getInterfaceMtu = (
  { addresses }: Pick<MachineFacts, 'addresses'>,
  advertised: string | undefined,
): number | undefined => (addresses.find(({ address }) => address === advertised) ?? addresses[0])?.mtu

/** @param smallest the smallest MTU among all servers, if known */
export function mtuFinding(
  target: RemedyTarget,
  facts: Pick<MachineFacts, 'addresses'>,
  smallest: number | null = null,
  advertised?: string,
): Finding {
  const serverMtu = getInterfaceMtu(facts, advertised)
  if (serverMtu === undefined)
    return passed('mtu', 'The MTU is unknown because the server has no usable IP address')
  const minMtu = Math.min(serverMtu, smallest ?? serverMtu)
  const differs = smallest !== null && smallest !== serverMtu
  if (minMtu >= DEFAULT_MTU_BYTES)
    return passed(
      'mtu',
      differs
        ? `MTU ${serverMtu}; the lowest MTU of any server is ${minMtu}, which is sufficient`
        : `MTU ${serverMtu}`,
    )
  return warning(
    'mtu',
    serverMtu === minMtu
      ? `MTU ${serverMtu}, which leaves ${minMtu - VXLAN_OVERHEAD_BYTES} bytes for overlay networks`
      : `This server has MTU ${serverMtu}, but another server has ${minMtu}. The lower MTU leaves ${minMtu - VXLAN_OVERHEAD_BYTES} bytes for overlay networks`,
    `Docker assumes an MTU of 1500, and overlay networks add ${VXLAN_OVERHEAD_BYTES} bytes of overhead. Large packets will be silently dropped unless you create networks with MTU ${minMtu}.`,
    [
      manualRemedy(target, {
        id: 'mtu.networks',
        label: `Create overlay networks with MTU ${minMtu}`,
        commands: [
          `docker network create --driver overlay --opt com.docker.network.driver.mtu=${minMtu} NAME`,
          ...ingressCommands(minMtu),
        ],
        note: `After the setup, run these commands on a manager. Repeat the first command for each overlay network. The rest recreate the ingress network, so run them before any service publishes a port. Docker subtracts the overlay overhead from ${minMtu}, so containers get an MTU of ${minMtu - VXLAN_OVERHEAD_BYTES}.`,
      }),
    ],
  )
}
