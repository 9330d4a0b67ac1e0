// Checks a server's hostname, addresses and MTU. These checks run again when servers are compared.
import type { MachineFinding, MachineFacts } from '#shared/model/setup/setup.ts'
import { rootRemedy, blocking, manualRemedy, passed, warning, type RemedyTarget } from './finding.ts'

export function hostnameFinding(
  target: RemedyTarget,
  facts: Pick<MachineFacts, 'hostname' | 'tools' | 'addresses'>,
): MachineFinding {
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

export function addressFinding(
  target: RemedyTarget,
  facts: Pick<MachineFacts, 'addresses' | 'subnets'>,
): MachineFinding {
  const [first, ...others] = facts.addresses
  if (!first)
    return blocking(
      'address',
      'The server has no address that other nodes can reach',
      'Nodes must connect to each other directly, but this server has only loopback and container addresses.',
    )
  const routed = facts.addresses.filter(({ defaultRoute }) => defaultRoute)
  const hasIpv6Bridge = facts.subnets?.some(
    ({ name, subnet }) => name === 'docker_gwbridge' && subnet.includes(':'),
  )
  if (routed.length > 0 && routed.every(({ address }) => address.includes(':')) && !hasIpv6Bridge)
    return warning(
      'address',
      'The server has no IPv4 default route',
      'Tasks will not reach the internet, because Docker’s gateway network has only IPv4.',
      [
        manualRemedy(target, {
          id: 'address.ipv6Gateway',
          label: 'Create the gateway network with IPv6',
          commands: [
            'docker network create --ipv6 --subnet fd00:d0c:1::/64 -o com.docker.network.bridge.name=docker_gwbridge -o com.docker.network.bridge.enable_icc=false docker_gwbridge',
          ],
          note: 'Run this before the server joins a swarm. If docker_gwbridge already exists, remove it first.',
        }),
      ],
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

/** A small MTU is usually harmless, because the kernel adapts, so only the overlay test warns about it. */
export function mtuFinding(facts: Pick<MachineFacts, 'addresses'>, advertised?: string): MachineFinding {
  const mtu = getInterfaceMtu(facts, advertised)
  return passed(
    'mtu',
    mtu === undefined ? 'The MTU is unknown because the server has no usable IP address' : `MTU ${mtu}`,
  )
}
