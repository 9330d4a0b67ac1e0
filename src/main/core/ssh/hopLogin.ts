// Logs in to one hop with ssh2, or with the system's ssh if ssh2 lacks the credentials or algorithms.
import type { Duplex } from 'node:stream'
import type { ServerHostKeyAlgorithm } from 'ssh2'
import { AppError } from '#shared/errors.ts'
import { hopName } from '../dockerEndpoints/endpoint.ts'
import type { Attempt, PromptUser, TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { expandPath } from '../platform/paths.ts'
import { AgentWait } from './agentWait.ts'
import { wrapSsh2Client, type HopClient } from './hopClient.ts'
import { readHostKeyRecord, type HostKey, type HostKeyRecord } from './hostKeys.ts'
import type { SharedLogin } from './sharedLogin.ts'
import { prepareLogin } from './sshAuth.ts'
import { checkHostKey, logIn, KeyTypeMismatchError, withoutKeyTypes, type HopLogin } from './sshHop.ts'
import type { RouteHop } from './sshRoute.ts'
import type { SshSession } from './sshSession.ts'
import { logInWithSystemSsh, readHostKeyWithSystemSsh, type SystemLogin } from './systemSsh.ts'

export interface HopStream {
  readonly duplex: Duplex
  /** Returns the ProxyCommand's error if the command has exited. */
  readonly failure?: () => Promise<AppError | null>
}

interface LoginOptions {
  readonly route: RouteHop
  readonly secret: string | null
  /** Opens a new connection to the hop. */
  readonly connect: () => Promise<HopStream>
  readonly shared: Pick<SharedLogin, 'systemSshHostKey'>
  readonly deps: TransportDeps
}

interface Context extends LoginOptions {
  readonly attempt: Attempt
  readonly agentWait: AgentWait
  /** The last host key that ssh2 verified. */
  hostKey: HostKey | null
}

interface LoginResult {
  readonly client: HopClient
  readonly stream: Duplex
  readonly hostKey: HostKey
}

export async function logInToHop(
  options: LoginOptions,
  attempt: Attempt,
): Promise<LoginResult & Pick<SshSession, 'interaction'>> {
  const agentWait = new AgentWait(hopName(options.route.hop), attempt)
  const prompts = { count: 0 }
  const { ask: promptUser } = attempt
  const ask: PromptUser | null =
    promptUser &&
    ((question) => {
      prompts.count += 1
      agentWait.isSignatureMissing = false
      return promptUser(question)
    })
  try {
    const result = await logInWithFallbacks({
      ...options,
      attempt: { ...attempt, ask },
      agentWait,
      hostKey: null,
    })
    return { ...result, interaction: prompts.count > 0 ? 'prompt' : agentWait.hasWaited ? 'approval' : null }
  } catch (error) {
    throw agentWait.explain(error)
  }
}

export const readHopHostKeys = (
  { knownAs, settings }: RouteHop,
  deps: TransportDeps,
): Promise<HostKeyRecord> => {
  const pins = deps.savedFingerprints?.(knownAs.host, knownAs.port)
  return readHostKeyRecord(knownAs, deps, pins, settings.knownHostsFiles)
}

async function prepareHop(
  { route, secret, deps, attempt: { ask }, agentWait }: Context,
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
    login: await prepareLogin(hop, { index, secret, ask, settings, systemSshError, agentWait, deps }),
  }
}

/** Tries ssh2, then the system's ssh, and finally interactive prompts. */
async function logInWithFallbacks(context: Context): Promise<LoginResult> {
  const { attempt, deps, shared } = context
  const login = await prepareHop(context, null)
  if (shared.systemSshHostKey) return trySystemAlgorithms(context, login)
  try {
    return await trySsh2(context, login)
  } catch (error) {
    if (!(error instanceof AppError) || attempt.signal.aborted) throw error
    if (error.details?.['lacksAlgorithm'] === true && deps.platform !== 'win32')
      return trySystemAlgorithms(context, login)
    const isRefused = error.code === 'ssh.authFailed' || error.code === 'ssh.keyUnsupported'
    const remaining = isRefused ? await login.login.getSystemSshFallback() : null
    const { hostKey } = context
    if (remaining === null || hostKey === null) throw error
    const { duplex } = await context.connect()
    try {
      return await trySystemSsh(context, { ...login, ...remaining, hostKey }, duplex)
    } catch (reason) {
      if (!(reason instanceof AppError) || attempt.signal.aborted) throw reason
      return trySsh2(context, await prepareHop(context, reason))
    }
  }
}

const allowSlowLogin = ({ attempt, route }: Context): void =>
  attempt.allowSlowServer(`Waiting for a slow login to ${hopName(route.hop)}`)

const trySsh2 = (context: Context, login: HopLogin): Promise<LoginResult> =>
  tryKeyTypes(context, login, async (stream, algorithms) => {
    const client = await logIn(login, stream, algorithms, context.attempt.signal, (key) => {
      context.hostKey = key
      allowSlowLogin(context)
    })
    if (!context.hostKey) throw new AppError('internal', 'The host key was not verified.')
    return { client: wrapSsh2Client(client), stream, hostKey: context.hostKey }
  })

async function trySystemSsh(context: Context, login: SystemLogin, stream: Duplex): Promise<LoginResult> {
  const { agentWait, attempt, deps } = context
  allowSlowLogin(context)
  try {
    const pending = logInWithSystemSsh(login, stream, deps, attempt.signal)
    const client = await agentWait.during(pending, 'the server, your SSH agent or your security key')
    return { client, stream, hostKey: login.hostKey }
  } catch (error) {
    stream.destroy()
    throw error
  }
}

/** Leaves the whole login to the system's ssh. The host key is verified before any credentials are offered. */
async function trySystemAlgorithms(context: Context, login: HopLogin): Promise<LoginResult> {
  const { shared, attempt, deps, route } = context
  const hostKey =
    shared.systemSshHostKey && checkHostKey(login, shared.systemSshHostKey) === null
      ? shared.systemSshHostKey
      : await tryKeyTypes(context, login, async (stream, algorithms) => {
          const key = await readHostKeyWithSystemSsh(login, stream, algorithms, deps, attempt.signal)
          shared.systemSshHostKey = key
          const error = checkHostKey(login, key)
          if (error) throw error
          return key
        })
  const systemLogin: SystemLogin = {
    ...login,
    name: hopName(route.hop),
    settings: route.settings,
    hostKey,
    credentialLabels: ['the ssh command'],
    ask: attempt.ask,
    allowsPrompts: true,
    ...getSystemCredentials(context),
  }
  const { duplex } = await context.connect()
  try {
    return await trySystemSsh(context, systemLogin, duplex)
  } catch (error) {
    shared.systemSshHostKey = null // The key may have changed.
    throw error
  }
}

function getSystemCredentials({ route: { hop, settings }, secret, deps }: Context): Partial<SystemLogin> {
  const { auth } = hop
  if (auth.kind === 'password')
    return { methods: 'password,keyboard-interactive', password: secret ?? auth.password ?? null }
  if (auth.kind === 'interactive') return { methods: 'keyboard-interactive' }
  if (auth.kind === 'auto') return { methods: 'publickey,keyboard-interactive,password', passphrase: secret }
  if (auth.kind === 'agent') return {}
  return {
    settings: { ...settings, identityFiles: [expandPath(auth.path, deps.homeDir)], identitiesOnly: true },
    passphrase: secret ?? auth.passphrase ?? null,
  }
}

/**
 * Reconnects with another host key type if the key does not match the pinned fingerprint. A server can have
 * several host keys, and the fingerprint may belong to any of them.
 */
async function tryKeyTypes<T>(
  { connect }: Context,
  { record }: HopLogin,
  handshake: (stream: Duplex, algorithms: readonly ServerHostKeyAlgorithm[]) => Promise<T>,
): Promise<T> {
  const rejectedKeyTypes = new Set<string>()
  let firstError: AppError | null = null
  for (;;) {
    const algorithms = withoutKeyTypes(record.algorithms, rejectedKeyTypes)
    if (firstError && algorithms.length === 0) throw firstError
    const stream = await connect()
    try {
      return await handshake(stream.duplex, algorithms)
    } catch (error) {
      if (error instanceof KeyTypeMismatchError) {
        firstError ??= error.hostKeyError
        rejectedKeyTypes.add(error.keyType)
      } else if (error instanceof AppError && error.code === 'ssh.protocol')
        throw firstError ?? (error.details?.['lacksAlgorithm'] ? null : await stream.failure?.()) ?? error
      else throw error
    }
  }
}
