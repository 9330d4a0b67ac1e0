// Requests a URL and reports the status and certificate. The response body is never returned.
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import http, { type IncomingMessage } from 'node:http'
import net from 'node:net'
import type { Duplex } from 'node:stream'
import tls, { TLSSocket } from 'node:tls'
import { z } from 'zod'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import { bareHost } from '#core/dockerEndpoints/endpoint.ts'
import { isBlockedAddress } from './blockedAddress.ts'

const TIMEOUT_MS = 8000
const MAX_REDIRECTS = 10
const MAX_HEADER_BYTES = 64 * 1024
const errorWithCode = z.object({ code: z.string() })

export interface Certificate {
  readonly trusted: boolean
  readonly matchesHost?: boolean
  readonly subject: string
  readonly names?: string[]
  readonly issuer: string
  readonly validFrom?: Date
  readonly validTo: Date
  readonly fingerprint: string
}

export type ProbeResult =
  /** DNS lookups do not work on this computer. */
  | { readonly kind: 'dns' }
  | { readonly kind: 'noRecord' }
  /** This computer has no route to the address, or the SSH connection cannot forward the request. */
  | { readonly kind: 'offline' }
  /** No request was sent, because the address is not allowed. */
  | { readonly kind: 'blocked' }
  /**
   * `silent` means that connecting timed out. `stalled` means that the connection succeeded, but the response
   * timed out. `clientCertificate` means that the server requires one.
   */
  | {
      readonly kind: 'refused' | 'silent' | 'stalled' | 'unreachable' | 'handshake' | 'clientCertificate'
      readonly address: string
      /** The port that failed, if a redirect led to it. */
      readonly port?: string
    }
  | {
      readonly kind: 'answer'
      readonly address: string
      readonly code: number
      readonly responseMs?: number
      /**
       * True if the response is the plain "404 page not found" text that Traefik sends for an unknown route.
       * Other Go servers send the same text.
       */
      readonly isPlain404: boolean
      readonly isRedirectLoop?: boolean
      /** True if the response asks for a password with Traefik's default realm. */
      readonly hasTraefikRealm?: boolean
      /** Null if the URL uses plain HTTP. */
      readonly certificate: Certificate | null
    }

export interface ProbeOptions {
  readonly resolve?: ((host: string) => Promise<{ readonly address: string }>) | undefined
  /** Connect to this address instead of resolving the hostname. */
  readonly at?: string | undefined
  /** Opens the TCP connection. By default, this computer connects directly. */
  readonly connect?: (address: string, port: number, signal: AbortSignal) => Promise<Duplex>
  readonly blocksLoopback?: boolean
  readonly followsRedirects?: boolean
}

/** Prefers IPv4, because many networks resolve IPv6 addresses that they cannot reach. */
export const resolveLocally = (host: string, family = 0) => lookup(host, { family, order: 'ipv4first' })

/** Returns null if the lookup times out. */
const resolveWithTimeout = (host: string, resolve: ProbeOptions['resolve'] = resolveLocally) =>
  Promise.race([resolve(host), once(abortAfter(TIMEOUT_MS), 'abort').then(() => null)])

/** Whether the site responded without a server error. */
export const isWorking = (probe: ProbeResult): boolean =>
  probe.kind === 'answer'
    ? probe.code < 500 && !probe.isPlain404 && probe.isRedirectLoop !== true
    : probe.kind === 'clientCertificate'

export const hasResponded = ({ kind }: ProbeResult): boolean =>
  kind === 'answer' || kind === 'clientCertificate'

export const portOf = ({ port, protocol }: URL): string => port || (protocol === 'https:' ? '443' : '80')

/** Sends a GET without credentials, and follows redirects on the same host. Rejects only if `signal` is aborted. */
export async function probeSite(
  url: string,
  { resolve, at, connect, blocksLoopback = false, followsRedirects = true }: ProbeOptions,
  signal: AbortSignal,
): Promise<ProbeResult> {
  signal.throwIfAborted()
  let target = new URL(url)
  const name = bareHost(target.hostname)
  let address = at ?? name
  try {
    if (at === undefined && net.isIP(name) === 0) {
      const found = await resolveWithTimeout(name, resolve)
      if (found === null) return { kind: 'dns' }
      address = found.address
    }
  } catch (error) {
    const code = errorWithCode.safeParse(error).data?.code
    return { kind: code === 'ENOTFOUND' || code === 'ENODATA' ? 'noRecord' : 'dns' }
  }
  // Validate the resolved IP address and connect to that same address. A second DNS lookup could return a
  // different address.
  if (isBlockedAddress(address, blocksLoopback)) return { kind: 'blocked' }
  // Some apps set a cookie and redirect to the same page. Without the cookie, that would look like a loop.
  const cookies = new Map<string, string>()
  let certificate: Certificate | null = null
  for (let redirects = 0; ; redirects += 1) {
    const { result, location } = await sendRequest(target, address, cookies, connect, signal)
    if (result.kind !== 'answer')
      return redirects > 0 && 'address' in result ? { ...result, port: portOf(target) } : result
    certificate ??= result.certificate
    const next = location === undefined || !followsRedirects ? null : URL.parse(location, target.href)
    if (next?.hostname !== target.hostname || !/^https?:$/.test(next.protocol))
      return { ...result, certificate }
    if (redirects === MAX_REDIRECTS) return { ...result, certificate, isRedirectLoop: true }
    target = next
  }
}

/** Adds the cookies that the response sets to `cookies`. */
async function sendRequest(
  url: URL,
  address: string,
  cookies: Map<string, string>,
  connect: ProbeOptions['connect'],
  signal: AbortSignal,
): Promise<{ readonly result: ProbeResult; readonly location?: string | undefined }> {
  const name = bareHost(url.hostname)
  const timeout = abortAfter(TIMEOUT_MS)
  const deadline = AbortSignal.any([signal, timeout])
  const startedAt = performance.now()
  let tunnel: Duplex | undefined
  let isConnected = false
  try {
    const secure = url.protocol === 'https:'
    const target = { host: address, port: Number(portOf(url)) }
    tunnel = await connect?.(address, target.port, deadline)
    // Accept invalid certificates so that both the certificate problem and the response can be reported.
    const tlsOptions = {
      ...target,
      socket: tunnel,
      rejectUnauthorized: false,
      ...(net.isIP(name) === 0 && { servername: name }),
    }
    const request = http.get({
      path: url.pathname + url.search,
      headers: {
        host: url.host,
        'user-agent': 'Swarmdeck site check',
        ...(cookies.size > 0 && { cookie: [...cookies.values()].join('; ') }),
      },
      signal: deadline,
      // Accept large headers and lines that end in LF instead of CRLF, as browsers do. The lenient parser is safe
      // here, because the connection is never reused.
      insecureHTTPParser: true,
      maxHeaderSize: MAX_HEADER_BYTES,
      createConnection: () => (secure ? tls.connect(tlsOptions) : (tunnel ?? net.connect(target))),
    })
    isConnected = tunnel !== undefined
    request.on('socket', (socket) => socket.once('connect', () => (isConnected = true)))
    const response = await new Promise<IncomingMessage>((done, fail) => {
      // Treat `close` as a failure too, because a protocol upgrade emits neither `response` nor `error`.
      request.on('response', done).on('error', fail).on('close', fail)
    })
    const responseMs = Math.round(performance.now() - startedAt)
    const certificate = response.socket instanceof TLSSocket ? certificateOf(response.socket, name) : null
    const code = response.statusCode ?? 0
    const isPlain404 = code === 404 && (await readFirstChunk(response)).trim() === '404 page not found'
    response.destroy()
    const { location, 'set-cookie': newCookies = [], 'www-authenticate': challenge = '' } = response.headers
    for (const [pair = ''] of newCookies.map((each) => each.split(';')))
      cookies.set(pair.replace(/=.*/, ''), pair)
    const realm = code === 401 && challenge.includes('realm="traefik"') && { hasTraefikRealm: true }
    return {
      result: { kind: 'answer', address, code, responseMs, isPlain404, certificate, ...realm },
      location: code >= 300 && code < 400 ? location : undefined,
    }
  } catch (error) {
    signal.throwIfAborted()
    if (timeout.aborted) return { result: { kind: isConnected ? 'stalled' : 'silent', address } }
    return { result: toFailure(errorWithCode.safeParse(error).data?.code ?? '', address) }
  } finally {
    tunnel?.destroy()
  }
}

function toFailure(code: string, address: string): ProbeResult {
  if (code === 'ENETUNREACH' || code === 'ENETDOWN') return { kind: 'offline' }
  if (code.endsWith('_ALERT_CERTIFICATE_REQUIRED')) return { kind: 'clientCertificate', address }
  if (code === 'EPROTO' || code.startsWith('ERR_SSL_')) return { kind: 'handshake', address }
  return { kind: code === 'ECONNREFUSED' ? 'refused' : 'unreachable', address }
}

async function readFirstChunk(response: IncomingMessage): Promise<string> {
  for await (const chunk of response) return String(chunk)
  return ''
}

function certificateOf(socket: TLSSocket, host: string): Certificate {
  const peer = socket.getPeerCertificate()
  const { subject, issuer, valid_from: validFrom, valid_to: validTo, fingerprint256: fingerprint } = peer
  return {
    trusted: socket.authorized,
    matchesHost: tls.checkServerIdentity(host, peer) === undefined,
    subject: formatList([subject?.CN ?? []].flat()),
    names: (peer.subjectaltname ?? '')
      .split(', ')
      .flatMap((name) => /^(?:DNS|IP Address):(.+)/.exec(name)?.[1] ?? []),
    issuer: formatList([issuer?.O ?? issuer?.CN ?? []].flat()),
    validFrom: new Date(validFrom),
    validTo: new Date(validTo),
    fingerprint,
  }
}
