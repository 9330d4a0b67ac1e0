// Docker keeps advertising the address that a node joined with, even after the server's address has changed.
import { isIP } from 'node:net'
import { forceNewCommand } from '#shared/actions/cluster.ts'
import { isInSubnet } from '#shared/network/addresses.ts'
import type { LostAddress } from '#shared/model/swarm/swarm.ts'
import type { Host } from './host.ts'
import { readServerAddresses } from './serverAddresses.ts'

/**
 * A server can advertise an address that it does not have, behind NAT or with a floating address. Such an
 * address is in another network than the server's own, whereas DHCP assigns an address in the same network.
 */
export const isSameNetwork = (one: string, other: string): boolean =>
  isInSubnet(one, `${other}/${other.includes(':') ? 64 : 16}`)

/** Exits with 0 if the port is open, or if neither bash nor nc is available to check. */
const portCheckScript = (host: string, port: string): string =>
  `if command -v bash >/dev/null; then timeout 3 bash -c 'exec 3<>/dev/tcp/${host}/${port}' 2>/dev/null
  elif command -v nc >/dev/null; then nc -z -w 3 ${host} ${port} 2>/dev/null; fi`

/** Returns the server's most likely new address, or null if it still has `advertised`. */
export const findNewAddress = (advertised: string, addresses: readonly string[]): string | null =>
  isIP(advertised) === 0 || addresses.includes(advertised)
    ? null
    : (addresses.find((each) => isSameNetwork(each, advertised)) ?? addresses[0] ?? null)

export async function isPortOpen(
  host: Pick<Host, 'shell'>,
  address: string,
  port: string,
  signal: AbortSignal,
): Promise<boolean> {
  return (await (await host.shell(signal)).run(portCheckScript(address, port), { signal })).code === 0
}

/** Returns null if the host has the address, if the address still responds, or if the host has no shell. */
export async function findLostAddress(
  host: Pick<Host, 'shell'>,
  advertised: string,
  port: string,
  signal: AbortSignal,
): Promise<Pick<LostAddress, 'old' | 'now'> | null> {
  if (isIP(advertised) === 0) return null
  const now = findNewAddress(advertised, await readServerAddresses(host, signal))
  return now === null || (await isPortOpen(host, advertised, port, signal)) ? null : { old: advertised, now }
}

/** Empty for the only manager while autolock is on, because Docker's command can then destroy the swarm's state. */
export function listAddressCommands(
  name: string,
  now: string,
  { hasOtherManagers, autolock }: Readonly<Record<'hasOtherManagers' | 'autolock', boolean>>,
): string[] {
  if (!hasOtherManagers) return autolock ? [] : [`# on ${name}`, forceNewCommand(now)]
  return [
    '# on another manager',
    `docker node demote ${name}`,
    `# on ${name}: leave, then rejoin with --advertise-addr ${now}`,
    'docker swarm leave --force',
  ]
}

/** Several commands are not quoted, because they must run on different servers. */
export function describeAddressFix({ name, now, commands }: LostAddress): string {
  const [command, ...others] = commands.filter((line) => !line.startsWith('#'))
  const change =
    command === undefined
      ? `turn autolock off. The Cluster page then shows how to advertise ${now} instead`
      : others.length > 0
        ? `follow the steps on the Cluster page to advertise ${now} instead`
        : `run “${command}” on it`
  return `Give ${name} its old address back, or ${change}.`
}
