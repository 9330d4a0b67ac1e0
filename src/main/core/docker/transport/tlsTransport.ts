// Connects to Docker over TCP with TLS. The server certificate is always verified. A client certificate is
// optional.
import { readFile } from 'node:fs/promises'
import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import tls from 'node:tls'
import { AppError } from '#shared/errors.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import { localNetworkHint } from '../../platform/localNetworkPermission.ts'
import { expandPath } from '../../platform/paths.ts'
import { bareHost, hostAndPort } from '../../dockerEndpoints/endpoint.ts'
import { createEngineLink, type EngineLink } from './engineTransport.ts'
import type { TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import { createSocketTracker } from './socketTracker.ts'

type TlsEndpoint = Extract<Endpoint, { kind: 'tls' }>

/**
 * Throws AppError `tls.fileUnreadable` if a PEM file cannot be read, and `tls.mismatch` if the
 * certificates or the handshake fail. Also throws AppError `docker.unreachable`, `docker.notAnEngine`, `docker.tooOld`
 * or `docker.tooNew`.
 */
export async function openTlsConnection(
  endpoint: TlsEndpoint,
  deps: Pick<TransportDeps, 'homeDir' | 'platform'>,
  signal: AbortSignal,
): Promise<EngineLink> {
  const [ca, cert, key] = await Promise.all([
    readPem('ca', endpoint.ca, deps),
    endpoint.cert === '' ? undefined : readPem('cert', endpoint.cert, deps),
    endpoint.key === '' ? undefined : readPem('key', endpoint.key, deps),
  ])
  const host = bareHost(endpoint.host)
  const address = hostAndPort(host, endpoint.port)
  const secureContext = createSecureContext({ ca, cert, key })
  const sockets = createSocketTracker()
  let secured = false
  const expiryDates = cert === undefined ? [] : [new X509Certificate(cert).validTo]
  const dial = (): tls.TLSSocket => {
    const socket = tls.connect({
      host,
      port: endpoint.port,
      secureContext,
      ...(isIP(host) === 0 ? { servername: host } : {}),
    })
    // Without keepalives, a stream would wait forever for a host that is gone.
    socket.setNoDelay(true).setKeepAlive(true, KEEPALIVE_DELAY_MS)
    // A server without TLS may wait for more data instead of failing. Give the handshake a short timeout of
    // its own, so that the user sees a TLS error instead of the generic connection timeout.
    let handshakeTimer: NodeJS.Timeout | undefined
    socket.once('connect', () => {
      handshakeTimer = setTimeout(
        () => socket.destroy(createHandshakeTimeoutError(address)),
        HANDSHAKE_TIMEOUT_MS,
      )
    })
    socket.once('secureConnect', () => {
      clearTimeout(handshakeTimer)
      secured = true
      expiryDates[1] = socket.getPeerCertificate().valid_to
    })
    socket.once('close', () => clearTimeout(handshakeTimer))
    return sockets.add(socket)
  }
  try {
    return await createEngineLink(
      {
        via: 'tls',
        dial,
        certificateUntil: () => findEarliestDate(expiryDates),
        bytesRead: sockets.bytesRead,
        onLost: () => {},
        close: sockets.destroyAll,
      },
      signal,
    )
  } catch (error) {
    sockets.destroyAll()
    if (signal.aborted) throw error
    throw toTlsError(error, address, { secured, hasCertificate: cert !== undefined }, deps.platform)
  }
}

/**
 * Returns the earliest date as ISO 8601. The input has Node's certificate format: `Jan 31 10:00:00 2026 GMT`.
 */
function findEarliestDate(dates: readonly (string | undefined)[]): string | null {
  const times = dates.flatMap((date) => {
    const time = Date.parse(date ?? '')
    return Number.isNaN(time) ? [] : [time]
  })
  return times.length === 0 ? null : new Date(Math.min(...times)).toISOString()
}

const HANDSHAKE_TIMEOUT_MS = 4000
const KEEPALIVE_DELAY_MS = 50_000

const createHandshakeTimeoutError = (address: string): AppError =>
  new AppError(
    'tls.mismatch',
    `${address} accepted the connection but did not complete the TLS handshake within ${HANDSHAKE_TIMEOUT_MS / 1000} s. The server either does not use TLS or is not responding.`,
  )

async function readPem(
  field: 'ca' | 'cert' | 'key',
  path: string,
  deps: Pick<TransportDeps, 'homeDir'>,
): Promise<Buffer> {
  const file = expandPath(path, deps.homeDir)
  const data = await readFile(file).catch((cause: unknown) => {
    throw new AppError('tls.fileUnreadable', `The file ${file} cannot be read.`, {
      cause,
      details: { path: file },
      field: `endpoint.${field}`,
    })
  })
  if (data.includes('-----BEGIN ')) return data
  throw new AppError('tls.fileUnreadable', `The file ${file} is not in PEM format.`, {
    details: { path: file },
    field: `endpoint.${field}`,
  })
}

function createSecureContext(pem: {
  ca: Buffer
  cert: Buffer | undefined
  key: Buffer | undefined
}): tls.SecureContext {
  try {
    return tls.createSecureContext(pem)
  } catch (cause) {
    const code = cause instanceof Error && 'code' in cause ? String(cause.code) : ''
    const reason = code.includes('KEY_VALUES_MISMATCH')
      ? 'The certificate does not match the key.'
      : 'The certificate or the key is damaged, or the key is encrypted.'
    throw new AppError('tls.mismatch', reason, { cause })
  }
}

function toTlsError(
  cause: unknown,
  address: string,
  { secured, hasCertificate }: { readonly secured: boolean; readonly hasCertificate: boolean },
  platform: NodeJS.Platform,
): unknown {
  if (cause instanceof AppError) return cause
  const error = cause instanceof Error ? cause : new Error(String(cause))
  const code = 'code' in error ? String(error.code) : ''
  const unreachable = (reason: string): AppError =>
    new AppError('docker.unreachable', `${address} ${reason}.`, {
      cause,
      hint: localNetworkHint(cause, platform),
    })
  if (code === 'ECONNREFUSED') return unreachable('refused the connection: nothing is listening on that port')
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return unreachable('cannot be resolved to an address')
  if (code === 'ETIMEDOUT') return unreachable('is not responding')
  if (code === 'EHOSTUNREACH' || code === 'ENETUNREACH')
    return unreachable('is unreachable: no route to host')
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return new AppError(
      'tls.mismatch',
      `The certificate from ${address} was issued for a different hostname.`,
      {
        cause,
      },
    )
  if (code === 'CERT_HAS_EXPIRED')
    return new AppError('tls.mismatch', `The certificate from ${address} has expired.`, { cause })
  if (/SELF_SIGNED|UNABLE_TO_(?:VERIFY|GET_ISSUER)/.test(code))
    return new AppError(
      'tls.mismatch',
      `The certificate from ${address} is not signed by the configured CA.`,
      {
        cause,
      },
    )
  // Detect a server that does not use TLS. Check the message as well as the error code, because Node
  // gives a failed write only the generic code EPROTO.
  if (
    !secured &&
    /wrong.version.number|http.request|packet.length.too.long|unexpected.eof/i.test(
      `${code} ${error.message}`,
    )
  )
    return new AppError('tls.mismatch', `${address} does not use TLS.`, { cause })
  // With TLS 1.3, the server checks the client certificate after the handshake. Some servers reject it by
  // simply disconnecting, so a failure after the handshake also counts as a certificate problem.
  if (secured || /ALERT|ERR_SSL|ERR_TLS|EPROTO|CERT/.test(code))
    return new AppError(
      'tls.mismatch',
      hasCertificate
        ? `${address} rejected the client certificate, or the TLS versions are incompatible.`
        : `${address} requires a client certificate, or the TLS versions are incompatible.`,
      { cause },
    )
  return new AppError('docker.notAnEngine', `${address} closed the connection without responding.`, { cause })
}
