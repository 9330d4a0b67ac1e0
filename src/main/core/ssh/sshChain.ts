// Opens an SSH connection hop by hop, tunneling each hop through the previous one.
import type { Duplex } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import type { Client } from 'ssh2'
import { AppError } from '../../../shared/errors.ts'
import type { SshEndpoint } from '../../../shared/model/connection.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import { resolveSshRoute, type RouteHop } from './sshRoute.ts'
import { hopName, hostAndPort } from '../dockerEndpoints/endpoint.ts'
import { wrapSsh2Client, type HopClient } from './hopClient.ts'
import { readHostKeyRecord, getHostKeyError, type HostKey, type HostKeyRecord } from './hostKeys.ts'
import type { Attempt, TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { openProxy } from './proxyCommand.ts'
import { SharedLogin } from './sharedSshSessions.ts'
import { prepareLogin } from './sshAuth.ts'
import { logIn, KeyTypeMismatchError, withoutKeyTypes, type HopLogin } from './sshHop.ts'
import { SshSession, type SshTransport } from './sshSession.ts'
import { logInWithSystemSsh } from './systemSsh.ts'
import { openTcp } from './tcp.ts'

/**
 * Connects to each hop, verifies its host key and authenticates. If another connection already has a shared
 * session to one of the hops, that session is reused and only the later hops are opened. The caller must
 * release the returned session.
 * On failure, sessions that required a prompt stay open for a while, so that a retry does not prompt again.
 * All other sessions are closed.
 * @throws AppError `ssh.*` if a host fails. `details.hop` identifies that host: 0 is the target, and jump
 * hosts are numbered from 1. If `attempt.signal` aborts, its reason is thrown.
 */
export async function openChain(
  endpoint: SshEndpoint,
  secrets: EndpointSecrets,
  deps: TransportDeps,
  attempt: Attempt,
): Promise<SshSession> {
  const route = await resolveSshRoute(endpoint, deps)
  const known = route.map(({ index }) => secrets.hops[index] ?? null)
  const steps = route.map((hop, at) => {
    const request = { way: route.slice(0, at + 1), secrets: known }
    const shared = new SharedLogin(request, (each, key) => isTrusted(each, key, deps), attempt)
    const prepare = (systemSshError: AppError | null): Promise<HopLogin> =>
      prepareHop(hop, known[at] ?? null, deps, { ...attempt, ask: shared.ask }, systemSshError)
    return { hop, shared, prepare }
  })
  let { session, next } = await findLastSharedSession(steps)
  try {
    // Load the credentials for all hops first, so that problems such as an unreadable key are reported early.
    const remaining = steps.slice(next)
    const prepared = await Promise.all(remaining.map(({ prepare }) => prepare(null)))
    for (const [at, { hop, shared, prepare }] of remaining.entries()) {
      const previous = session
      const login = prepared[at]
      if (login === undefined) break
      let newSession: SshSession | null = null
      const open = async (): Promise<SshSession> =>
        (newSession = await connectHop(previous, hop, login, prepare, deps, attempt))
      // Logins to jump hosts are throttled, because connections to many servers may use one jump host at once.
      const isJumpHost = at < remaining.length - 1 || hop.proxyCommand !== null
      session = await shared.open(() => (isJumpHost ? throttleLogin(hop, open, attempt) : open()))
      // If an existing session was reused, it has its own tunnel, so `previous` is no longer needed.
      if (session !== newSession) previous?.release()
    }
  } catch (error) {
    session?.release(true)
    throw addUnsupportedOptionsHint(error, route)
  }
  if (!session) throw new AppError('internal', 'An SSH connection needs at least one hop.')
  return session
}

async function findLastSharedSession(
  steps: ReadonlyArray<{ readonly shared: SharedLogin }>,
): Promise<{ session: SshSession | null; next: number }> {
  for (let next = steps.length; next > 0; next -= 1) {
    const session = (await steps[next - 1]?.shared.joinExisting()) ?? null
    if (session) return { session, next }
  }
  return { session: null, next: 0 }
}

/** Connects to a hop, through the previous hop if there is one, and authenticates. */
async function connectHop(
  previous: SshSession | null,
  hop: RouteHop,
  login: HopLogin,
  prepareRetry: (reason: AppError) => Promise<HopLogin>,
  deps: TransportDeps,
  attempt: Attempt,
): Promise<SshSession> {
  let carrier = previous?.carrier ?? null
  let hostKey: HostKey | null = null
  const connect = async (): Promise<Stream> => {
    const name = hostAndPort(hop.host, hop.port, 22)
    attempt.onStep(previous ? `Opening a tunnel to ${name}` : `Connecting to ${name}`)
    const stream = previous
      ? { duplex: await forward(previous.client, hop, attempt.signal) }
      : await openTransport(hop, deps, attempt)
    if ('carrier' in stream) carrier = stream.carrier
    attempt.onStep(`Logging in to ${hopName(hop.hop)}`)
    return stream
  }
  try {
    const client = await logInWithFallbacks(
      login,
      connect,
      prepareRetry,
      (key) => (hostKey = key),
      deps,
      attempt,
    )
    if (!carrier) throw new AppError('internal', 'An SSH session needs a connection.')
    return new SshSession({ client, before: previous, carrier, hostKey })
  } catch (error) {
    if (!previous) carrier?.destroy()
    throw error
  }
}

async function isTrusted(hop: RouteHop, key: HostKey, deps: TransportDeps): Promise<boolean> {
  const at = { ...hop.knownAs, pinned: hop.hop.hostKey ?? null }
  return getHostKeyError(key, await readHopHostKeys(hop, deps), at) === null
}

/** Adds a hint if the SSH config uses an unsupported option that could explain the failure. */
function addUnsupportedOptionsHint(error: unknown, route: readonly RouteHop[]): unknown {
  if (!(error instanceof AppError)) return error
  const { code, message, hint, details, cause } = error
  const accepts = Array.isArray(details?.['accepts']) ? details['accepts'] : []
  const wouldHelp: Readonly<Record<string, boolean>> = {
    KnownHostsCommand: code === 'ssh.hostKeyUnknown',
    PKCS11Provider: code === 'ssh.authFailed',
    GSSAPIAuthentication: accepts.includes('gssapi-with-mic'),
  }
  const settings = route.find(({ index }) => index === details?.['hop'])?.settings
  const options = settings?.unsupportedOptions.filter((option) => wouldHelp[option]) ?? []
  if (options.length === 0) return error
  const unsupportedHint = `Your SSH config uses ${options.join(' and ')}, which Swarmdeck does not support.`
  return new AppError(code, message, { hint: `${hint} ${unsupportedHint}`, details, cause })
}

const readHopHostKeys = ({ knownAs, settings }: RouteHop, deps: TransportDeps): Promise<HostKeyRecord> => {
  const pins = deps.pinnedElsewhere?.(knownAs.host, knownAs.port)
  return readHostKeyRecord(knownAs, deps, pins, settings.knownHostsFiles)
}

async function prepareHop(
  route: RouteHop,
  secret: string | null,
  deps: TransportDeps,
  attempt: Attempt,
  systemSshError: AppError | null,
): Promise<HopLogin> {
  const { hop, index, host, port, knownAs, settings } = route
  return {
    host,
    port,
    knownAs,
    user: hop.user,
    pinned: hop.hostKey ?? null,
    index,
    record: await readHopHostKeys(route, deps),
    login: await prepareLogin(hop, { index, secret, ask: attempt.ask, settings, systemSshError, deps }),
  }
}

/**
 * Stays below sshd's MaxStartups limit. By default, sshd starts dropping connections at random once 10 logins
 * are pending, counted across all users.
 */
const MAX_CONCURRENT_LOGINS = 4
const loginSlots = new Map<string, Semaphore>()
const RETRY_DELAYS_MS = [300, 800, 2000]

/** Limits concurrent logins to a jump host. Retries a login if the jump host drops the connection. */
async function throttleLogin<T>(
  { host, port, proxyCommand }: RouteHop,
  logInOnce: () => Promise<T>,
  attempt: Attempt,
): Promise<T> {
  // Remove the hostname from the command, so that all hosts behind the same ProxyCommand share one login limit.
  const throttleKey = proxyCommand === null ? `${host} ${port}` : proxyCommand.replaceAll(host, '')
  const slots = loginSlots.get(throttleKey) ?? new Semaphore(MAX_CONCURRENT_LOGINS)
  loginSlots.set(throttleKey, slots)
  const release = await attempt.withTimeoutPaused(() => slots.acquire(attempt.signal))
  try {
    for (const delayMs of RETRY_DELAYS_MS) {
      try {
        return await logInOnce()
      } catch (error) {
        if (!(error instanceof AppError) || error.details?.['hungUp'] !== true) throw error
        await pause(delayMs * (0.5 + Math.random()), null, { signal: attempt.signal })
      }
    }
    return await logInOnce()
  } finally {
    release()
  }
}

interface Stream {
  readonly duplex: Duplex
  /** Returns the ProxyCommand's error if the command has exited. */
  readonly failure?: () => Promise<AppError | null>
}

async function openTransport(
  hop: RouteHop,
  deps: TransportDeps,
  attempt: Attempt,
): Promise<Stream & { readonly carrier: SshTransport }> {
  if (hop.proxyCommand === null) {
    const socket = await openTcp(hop.host, hop.port, attempt, deps.platform)
    return { duplex: socket, carrier: socket }
  }
  const { channel, failure } = openProxy(
    hop.proxyCommand,
    { ...hop, user: hop.hop.user, name: hop.hop.host },
    deps,
  )
  return { duplex: channel, carrier: channel, failure }
}

/**
 * Tries to log in with the ssh2 library. Falls back to the system's ssh for credentials that ssh2 does not
 * support, and finally to interactive prompts.
 */
async function logInWithFallbacks(
  login: HopLogin,
  connect: () => Promise<Stream>,
  prepareRetry: (reason: AppError) => Promise<HopLogin>,
  onHostKey: (key: HostKey) => void,
  deps: TransportDeps,
  attempt: Attempt,
): Promise<HopClient> {
  const known: { hostKey: HostKey | null } = { hostKey: null }
  const recordHostKey = (key: HostKey): void => {
    known.hostKey = key
    onHostKey(key)
  }
  try {
    return wrapSsh2Client(await logInTryingKeyTypes(login, attempt.signal, connect, recordHostKey))
  } catch (error) {
    const remaining = isLoginRefused(error) ? await login.login.getSystemSshFallback() : null
    const { hostKey } = known
    if (remaining === null || hostKey === null || attempt.signal.aborted) throw error
    const { duplex } = await connect()
    try {
      // Pause the timeout while waiting for the user to touch a security key.
      return await attempt.withTimeoutPaused(() =>
        logInWithSystemSsh({ ...login, ...remaining, hostKey }, duplex, deps, attempt.signal),
      )
    } catch (reason) {
      if (!(reason instanceof AppError) || attempt.signal.aborted) throw reason
      return wrapSsh2Client(
        await logInTryingKeyTypes(await prepareRetry(reason), attempt.signal, connect, recordHostKey),
      )
    }
  }
}

const isLoginRefused = (error: unknown): boolean =>
  error instanceof AppError && (error.code === 'ssh.authFailed' || error.code === 'ssh.keyUnsupported')

/**
 * Logs in, and reconnects with another host key type if the key does not match the pinned fingerprint. A
 * server can have several host keys, and the fingerprint may belong to any of them.
 */
async function logInTryingKeyTypes(
  hop: HopLogin,
  signal: AbortSignal,
  connect: () => Promise<Stream>,
  onHostKey: (key: HostKey) => void,
): Promise<Client> {
  const rejectedKeyTypes = new Set<string>()
  let firstError: AppError | null = null
  for (;;) {
    const algorithms = withoutKeyTypes(hop.record.algorithms, rejectedKeyTypes)
    if (firstError && algorithms.length === 0) throw firstError
    const stream = await connect()
    try {
      return await logIn(hop, stream.duplex, algorithms, signal, onHostKey)
    } catch (error) {
      if (error instanceof KeyTypeMismatchError) {
        firstError ??= error.hostKeyError
        rejectedKeyTypes.add(error.keyType)
      } else if (error instanceof AppError && error.code === 'ssh.protocol')
        throw firstError ?? (await stream.failure?.()) ?? error
      else throw error
    }
  }
}

async function forward(from: HopClient, to: RouteHop, signal: AbortSignal): Promise<Duplex> {
  try {
    return await from.forward(to.host, to.port, signal)
  } catch (cause) {
    if (signal.aborted) throw cause
    const reason = errorMessage(cause).replace(/^\(SSH\) Channel open failure: /, '')
    throw new AppError(
      'ssh.jumpFailed',
      `The jump host could not connect to ${hostAndPort(to.host, to.port, 22)}: ${reason}.`,
      { cause, details: { hop: to.index } },
    )
  }
}
