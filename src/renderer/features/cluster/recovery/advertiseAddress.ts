import type { Connection } from '#shared/model/connection.ts'
import { isLoopbackHost } from '#shared/util/loopback.ts'

/**
 * Suggests the address that a node should advertise to the swarm. The first choice is the address that
 * Swarmdeck connects to. If that is not one of the host's own addresses (for example, behind NAT), the first
 * of `hostAddresses` is used. Returns an empty string if there is no suitable address.
 * @param hostAddresses The host's IP addresses, best candidate first. Empty if unknown.
 */
export function suggestAdvertiseAddress(
  { endpoint }: Pick<Connection, 'endpoint'>,
  hostAddresses: readonly string[],
): string {
  const connectionHost = endpoint.kind === 'ssh' || endpoint.kind === 'tls' ? endpoint.host : ''
  if (hostAddresses.length > 0)
    return hostAddresses.includes(connectionHost) ? connectionHost : (hostAddresses[0] ?? '')
  return isIpAddress(connectionHost) && !isLoopbackHost(connectionHost) ? connectionHost : ''
}

/** Matches an IPv4 or IPv6 address. An IPv6 address may be enclosed in brackets. */
const isIpAddress = (host: string): boolean =>
  /^\d{1,3}(\.\d{1,3}){3}$/.test(host) || /^\[?[0-9a-f:]*:[0-9a-f:.]*\]?$/i.test(host)

/** Strips the port from `10.0.0.11:2377` or `[fd00::1]:2377`. */
export function hostOf(address: string): string {
  const bracketed = /^\[(.+)\](?::\d+)?$/.exec(address)
  if (bracketed !== null) return bracketed[1] ?? address
  return address.split(':').length === 2 ? (address.split(':', 1)[0] ?? address) : address
}
