// Verifies the host key and authenticates with one SSH server over an already open socket.
import type { Duplex } from 'node:stream'
import ssh2, { type AnyAuthMethod, type Client, type ServerHostKeyAlgorithm } from 'ssh2'
import { AppError } from '#shared/errors.ts'
import type { KnownAs } from './sshRoute.ts'
import { hostAndPort } from '../dockerEndpoints/endpoint.ts'
import {
  type HostKey,
  parseHostKey,
  keyTypeOf,
  getHostKeyError,
  matchesPin,
  type HostKeyRecord,
} from './hostKeys.ts'
import { batchWrites } from './batchWrites.ts'
import { cacheKeyObjects } from './cacheKeyObjects.ts'
import type { Login } from './sshAuth.ts'

export interface HopLogin {
  readonly host: string
  readonly port: number
  /** The host and port to look up in known_hosts. Differs from `host` and `port` only with HostKeyAlias. */
  readonly knownAs: KnownAs
  readonly user: string
  readonly pinned: string | null
  /** Which host this login is for: 0 is the target, and jump hosts are numbered from 1. */
  readonly index: number
  readonly record: HostKeyRecord
  readonly login: Login
}

/** After this time, the login fails if the server has sent data but no valid SSH banner. */
const BANNER_TIMEOUT_MS = 6000

/** A server that rejects too many keys disconnects at once. A later disconnect is its LoginGraceTime. */
const STALLED_AFTER_MS = 20_000

export const ALGORITHM_HINT =
  'In the server’s sshd_config, allow curve25519-sha256 in KexAlgorithms and aes256-gcm@openssh.com in Ciphers.'

/**
 * Thrown if the server's host key does not match the pinned fingerprint. The fingerprint may belong to another
 * of the server's keys, so the caller retries with the other key types.
 */
export class KeyTypeMismatchError extends Error {
  readonly keyType: string
  readonly hostKeyError: AppError
  constructor(keyType: string, hostKeyError: AppError) {
    super('unexpected host key type')
    this.keyType = keyType
    this.hostKeyError = hostKeyError
  }
}

/**
 * Performs the handshake and authenticates. Destroys the socket on failure.
 * @param onHostKey called with the verified host key
 * @throws KeyTypeMismatchError if the caller should retry with another host key type
 * @throws AppError `ssh.hostKey*`, `ssh.authFailed` or `ssh.protocol`. Errors from `hop.login` are passed on.
 */
export function logIn(
  hop: HopLogin,
  sock: Duplex,
  algorithms: readonly ServerHostKeyAlgorithm[],
  signal: AbortSignal,
  onHostKey: (key: HostKey) => void,
): Promise<Client> {
  const client = new ssh2.Client()
  const address = hostAndPort(hop.host, hop.port, 22)
  let hostKeyError: AppError | KeyTypeMismatchError | null = null
  let authenticating = false
  let respondedAtMs = Date.now()
  const getSilenceMs = () => (authenticating ? Date.now() - respondedAtMs : null)
  const { firstLine, hasGreeted } = captureGreeting(sock)
  batchWrites(sock)
  return new Promise<Client>((resolve, reject) => {
    let settled = false
    const fail = (error: unknown): void => {
      if (settled) return
      settled = true
      clearTimeout(bannerTimer)
      signal.removeEventListener('abort', onAbort)
      hop.login.canceled.removeEventListener('abort', onCanceled)
      client.destroy()
      sock.destroy()
      reject(error instanceof Error ? error : new Error(String(error)))
    }
    const onAbort = (): void => fail(signal.reason)
    const onCanceled = (): void => fail(hop.login.canceled.reason)

    // This timer fails the login if the server sends something other than an SSH banner, because ssh2 would
    // wait forever. A silent server or a slow key exchange is handled by the overall connection timeout.
    const bannerTimer = setTimeout(() => {
      if ('bytesRead' in sock && sock.bytesRead !== 0 && !hasGreeted())
        fail(toSshError(new Error('no greeting'), null, hop, address, firstLine()))
    }, BANNER_TIMEOUT_MS)
    client.on('handshake', () => {
      clearTimeout(bannerTimer)
      authenticating = true
      cacheKeyObjects(client)
    })
    // ssh2 may emit several errors for one failure, and only the first is reported. SSH agent errors are
    // ignored, because other credentials may still work.
    client.on('error', (error) => {
      if (error.level === 'agent') return
      fail(hostKeyError ?? toSshError(error, getSilenceMs(), hop, address, firstLine()))
    })
    client.on('close', () =>
      fail(hostKeyError ?? toSshError(new Error('closed'), getSilenceMs(), hop, address, firstLine())),
    )
    client.on('change password', () =>
      fail(
        new AppError(
          'ssh.authFailed',
          `The password for ${hop.user}@${address} has expired. Change it on the server first.`,
        ),
      ),
    )
    client.on('ready', () => {
      settled = true
      signal.removeEventListener('abort', onAbort)
      resolve(client)
    })
    signal.addEventListener('abort', onAbort, { once: true })
    hop.login.canceled.addEventListener('abort', onCanceled, { once: true })
    if (signal.aborted) return onAbort()
    try {
      client.connect({
        sock,
        username: hop.user,
        readyTimeout: 0, // Disabled, because the caller has a timeout that pauses during prompts.
        // Like TCP, wait 15 minutes before giving up on an unresponsive server, so that terminals survive
        // short outages. For Docker requests, a separate heartbeat detects outages sooner.
        keepaliveInterval: 15_000,
        keepaliveCountMax: 60,
        strictVendor: false,
        agentForward: false,
        algorithms: { serverHostKey: [...algorithms] },
        hostVerifier: (raw: Buffer) => {
          const key = parseHostKey(raw)
          hostKeyError = checkHostKey(hop, key)
          if (hostKeyError === null) onHostKey(key)
          return hostKeyError === null
        },
        authHandler: (accepted, partial, next) => {
          respondedAtMs = Date.now()
          const offer = (method: AnyAuthMethod | false): void => {
            // No methods are left. ssh2 documents `next(false)` for this, but its types do not allow that call.
            if (method === false) fail(hop.login.getError())
            else if (!settled) next(method)
          }
          const method = hop.login.next(accepted, partial ?? false)
          if (method instanceof Promise) method.then(offer).catch(fail)
          else offer(method)
        },
      })
    } catch (error) {
      fail(error)
    }
  })
}

/** Returns null if the key is trusted. */
export function checkHostKey(hop: HopLogin, key: HostKey): AppError | KeyTypeMismatchError | null {
  const keyError = getHostKeyError(key, hop.record, { ...hop.knownAs, pinned: hop.pinned })
  if (!keyError) return null
  const details = { ...keyError.details, hop: hop.index }
  const hopError = AppError.fromData({ ...keyError.toData(), details })
  const mayHaveOtherKey = hop.pinned === null ? hop.record.isPinnedElsewhere : !matchesPin(hop.pinned, key)
  const shouldTryOtherType = mayHaveOtherKey && hop.record.verdict(key).kind === 'unknown'
  return shouldTryOtherType ? new KeyTypeMismatchError(key.type, hopError) : hopError
}

export const withoutKeyTypes = (
  algorithms: readonly ServerHostKeyAlgorithm[],
  types: ReadonlySet<string>,
): ServerHostKeyAlgorithm[] => algorithms.filter((algorithm) => !types.has(keyTypeOf(algorithm)))

/** Captures the printable part of the first line that a server sends before or instead of its SSH banner. */
function captureGreeting(sock: Duplex): {
  readonly firstLine: () => string
  readonly hasGreeted: () => boolean
} {
  let text = ''
  const onData = (chunk: Buffer): void => {
    text += chunk.toString('latin1')
    if (text.length > 200) sock.off('data', onData)
  }
  // Wait until ssh2 adds its 'data' listener. Listening earlier would start the stream, and ssh2 would miss
  // data.
  const onNewListener = (event: string): void => {
    if (event !== 'data') return
    sock.off('newListener', onNewListener)
    sock.on('data', onData)
  }
  sock.on('newListener', onNewListener)
  const firstLine = (): string => {
    const [line = ''] = text.split(/[\r\n]/)
    return line.startsWith('SSH-')
      ? ''
      : line
          .replace(/[^ -~]/g, '')
          .slice(0, 120)
          .trim()
  }
  return { firstLine, hasGreeted: () => /^SSH-/m.test(text) }
}

/** @param silenceMs the time since the server's last response. Null before the key exchange has finished. */
function toSshError(
  error: Error & { level?: string; code?: unknown },
  silenceMs: number | null,
  hop: HopLogin,
  address: string,
  firstLine: string,
): AppError {
  const text = error.message
  if (error.level === 'client-authentication') return hop.login.getError()
  // A silent disconnect has two possible causes: the server rejected too many keys, or it accepted a key but
  // is still booting. The number of rejected keys shows which.
  if (
    /too many authentication failures/i.test(text) ||
    (silenceMs !== null && silenceMs < STALLED_AFTER_MS && hop.login.countRejectedKeys() > 2)
  )
    return hop.login.getError(true)
  if (silenceMs !== null)
    return new AppError(
      'ssh.authFailed',
      `${address} closed the connection while Swarmdeck was logging in as ${hop.user}.`,
      {
        ...(silenceMs >= STALLED_AFTER_MS && {
          hint: `The login stalled for ${Math.round(silenceMs / 1000)} seconds, so your credentials may be valid. Try again.`,
        }),
        cause: error,
        details: { hop: hop.index, undecided: true },
      },
    )
  // OpenSSH 9.8 and later send this text to clients that are temporarily blocked (PerSourcePenalties).
  const isBlocked = /^Not allowed at this time/i.test(firstLine)
  const hungUp = !isBlocked && /closed|lost before handshake|ECONNRESET/i.test(text)
  const lacksAlgorithm = /no matching (?!host key)/i.test(text)
  const reason =
    firstLine !== ''
      ? `the server responded with "${firstLine}"`
      : hungUp
        ? 'the server accepted the connection and closed it immediately'
        : /no matching/i.test(text)
          ? `no common algorithm (${text})`
          : 'the service on that port is not an SSH server'
  return new AppError('ssh.protocol', `Could not start an SSH session with ${address}: ${reason}.`, {
    cause: error,
    details: { hop: hop.index, hungUp, ...(lacksAlgorithm && { lacksAlgorithm }) },
    ...(lacksAlgorithm && { hint: ALGORITHM_HINT }),
    ...(isBlocked && {
      hint: 'The SSH server has temporarily blocked your address after failed logins. Check your credentials, wait a few minutes and try again.',
    }),
  })
}
