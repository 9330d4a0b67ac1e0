// Sends an HTTP request through the SSH connection to a manager, because sites behind a bastion may be
// unreachable from this computer.
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { z } from 'zod'
import { shellLine } from '#shared/text/shellQuote.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { bareHost } from '#core/dockerEndpoints/endpoint.ts'
import type { Host } from '#core/hosts/host.ts'
import { toSocket } from '#core/platform/toSocket.ts'
import { hasResponded, probeSite, resolveLocally, type ProbeOptions, type ProbeResult } from './probeSite.ts'

const LOOKUP_TIMEOUT_MS = 4000
/**
 * Matches SSH_OPEN_CONNECT_FAILED, which means that the SSH server could not connect to the site. Other SSH
 * errors do not show whether the site is down.
 */
const connectFailure = z.object({ cause: z.object({ reason: z.literal(2), message: z.string() }) })

export async function probeThroughSsh(
  host: Pick<Host, 'shell' | 'connect'>,
  url: string,
  options: ProbeOptions,
  signal: AbortSignal,
): Promise<ProbeResult> {
  // Resolve the hostname before connecting, so that the IP address can be validated. If the hostname were
  // passed to SSH port forwarding, Swarmdeck would never see the address.
  const resolve = async (name: string) => {
    const limit = withTimeout(signal, LOOKUP_TIMEOUT_MS)
    const output = await host
      .shell(limit)
      .then((shell) => shell.run(shellLine(['getent', 'ahosts', name]), { signal: limit }))
      .catch(() => null)
    const addresses = (output?.stdout ?? '').split(/\s+/).filter((word) => isIP(word) !== 0)
    const address = addresses.find((each) => isIP(each) === 4) ?? addresses[0]
    if (address !== undefined) return { address }
    return (options.resolve ?? resolveLocally)(name).catch((error: unknown) => {
      // A failed local lookup is inconclusive, because the name may exist only in the manager's network.
      // Report it only if the manager could not find the name either (getent exit code 2).
      throw output?.code === 2 ? error : new Error('The manager could not resolve the hostname.')
    })
  }
  const connect = async (address: string, port: number, limit: AbortSignal): Promise<Duplex> => {
    try {
      if (host.connect === undefined) throw new Error('The host cannot forward connections.')
      return toSocket(await host.connect(address, port, limit))
    } catch (cause) {
      const message = connectFailure.safeParse(cause).data?.cause.message
      const code =
        message === undefined ? 'ENETDOWN' : /refused/i.test(message) ? 'ECONNREFUSED' : 'EHOSTUNREACH'
      throw Object.assign(new Error('The connection could not be forwarded.', { cause }), { code })
    }
  }
  const result = await probeSite(url, { ...options, resolve, connect }, signal)
  const isAddress = options.at !== undefined || isIP(bareHost(new URL(url).hostname)) !== 0
  if (hasResponded(result) || result.kind === 'blocked' || isAddress) return result
  // Also try from this computer. A server behind NAT often cannot reach its own public address, although
  // visitors can.
  const direct = await probeSite(url, options, signal)
  return hasResponded(direct) ? direct : result
}
