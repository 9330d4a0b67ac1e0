// Lists the IPv4 ranges that a server already uses: its addresses, routes, name servers and local Docker networks.
import type { MachineFacts } from '#shared/model/setup/setup.ts'
import { isInSubnet, parseSubnet } from '#shared/network/addresses.ts'
import type { Host } from '#core/hosts/host.ts'
import type { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import { listNetworks } from '#core/state/read/networks.ts'

type UsedSubnets = NonNullable<MachineFacts['subnets']>

/**
 * Routes with a shorter prefix are ignored. VPNs add routes such as 0.0.0.0/1 to override the default
 * route, and those are not real networks.
 */
const MIN_PREFIX_BITS = 8

export function parseSubnets(lines: ScriptLines): UsedSubnets {
  const matches = [
    ...lines.all('addr').map((line) => /^\d+:\s+(?<name>[^\s@]+)\S*\s+inet\s+(?<range>\S+)/.exec(line)),
    ...lines.all('subnetRoute').map((line) => /^(?<range>[\d./]+) .*?\bdev (?<name>\S+)/.exec(line)),
    // A company's network is often reached through the default route, so only its name server reveals it.
    ...lines.all('dns').map((line) => /^nameserver\s+(?<range>[\d.]+)(?:\s|$)/.exec(line)),
  ]
  return withoutRepeats(
    matches.flatMap((match) => {
      const { name = 'the list of name servers', range = '' } = match?.groups ?? {}
      const subnet = range.includes('/') ? range : `${range}/32`
      return (parseSubnet(subnet)?.prefix ?? 0) < MIN_PREFIX_BITS ? [] : [{ subnet, name, isDocker: false }]
    }),
  )
}

/**
 * Adds the subnets of the server's local Docker networks, including networks with no address on the host,
 * such as macvlan. For a bridge network, the new entry replaces the entry for its host interface.
 */
export async function withDockerSubnets(
  facts: MachineFacts,
  host: Host,
  signal: AbortSignal,
): Promise<MachineFacts> {
  try {
    const local = (await listNetworks(await host.engine(signal), signal))
      .filter(({ scope }) => scope === 'local')
      .flatMap(({ name, subnets }) => subnets.map((subnet) => ({ subnet, name, isDocker: true })))
    return { ...facts, subnets: withoutRepeats([...local, ...(facts.subnets ?? [])]) }
  } catch {
    signal.throwIfAborted()
    // Ignore the error. The subnets of bridge networks are already listed under their interface names.
    return facts
  }
}

const withoutRepeats = (all: UsedSubnets): UsedSubnets =>
  all.filter(
    ({ subnet }, index) => !all.slice(0, index).some((earlier) => isInSubnet(subnet, earlier.subnet)),
  )
