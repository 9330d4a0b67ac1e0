// Reads only a server's network addresses, for forms that ask which address to advertise.
import { AppError } from '#shared/errors.ts'
import type { MachineFacts } from '#shared/model/setup/setup.ts'
import { isInRange } from '#shared/network/addresses.ts'
import type { Host } from './host.ts'
import { ScriptLines } from './scriptOutputLines.ts'

/** Prints the server's IP addresses and default routes, in the same format as the server setup checks. */
const addressScript = String.raw`
LC_ALL=C; export LC_ALL
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin; export PATH
exec 2>/dev/null
each() { while IFS= read -r line || [ -n "$line" ]; do printf '%s %s\n' "$1" "$line"; done; }
ip -o addr show | each addr
grep -i '^[^[:space:]]*[[:space:]]*00000000[[:space:]]' /proc/net/route | each route
grep '^00000000000000000000000000000000 00 ' /proc/net/ipv6_route | grep -v ' lo$' | each route6
exit 0
`

/**
 * Returns the server's addresses, with the best one to advertise first. The list is empty if the host has no
 * shell. Throws AppError `ssh.*` or `link.lost` if the connection fails.
 */
export async function readServerAddresses(host: Pick<Host, 'shell'>, signal: AbortSignal): Promise<string[]> {
  try {
    const shell = await host.shell(signal)
    const { stdout } = await shell.run(addressScript, { signal })
    return parseAddresses(new ScriptLines(stdout)).map(({ address }) => address)
  } catch (error) {
    if (error instanceof AppError && error.code === 'host.noShell') return []
    throw error
  }
}

type Address = MachineFacts['addresses'][number]

/** Matches loopback, container and VM interfaces, which other servers cannot reach. */
const internalInterfacePattern =
  /^(lo|docker\d+|docker_gwbridge|br-[0-9a-f]{12}|veth.*|vnet\d+|virbr.*|(lxc|lxd|incus)br.*|podman\d*|cni.*|flannel.*|cali.*|cilium.*|kube-.*|nodelocaldns|dummy\d+|ifb\d+)$/

interface InterfaceAddress {
  readonly address: string
  readonly interface: string
  /** An additional address on the interface, not its primary one. */
  readonly secondary: boolean
}

/**
 * Returns the addresses with the best one to advertise first. IPv4 comes before IPv6, and primary addresses
 * come before secondary addresses. Within each group, the interface of the default route comes first.
 */
export function parseAddresses(lines: ScriptLines): Address[] {
  const mtus = new Map(
    lines.all('mtu').map((line) => {
      const [name = '', mtu = ''] = line.split(' ')
      return [name, Number(mtu)] as const
    }),
  )
  const routes = {
    4: parseIpv4DefaultInterfaces(lines.all('route')),
    6: parseIpv6DefaultInterfaces(lines.all('route6')),
  }
  const found = parseIpOutput(lines.all('addr'))
  const rank = (each: InterfaceAddress): number => {
    const isIpv6 = each.address.includes(':')
    const routeIndex = routes[isIpv6 ? 6 : 4].indexOf(each.interface)
    return (isIpv6 ? 100_000 : 0) + (each.secondary ? 10_000 : 0) + (routeIndex < 0 ? 1000 : routeIndex)
  }
  return found
    .filter((each) => !internalInterfacePattern.test(each.interface))
    .toSorted((one, other) => rank(one) - rank(other))
    .map((each) => ({
      address: each.address,
      interface: each.interface,
      mtu: mtus.get(each.interface) ?? 1500,
      defaultRoute: routes[each.address.includes(':') ? 6 : 4][0] === each.interface,
    }))
}

/**
 * Parses `ip -o addr` lines such as `2: eth0    inet 10.0.0.5/24 brd 10.0.0.255 scope global …`. Skips
 * temporary and deprecated addresses, which BusyBox marks with hexadecimal flags instead of keywords.
 */
function parseIpOutput(lines: readonly string[]): InterfaceAddress[] {
  return lines.flatMap((line): InterfaceAddress[] => {
    const match = /^\d+:\s+([^\s@]+)\S*\s+inet6?\s+([0-9a-fA-F.:]+)\S*\s(.*)$/.exec(line)
    const [, name = '', address = '', rest = ''] = match ?? []
    if (match === null || !/\bscope (global|site)\b/.test(rest)) return []
    if (/\b(temporary|deprecated|tentative|dadfailed)\b/.test(rest)) return []
    const flags = Number.parseInt(/\bflags ([0-9a-f]+)/.exec(rest)?.[1] ?? '0', 16)
    const temporary = address.includes(':') && (flags & 0x21) !== 0
    if (temporary || isInRange(address, 'loopback', 'linkLocal')) return []
    return [{ address, interface: name, secondary: /\bsecondary\b/.test(rest) }]
  })
}

/**
 * Returns the interfaces that have an IPv4 default route, lowest metric first. The lines come from
 * /proc/net/route, for example `eth0 00000000 0100520A 0003 0 0 100 00000000 …`.
 */
const parseIpv4DefaultInterfaces = (lines: readonly string[]): string[] =>
  lines
    .map((line) => line.trim().split(/\s+/))
    .filter((columns) => columns[1] === '00000000' && columns[7] === '00000000')
    .toSorted((one, other) => Number(one[6]) - Number(other[6]))
    .map((columns) => columns[0] ?? '')

/** In /proc/net/ipv6_route, the metric is hexadecimal and the interface is the last column. */
const parseIpv6DefaultInterfaces = (lines: readonly string[]): string[] =>
  lines
    .map((line) => line.trim().split(/\s+/))
    .toSorted((one, other) => Number.parseInt(one[5] ?? '0', 16) - Number.parseInt(other[5] ?? '0', 16))
    .map((columns) => columns.at(-1) ?? '')
