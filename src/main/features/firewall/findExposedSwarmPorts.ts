// Finds the swarm ports that a server's firewall leaves open to every address. A cloud provider's firewall
// cannot be detected from the server.
import { isNonPublicAddress } from '#shared/network/addresses.ts'
import type { Host } from '#core/hosts/host.ts'
import { parseAllowList, parseLine, readAllowList } from './allowList.ts'
import { listBlockingIptablesChains, listBlockingNftChains, type Packet } from './evaluateRules.ts'
import { buildRulesScript, splitSections } from './readRules.ts'
import { allowListPath } from './portRestrictionScript.ts'
import { swarmPorts, toTrafficLabel } from './swarmRules.ts'

export interface SwarmPortStatus {
  /** For example, `4789/udp`. */
  readonly open: string[]
  /** The addresses that Swarmdeck's firewall rules allow. Null if those rules are not installed. */
  readonly allowed: string[] | null
  /**
   * Whether a published port is restricted on IPv4, but open to everyone on IPv6. Missing if the server has
   * no public IPv6 address.
   */
  readonly isOpenOnlyOnIpv6?: (port: Required<Pick<Packet, 'port' | 'proto' | 'containerPort'>>) => boolean
}

const script = buildRulesScript(`
part allowed; cat ${allowListPath}
part route4; ip -4 route show default
part route6; ip -6 route show default
part ipv6; ip -6 -o addr show scope global
part listeners6; ss -6 -lntu`)

/**
 * Returns null if Swarmdeck has no root access or the server does not respond. Throws only if `signal`
 * aborts.
 */
export async function findExposedSwarmPorts(
  host: Host,
  dataPathPort: number,
  signal: AbortSignal,
): Promise<SwarmPortStatus | null> {
  try {
    if (host.simulated !== undefined) {
      const allowed = (await readAllowList(host, signal))?.flatMap(parseLine) ?? null
      return { open: allowed === null ? swarmPorts(dataPathPort).map(toTrafficLabel) : [], allowed }
    }
    const shell = await host.shell(signal)
    return parseSwarmPorts((await shell.run(script, { signal, asRoot: true })).stdout, dataPathPort)
  } catch {
    signal.throwIfAborted()
    return null
  }
}

/** Returns null if the script's output is incomplete. */
export function parseSwarmPorts(output: string, dataPathPort: number): SwarmPortStatus | null {
  const sections = splitSections(output)
  if (!sections.has('end')) return null
  const get = (name: string): string => sections.get(name) ?? ''
  const getDevice = (family: Packet['family']): string => / dev (\S+)/.exec(get(`route${family}`))?.[1] ?? ''
  const isOpen = (port: Pick<Packet, 'port' | 'proto'>, family: Packet['family']): boolean => {
    const packet = { ...port, family, device: getDevice(family) }
    const tool = family === 4 ? 'iptables' : 'ip6tables'
    return (
      listBlockingIptablesChains(`${get(tool)}\n${get(`${tool}-legacy`)}`, packet).length === 0 &&
      listBlockingNftChains(get('nft'), packet).length === 0
    )
  }
  const hasPublicIpv6 = [...get('ipv6').matchAll(/inet6 ([\da-f:]+)/g)].some(
    ([, address = '']) => !isNonPublicAddress(address),
  )
  // On IPv6, Docker's userland proxy accepts the connection on the host, so DOCKER-USER does not apply.
  const isOpenOnlyOnIpv6: SwarmPortStatus['isOpenOnlyOnIpv6'] = ({ containerPort, ...traffic }) =>
    new RegExp(String.raw`^${traffic.proto} .* (\[::\]|\*):${traffic.port} `, 'm').test(get('listeners6')) &&
    isOpen(traffic, 6) &&
    listBlockingIptablesChains(`${get('iptables')}\n${get('iptables-legacy')}`, {
      ...traffic,
      containerPort,
      family: 4,
      device: getDevice(4),
    }).length > 0
  return {
    ...(hasPublicIpv6 && { isOpenOnlyOnIpv6 }),
    open: swarmPorts(dataPathPort)
      .filter((port) => isOpen(port, 4) || (get('ipv6') !== '' && isOpen(port, 6)))
      .map(toTrafficLabel),
    allowed: parseAllowList(get('allowed'))?.flatMap(parseLine) ?? null,
  }
}
