// Requests a URL from a manager, because the sites behind a bastion may be unreachable from this computer.
import { isIP } from 'node:net'
import { duplexPair, type Duplex } from 'node:stream'
import { z } from 'zod'
import { shellLine } from '../../../../shared/text/shellQuote.ts'
import { bareHost } from '../../../core/endpoints/endpoint.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { probeSite, resolveLocally, type ProbeOptions, type ProbeResult } from './probeSite.ts'

const LOOKUP_TIMEOUT_MS = 4000
/** SSH_OPEN_CONNECT_FAILED: the server tried to connect. Any other failure says nothing about the site. */
const connectFailure = z.object({ cause: z.object({ reason: z.literal(2), message: z.string() }) })

export async function probeThroughSsh(
  host: Pick<Host, 'shell' | 'connect'>,
  url: string,
  options: ProbeOptions,
  signal: AbortSignal,
): Promise<ProbeResult> {
  // The SSH server could resolve the name itself, but then the address could not be validated first.
  const resolve = async (name: string) => {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(LOOKUP_TIMEOUT_MS)])
    const output = await host
      .shell(limit)
      .then((shell) => shell.run(shellLine(['getent', 'ahosts', name]), { signal: limit }))
      .catch(() => null)
    const addresses = (output?.stdout ?? '').split(/\s+/).filter((word) => isIP(word) !== 0)
    const address = addresses.find((each) => isIP(each) === 4) ?? addresses[0]
    if (address !== undefined) return { address }
    return (options.resolve ?? resolveLocally)(name).catch((error: unknown) => {
      // getent exits with 2 for an unknown name. Otherwise, the name may still exist behind the bastion.
      throw output?.code === 2 ? error : new Error('The manager could not look up the name.')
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
  if (result.kind === 'answer' || result.kind === 'blocked' || isAddress) return result
  // A server behind NAT often cannot reach its own public address, although visitors can.
  const direct = await probeSite(url, options, signal)
  return direct.kind === 'answer' ? direct : result
}

/** Destroying an SSH channel waits for the peer, but a timeout must end the request immediately. */
function toSocket(channel: Duplex): Duplex {
  const [socket, peer] = duplexPair()
  peer.on('error', () => socket.destroy())
  channel.on('error', () => socket.destroy())
  channel.pipe(peer).pipe(channel)
  return socket.once('close', () => channel.unpipe(peer).resume().destroy())
}
