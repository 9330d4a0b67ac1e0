// Warns about a site that works over IPv4, but not at the address of its AAAA record.
import { once } from 'node:events'
import net from 'node:net'
import { MINUTE_MS } from '#shared/util/unitSizes.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { isWorking, type ProbeResult } from './probeSite.ts'

const GREETING_TIMEOUT_MS = 3000
/** Frequent connections would trigger `ufw limit` or fail2ban. */
const GREETING_CACHE_MS = 15 * MINUTE_MS
const greetings = new Map<string, Promise<boolean>>()

export const IPV6_WARNING = {
  status: 'warn',
  cause: 'dns',
  text: 'Does not work over IPv6',
  hint: 'Allow the port in the firewall, or correct or remove the AAAA record.',
} as const

/** @param request requests the site at its IPv6 address */
export async function failsOverIpv6(request: () => Promise<ProbeResult>, sshPort: number): Promise<boolean> {
  const first = await request()
  if (isWorking(first) || !('address' in first)) return false
  // A broken router or a VPN can drop, refuse or even accept every IPv6 connection. Only data from the server
  // proves that this computer is not at fault.
  if (first.kind !== 'answer' && !(await sendsGreeting(first.address, sshPort))) return false
  return !isWorking(await request())
}

function sendsGreeting(host: string, port: number): Promise<boolean> {
  const key = `${host} ${port}`
  const cached = greetings.get(key)
  if (cached !== undefined) return cached
  const socket = net.connect({ host, port })
  const greeting = once(socket, 'data', { signal: abortAfter(GREETING_TIMEOUT_MS) })
    .then(Boolean, () => false)
    .finally(() => socket.destroy())
  greetings.set(key, greeting)
  setTimeout(() => greetings.delete(key), GREETING_CACHE_MS).unref()
  return greeting
}
