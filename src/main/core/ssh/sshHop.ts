// Verifies the host key and authenticates with one SSH server over an already open socket.
import type { Duplex } from 'node:stream'
import ssh2, { type AnyAuthMethod, type Client, type ServerHostKeyAlgorithm } from 'ssh2'
import { AppError } from '../../../shared/errors.ts'
import type { KnownAs } from './configuredWay.ts'
import { hostAndPort } from '../endpoints/endpoint.ts'
import { type HostKey, hostKeyOf, keyTypeOf, refuseHostKey, samePin, type HostKeyRecord } from './hostKeys.ts'
import { keepKeyObjects } from './packetKeys.ts'
import type { Login } from './sshAuth.ts'

export interface HopLogin {
  readonly host: string
  readonly port: number
  /** The host and port to look up in known_hosts. Differs from the above only with HostKeyAlias. */
  readonly knownAs: KnownAs
  readonly user: string
  readonly pinned: string | null
  /** Position in the endpoint: 0 is the target, 1… the jump hosts. */
  readonly index: number
  readonly record: HostKeyRecord
  readonly login: Login
}

/** A server that sends something has this long to identify itself as an SSH server. */
const greetingMs = 6000

/** Thrown internally if the pinned key may be of another type. The handshake is retried without this type. */
export class OtherKeyType extends Error {
  readonly keyType: string
  readonly refusal: AppError
  constructor(keyType: string, refusal: AppError) {
    super('unexpected host key type')
    this.keyType = keyType
    this.refusal = refusal
  }
}

/**
 * Performs the handshake and authenticates. Destroys the socket on failure.
 * @param onHostKey called with the verified host key
 * @throws AppError ssh.hostKey…, ssh.authFailed, ssh.protocol or an error from the login; KeyTypeMismatchError
 */
export function logIn(
  hop: HopLogin,
  sock: Duplex,
  algorithms: readonly ServerHostKeyAlgorithm[],
  signal: AbortSignal,
  onHostKey: (key: HostKey) => void,
): Promise<Client> {
  const client = new ssh2.Client()
  const where = hostAndPort(hop.host, hop.port, 22)
  let refusal: AppError | OtherKeyType | null = null
  let authenticating = false
  const { said, hasGreeted } = firstWords(sock)
  return new Promise<Client>((resolve, reject) => {
    let settled = false
    const fail = (error: unknown): void => {
      if (settled) return
      settled = true
      clearTimeout(greeting)
      signal.removeEventListener('abort', onAbort)
      hop.login.givenUp.removeEventListener('abort', onGivenUp)
      client.destroy()
      sock.destroy()
      reject(error instanceof Error ? error : new Error(String(error)))
    }
    const onAbort = (): void => fail(signal.reason)
    const onGivenUp = (): void => fail(hop.login.givenUp.reason)

    // ssh2 would wait forever for a non-SSH server to send a banner. The attempt timeout covers silent servers
    // and slow key exchanges.
    const greeting = setTimeout(() => {
      if ('bytesRead' in sock && sock.bytesRead !== 0 && !hasGreeted())
        fail(meaning(new Error('no greeting'), false, hop, where, said()))
    }, greetingMs)
    client.on('handshake', () => {
      clearTimeout(greeting)
      authenticating = true
      keepKeyObjects(client)
    })
    // ssh2 may emit several errors for one failure, plus one per unresponsive agent. Use the first fatal one.
    client.on('error', (error) => {
      if (error.level === 'agent') return
      fail(refusal ?? meaning(error, authenticating, hop, where, said()))
    })
    client.on('close', () =>
      fail(refusal ?? meaning(new Error('closed'), authenticating, hop, where, said())),
    )
    client.on('change password', () =>
      fail(
        new AppError(
          'ssh.authFailed',
          `The password for ${hop.user}@${where} has expired. Change it on the server first.`,
        ),
      ),
    )
    client.on('ready', () => {
      settled = true
      signal.removeEventListener('abort', onAbort)
      resolve(client)
    })
    signal.addEventListener('abort', onAbort, { once: true })
    hop.login.givenUp.addEventListener('abort', onGivenUp, { once: true })
    if (signal.aborted) return onAbort()
    try {
      client.connect({
        sock,
        username: hop.user,
        readyTimeout: 0, // The attempt has its own timeout, which pauses during prompts.
        // The heartbeat detects outages. This only closes remaining terminals at about the time TCP would give up.
        keepaliveInterval: 15_000,
        keepaliveCountMax: 60,
        strictVendor: false,
        agentForward: false,
        algorithms: { serverHostKey: [...algorithms] },
        hostVerifier: (raw: Buffer) => {
          const key = hostKeyOf(raw)
          const refused = refuseHostKey(key, hop.record, { ...hop.knownAs, pinned: hop.pinned })
          if (!refused) {
            onHostKey(key)
            return true
          }
          const details = { ...refused.details, hop: hop.index }
          const told = new AppError(refused.code, refused.message, { hint: refused.hint, details })
          const mayHaveOther = hop.pinned === null ? hop.record.vouched : !samePin(hop.pinned, key)
          const otherType = mayHaveOther && hop.record.verdict(key).kind === 'unknown'
          refusal = otherType ? new OtherKeyType(key.type, told) : told
          return false
        },
        authHandler: (accepted, partial, next) => {
          const offer = (method: AnyAuthMethod | false): void => {
            // ssh2 documents `false` as "no methods left", but its types do not allow it.
            if (method === false) fail(hop.login.refusal())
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

export const withoutKeyTypes = (
  algorithms: readonly ServerHostKeyAlgorithm[],
  types: ReadonlySet<string>,
): ServerHostKeyAlgorithm[] => algorithms.filter((algorithm) => !types.has(keyTypeOf(algorithm)))

/** Captures the printable part of the first line that a server sends before or instead of its SSH banner. */
function firstWords(sock: Duplex): { readonly said: () => string; readonly hasGreeted: () => boolean } {
  let text = ''
  const hear = (chunk: Buffer): void => {
    text += chunk.toString('latin1')
    if (text.length > 200) sock.off('data', hear)
  }
  // Attach only when ssh2 does, because the first 'data' listener starts the stream flowing.
  const join = (event: string): void => {
    if (event !== 'data') return
    sock.off('newListener', join)
    sock.on('data', hear)
  }
  sock.on('newListener', join)
  const said = (): string => {
    const [line = ''] = text.split(/[\r\n]/)
    return line.startsWith('SSH-')
      ? ''
      : line
          .replace(/[^ -~]/g, '')
          .slice(0, 120)
          .trim()
  }
  return { said, hasGreeted: () => /^SSH-/m.test(text) }
}

function meaning(
  error: Error & { level?: string; code?: unknown },
  authenticating: boolean,
  hop: HopLogin,
  where: string,
  said: string,
): AppError {
  const text = error.message
  if (error.level === 'client-authentication') return hop.login.refusal()
  // Some servers report too many keys and others just disconnect. A booting server also disconnects, but
  // after the first key that it accepts.
  if (/too many authentication failures/i.test(text) || (authenticating && hop.login.keysRefused() > 2))
    return hop.login.refusal(true)
  if (authenticating)
    return new AppError(
      'ssh.authFailed',
      `${where} closed the connection before it accepted or rejected the login for ${hop.user}.`,
      {
        cause: error,
        details: { hop: hop.index, undecided: true },
      },
    )
  // OpenSSH 9.8 and later (PerSourcePenalties).
  const isShutOut = /^Not allowed at this time/i.test(said)
  const hungUp = !isShutOut && /closed|lost before handshake|ECONNRESET/i.test(text)
  const reason =
    said !== ''
      ? `it responded with "${said}"`
      : hungUp
        ? 'it accepted the connection and closed it immediately'
        : /no matching/i.test(text)
          ? `no common algorithm (${text})`
          : 'the service on that port is not an SSH server'
  return new AppError('ssh.protocol', `Could not start an SSH session with ${where}: ${reason}.`, {
    cause: error,
    details: { hop: hop.index, hungUp },
    ...(isShutOut && {
      hint: 'The SSH server has temporarily blocked your address after failed logins. Check your credentials, wait a few minutes and try again.',
    }),
  })
}
