// Logs in at one SSH server over a socket that is already open: host key first, then proofs, one outcome.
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
  /** Where known_hosts looks for its key; the port and host above, but for a HostKeyAlias. */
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

/** Raised inside when the key is of another type than the pinned one: the handshake is tried again without that type. */
export class OtherKeyType extends Error {
  readonly keyType: string
  readonly refusal: AppError
  constructor(keyType: string, refusal: AppError) {
    super('another type of host key')
    this.keyType = keyType
    this.refusal = refusal
  }
}

/**
 * Shakes hands and logs in. The socket is destroyed when it fails.
 * @param onHostKey gets the key that was found to be the right one
 * @throws AppError ssh.hostKey…, ssh.authFailed, ssh.protocol and what the login names; OtherKeyType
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

    // ssh2 would wait for ever for something else to turn into SSH; silence and a slow key exchange are left to the attempt's timeout.
    const greeting = setTimeout(() => {
      if ('bytesRead' in sock && sock.bytesRead !== 0 && !hasGreeted())
        fail(meaning(new Error('no greeting'), false, hop, where, said()))
    }, greetingMs)
    client.on('handshake', () => {
      clearTimeout(greeting)
      authenticating = true
      keepKeyObjects(client)
    })
    // ssh2 may emit several errors for one failure, and one for each agent that does not answer: the first fatal one counts.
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
          `The password of ${hop.user}@${where} has expired and must be changed there first.`,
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
        readyTimeout: 0, // the attempt has its own clock, which stops while the user is asked
        // The heartbeat of the link notices silence; this ends what still waits, as terminals do, when TCP would give up.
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
            // ssh2's types know no way to say "nothing left", its documentation does: false.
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

/** The algorithms left when keys of these types are not wanted. */
export const withoutKeyTypes = (
  algorithms: readonly ServerHostKeyAlgorithm[],
  types: ReadonlySet<string>,
): ServerHostKeyAlgorithm[] => algorithms.filter((algorithm) => !types.has(keyTypeOf(algorithm)))

/** What a server says before it speaks SSH, or in its place: the first line, printable. */
function firstWords(sock: Duplex): { readonly said: () => string; readonly hasGreeted: () => boolean } {
  let text = ''
  const hear = (chunk: Buffer): void => {
    text += chunk.toString('latin1')
    if (text.length > 200) sock.off('data', hear)
  }
  // Together with ssh2: the first listener makes the stream flow.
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
  // Some servers say so, others only hang up; one that boots does that after the first key that it accepts.
  if (/too many authentication failures/i.test(text) || (authenticating && hop.login.keysRefused() > 2))
    return hop.login.refusal(true)
  if (authenticating)
    return new AppError('ssh.authFailed', `${where} ended the login of ${hop.user} before it was decided.`, {
      cause: error,
      details: { hop: hop.index, undecided: true },
    })
  // OpenSSH 9.8 and later (PerSourcePenalties).
  const isShutOut = /^Not allowed at this time/i.test(said)
  const hungUp = !isShutOut && /closed|lost before handshake|ECONNRESET/i.test(text)
  const reason =
    said !== ''
      ? `it answers "${said}"`
      : hungUp
        ? 'it accepted the connection and closed it at once'
        : /no matching/i.test(text)
          ? `no common algorithm (${text})`
          : 'what answers there does not speak SSH'
  return new AppError('ssh.protocol', `No SSH session with ${where}: ${reason}.`, {
    cause: error,
    details: { hop: hop.index, hungUp },
    ...(isShutOut && {
      hint: 'Its SSH server refuses this address for a while, because logins from here failed before. Check the login, wait a few minutes and try again.',
    }),
  })
}
