// Requests an app's URL from this computer, as a browser would.
import { lookup as lookUp, type LookupAddress } from 'node:dns'
import http, { type IncomingMessage } from 'node:http'
import https from 'node:https'
import { TLSSocket } from 'node:tls'
import { promisify } from 'node:util'
import { z } from 'zod'
import { formatList } from '../../core/actions/consequence.ts'

const TIMEOUT_MS = 8000
const errorWithCode = z.object({ code: z.string() })

export interface Certificate {
  readonly trusted: boolean
  readonly subject: string
  readonly issuer: string
  readonly validTo: Date
  readonly fingerprint: string
}

export type ProbeResult =
  /** DNS lookups do not work on this computer. */
  | { readonly kind: 'dns' }
  | { readonly kind: 'noRecord' }
  | { readonly kind: 'refused' | 'silent' | 'unreachable'; readonly address: string }
  | {
      readonly kind: 'answer'
      readonly address: string
      readonly code: number
      /** True for Traefik's "404 page not found" response to an unknown route. Other Go servers send the same text. */
      readonly isPlain404: boolean
      /** Null over HTTP. */
      readonly certificate: Certificate | null
    }

export interface ProbeOptions {
  readonly resolve?: (host: string) => Promise<LookupAddress>
  /** Connect to this address instead of resolving the hostname. */
  readonly at?: string | undefined
}

/** Sends one GET without following redirects. Rejects only if `signal` is aborted. */
export async function probeSite(
  url: string,
  { resolve = promisify(lookUp), at }: ProbeOptions,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const { hostname, host, port, protocol, pathname } = new URL(url)
  let address = at ?? ''
  try {
    if (at === undefined) address = (await resolve(hostname)).address
  } catch (error) {
    const code = errorWithCode.safeParse(error).data?.code
    return { kind: code === 'ENOTFOUND' || code === 'ENODATA' ? 'noRecord' : 'dns' }
  }
  const deadline = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)])
  try {
    const secure = protocol === 'https:'
    const request = (secure ? https : http).get({
      host: address,
      port: port || (secure ? 443 : 80),
      path: pathname,
      headers: { host },
      signal: deadline,
      agent: false,
      // Accept invalid certificates so that both the certificate problem and the response can be reported.
      ...(secure ? { servername: hostname, rejectUnauthorized: false } : {}),
    })
    const response = await new Promise<IncomingMessage>((done, fail) => {
      request.on('response', done).on('error', fail)
    })
    const certificate = response.socket instanceof TLSSocket ? certificateOf(response.socket) : null
    const code = response.statusCode ?? 0
    const isPlain404 = code === 404 && (await readFirstChunk(response)).trim() === '404 page not found'
    response.destroy()
    return { kind: 'answer', address, code, isPlain404, certificate }
  } catch (error) {
    signal.throwIfAborted()
    if (deadline.aborted) return { kind: 'silent', address }
    const code = errorWithCode.safeParse(error).data?.code
    return { kind: code === 'ECONNREFUSED' ? 'refused' : 'unreachable', address }
  }
}

async function readFirstChunk(response: IncomingMessage): Promise<string> {
  for await (const chunk of response) return String(chunk)
  return ''
}

function certificateOf(socket: TLSSocket): Certificate {
  const { subject, issuer, valid_to: validTo, fingerprint256: fingerprint } = socket.getPeerCertificate()
  return {
    trusted: socket.authorized,
    subject: formatList([subject?.CN ?? []].flat()),
    issuer: formatList([issuer?.O ?? issuer?.CN ?? []].flat()),
    validTo: new Date(validTo),
    fingerprint,
  }
}
