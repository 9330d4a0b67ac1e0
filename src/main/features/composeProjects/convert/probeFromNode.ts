// Checks from a node whether a port or URL responds. Loopback ports are reachable only from there.
import { once } from 'node:events'
import { duplexPair, type Duplex } from 'node:stream'
import { shellLine } from '#shared/text/shellQuote.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Shell } from '#core/hosts/host.ts'
import { probeSite } from '../../siteChecks/index.ts'

const CONNECT_TIMEOUT_MS = 30_000
/** docker-proxy and the relay accept any connection. If the app is gone, they close it within three seconds. */
const STAYS_OPEN_MS = 4000

/** From worst to best. */
export const RANK = { none: 0, open: 1, serverError: 2, noRoute: 3, notFound: 4, rejected: 5, ok: 6 } as const

export interface Probe {
  readonly address: string
  readonly port: number
  /** Without a URL, the probe only connects. */
  readonly url?: string
}

/** Throws if the check could not run. */
export async function probeFromNode(shell: Shell, probe: Probe, signal: AbortSignal) {
  const finished = new AbortController()
  const limit = AbortSignal.any([withTimeout(signal, CONNECT_TIMEOUT_MS), finished.signal])
  const [socket, peer] = duplexPair()
  try {
    const output = shell.bytes(connectScript(probe), { signal: limit, input: peer })[Symbol.asyncIterator]()
    const first = await output.next()
    if (first.done === true) return { rank: RANK.none, text: 'connection refused' }
    const forward = async () => {
      if (first.value.length > 1) peer.write(first.value.subarray(1))
      for (let next = await output.next(); next.done !== true; next = await output.next())
        peer.write(next.value)
      peer.end()
    }
    const response = probe.url === undefined ? listen(socket, limit) : request(socket, probe.url, limit)
    return await Promise.race([response, forward().then(async () => response)])
  } finally {
    finished.abort()
  }
}

/** Prints `+`, then connects stdin and stdout to the port. Many SSH servers do not allow port forwarding. */
const connectScript = ({ address, port }: Probe) => `${shellLine(['set', '--', address, String(port)])}
if command -v bash >/dev/null; then bash -c 'exec 3<>"/dev/tcp/$0/$1" 4<&0 || exit; printf +
  cat <&3 & reader=$!; { cat <&4 >&3; kill $reader; } >/dev/null 2>&1 & wait $reader; kill $!' "$@"
elif command -v nc >/dev/null; then printf +; nc "$@"
else echo 'neither bash nor nc is installed' >&2; exit 1; fi; true`

const listen = (socket: Duplex, signal: AbortSignal) =>
  Promise.race([
    once(socket, 'data').then(() => ({ rank: RANK.ok, text: 'greeting' })),
    once(socket, 'end').then(() => ({ rank: RANK.none, text: 'connection closed' })),
    pause(STAYS_OPEN_MS, signal).then(
      () => (signal.throwIfAborted(), { rank: RANK.open, text: 'no response' }),
    ),
  ])

async function request(socket: Duplex, url: string, signal: AbortSignal) {
  const options = { at: '127.0.0.1', connect: async () => socket, followsRedirects: false }
  const result = await probeSite(url, options, signal)
  if (result.kind !== 'answer') return { rank: RANK.none, text: 'no response' }
  const { code, isPlain404 } = result
  const kind = code >= 500 ? 'serverError' : code === 404 ? 'notFound' : code >= 400 ? 'rejected' : 'ok'
  return { rank: RANK[isPlain404 ? 'noRoute' : kind], text: `HTTP ${code}` }
}
