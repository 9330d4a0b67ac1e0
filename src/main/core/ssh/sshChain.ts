// Opens an SSH connection hop by hop, tunneling each hop through the previous one.
import { createHash } from 'node:crypto'
import type { Duplex } from 'node:stream'
import { setTimeout as pause } from 'node:timers/promises'
import { AppError } from '#shared/errors.ts'
import type { SshEndpoint } from '#shared/model/connection.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { Semaphore } from '../jobs/semaphore.ts'
import { resolveSshRoute, type RouteHop } from './sshRoute.ts'
import { hopName, hostAndPort } from '../dockerEndpoints/endpoint.ts'
import type { HopClient } from './hopClient.ts'
import { logInToHop, readHopHostKeys, type HopStream } from './hopLogin.ts'
import { getHostKeyError } from './hostKeys.ts'
import type { Attempt, TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { openProxy } from './proxyCommand.ts'
import { raceAbort } from './raceAbort.ts'
import type { SharedLogin } from './sharedLogin.ts'
import { openSpareChannels } from './spareChannels.ts'
import { SshSession } from './sshSession.ts'
import { openTcp, resolveAddress } from './tcp.ts'
import { getSshPool } from './sshPool.ts'

interface Chain {
  readonly endpoint: SshEndpoint
  readonly secrets: EndpointSecrets
  readonly deps: TransportDeps
  /** Opens channels to Docker's socket with a new login. A shell must not, because that can start Docker. */
  readonly opensDocker?: boolean
}

/**
 * Returns a session to the endpoint, which the caller must release. All SSH connections start here. Each hop
 * reuses a session of the pool if possible, and otherwise connects within the budget of its address.
 * @param canReuse restricts the existing sessions to the target that may be returned
 * @throws AppError `ssh.*` if a host fails. `details.hop` identifies that host: 0 is the target, and jump
 * hosts are numbered from 1. If `attempt.signal` aborts, its reason is thrown.
 */
export async function openChain(
  chain: Chain,
  attempt: Attempt,
  canReuse: (session: SshSession) => boolean,
): Promise<SshSession> {
  const route = await resolveSshRoute(chain.endpoint, chain.deps)
  try {
    return await openLastHop(chain, route, attempt, canReuse)
  } catch (error) {
    throw addUnsupportedOptionsHint(error, route)
  }
}

function openLastHop(
  chain: Chain,
  route: readonly RouteHop[],
  caller: Attempt,
  canReuse: (session: SshSession) => boolean = () => true,
): Promise<SshSession> {
  const hop = route.at(-1)
  if (!hop) throw new AppError('internal', 'An SSH connection needs at least one hop.')
  const shared = getSshPool(chain.deps).getLogin(getLoginKey(chain, route), chain.endpoint)
  return shared.open(
    {
      firstStep: `Connecting to ${hostAndPort(hop.host, hop.port, 22)}`,
      variant: JSON.stringify([
        caller.ask === null,
        route.map((each) => [each.index, each.hop.hostKey, each.knownAs, each.settings.knownHostsFiles]),
      ]),
      accepts: async (session) => canReuse(session) && (await trustsHostKeys(route, session, chain.deps)),
      logIn: (attempt) => {
        const connect = (): Promise<SshSession> => connectHop(chain, route.slice(0, -1), hop, shared, attempt)
        return hop.index > 0 || hop.proxyCommand !== null ? throttleLogin(hop, connect, attempt) : connect()
      },
    },
    caller,
  )
}

/** Callers share a login only if their hosts, jump hosts, users and credentials all match. */
function getLoginKey({ secrets, deps }: Chain, route: readonly RouteHop[]): string {
  const hops = route.map(({ host, port, hop, index, proxyCommand, settings }) => [
    [host, port, proxyCommand],
    [hop.user, hop.auth, secrets.hops[index] ?? null],
    [settings.identityFiles, settings.certificateFiles, settings.identitiesOnly],
    [settings.identityAgent, deps.env['SSH_AUTH_SOCK']],
  ])
  return createHash('sha256').update(JSON.stringify(hops)).digest('base64')
}

async function trustsHostKeys(
  route: readonly RouteHop[],
  session: SshSession | null,
  deps: TransportDeps,
): Promise<boolean> {
  const hop = route.at(-1)
  if (!hop || !session) return !hop && !session
  const target = { ...hop.knownAs, pinned: hop.hop.hostKey ?? null }
  if (getHostKeyError(session.hostKey, await readHopHostKeys(hop, deps), target)) return false
  return trustsHostKeys(route.slice(0, -1), session.before, deps)
}

/** Connects to a hop through its jump hosts, and authenticates. */
async function connectHop(
  chain: Chain,
  jumps: readonly RouteHop[],
  hop: RouteHop,
  shared: SharedLogin,
  attempt: Attempt,
): Promise<SshSession> {
  const { endpoint, secrets, deps } = chain
  const name = hostAndPort(hop.host, hop.port, 22)
  const source = jumps.at(-1)?.host ?? hop.proxyCommand
  const address = source === null ? await raceAbort(resolveAddress(hop.host), attempt.signal) : hop.host
  const budget = getSshPool(deps).getBudget(JSON.stringify([source, address, hop.port]), name, endpoint)
  // The jump hosts are opened after the credentials are loaded, so that an unreadable key is reported first.
  const jump: { session: SshSession | null } = { session: null }
  const connect = async (): Promise<HopStream> => {
    if (jumps.length > 0) jump.session ??= await openLastHop(chain, jumps, attempt)
    const stream = await budget.spend(() => {
      attempt.onStep(jump.session ? `Opening a tunnel to ${name}` : `Connecting to ${name}`)
      return openStream(jump.session, hop, deps, attempt)
    }, attempt)
    attempt.onStep(`Logging in to ${hopName(hop.hop)}`)
    return stream
  }
  let session: SshSession | null = null
  try {
    const secret = secrets.hops[hop.index] ?? null
    const login = await logInToHop({ route: hop, secret, connect, shared, deps }, attempt)
    session = new SshSession({ ...login, before: jump.session, forgetLogin: () => shared.retire() })
    // The system's ssh reports a refused channel only when it is used.
    if (chain.opensDocker && hop.index === 0 && !login.client.isSystemSsh)
      session.openSocket = openSpareChannels(session.openSocket, endpoint.socket)
    // sshd responds only after it has run the login scripts. A heartbeat would take that for an outage.
    await raceAbort(session.ping(true), attempt.signal)
    if (session.isClosed) throw new AppError('link.lost', `${name} closed the connection after the login.`)
    return session
  } catch (error) {
    if (error instanceof AppError && error.details?.['undecided'] === true) budget.delayNext()
    session?.retire()
    const held = session ?? jump.session
    held?.release(true)
    throw error
  }
}

async function openStream(
  jump: SshSession | null,
  hop: RouteHop,
  deps: TransportDeps,
  attempt: Attempt,
): Promise<HopStream> {
  if (jump) return { duplex: await forward(jump.client, hop, attempt.signal) }
  if (hop.proxyCommand === null) return { duplex: await openTcp(hop.host, hop.port, attempt, deps.platform) }
  const target = { ...hop, user: hop.hop.user, name: hop.hop.host }
  const { channel, failure } = openProxy(hop.proxyCommand, target, deps)
  return { duplex: channel, failure }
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

async function forward(from: HopClient, to: RouteHop, signal: AbortSignal): Promise<Duplex> {
  try {
    return await from.forward(to.host, to.port, signal)
  } catch (cause) {
    if (signal.aborted) throw cause
    const reason = errorMessage(cause).replace(/^\(SSH\) Channel open failure: /, '')
    const kind = /refused/i.test(reason) ? 'refused' : /timed out/i.test(reason) ? 'timeout' : 'route'
    throw new AppError(
      'ssh.jumpFailed',
      `The jump host could not connect to ${hostAndPort(to.host, to.port, 22)}: ${reason}.`,
      { cause, details: { hop: to.index, reason: kind } },
    )
  }
}
