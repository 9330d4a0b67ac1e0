// Uses the system's ssh if ssh2 lacks a feature: certificates, FIDO security keys and newer algorithms.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { access, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import net from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { pipeline, type Duplex } from 'node:stream'
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { runProcess, startProcess, stopProcessTree } from '../platform/processes.ts'
import type { HopClient } from './hopClient.ts'
import { parseHostKey, type HostKey } from './hostKeys.ts'
import type { PromptUser, TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { PipeChannel } from './pipeChannel.ts'
import { DEFAULT_AGENT, type SshSettings } from './sshSettings.ts'
import { APPROVAL_TIMEOUT_MS } from './agentWait.ts'
import { ALGORITHM_HINT } from './sshHop.ts'

type SystemSshDeps = Pick<TransportDeps, 'env' | 'platform'>

/**
 * Finds credentials that require the system's ssh, and returns a label for each, such as "the security key
 * id_ed25519_sk". Like ssh, it looks for a certificate next to each key file.
 */
export async function findSystemSshCredentials(
  { identityFiles, certificateFiles, identityAgent }: SshSettings,
  securityKeys: readonly string[],
  { env }: SystemSshDeps,
): Promise<readonly string[]> {
  const adjacent = identityFiles.map((file) => `${file}-cert.pub`)
  const certificates: string[] = []
  for (const file of new Set([...certificateFiles, ...adjacent]))
    if (await exists(file)) certificates.push(`the certificate ${basename(file)}`)
  return [
    ...certificates,
    ...securityKeys.map((file) => `the security key ${basename(file)}`),
    ...(await findUnsupportedAgentKeys(identityAgent, env)),
  ]
}

const exists = (file: string): Promise<boolean> =>
  access(file).then(
    () => true,
    () => false,
  )

/** Finds certificates and security keys in the SSH agent. Runs ssh-add, because ssh2 does not list them. */
async function findUnsupportedAgentKeys(
  agent: string | null,
  env: SystemSshDeps['env'],
): Promise<readonly string[]> {
  if (agent === null) return []
  const result = await runProcess(['ssh-add', '-L'], { env: withAgent(agent, env), timeoutMs: 2000 }).catch(
    () => null,
  )
  const types = (result?.stdout ?? '').split('\n').map((line) => line.split(' ')[0] ?? '')
  return [
    ...(types.some((type) => type.includes('-cert-v01@')) ? ['the certificate in the agent'] : []),
    ...(types.some((type) => /^sk-(?!.*-cert-)/.test(type)) ? ['the security key in the agent'] : []),
  ]
}

const withAgent = (agent: string, env: SystemSshDeps['env']): NodeJS.ProcessEnv =>
  agent === DEFAULT_AGENT ? { ...env } : { ...env, SSH_AUTH_SOCK: agent }

export interface SystemLogin {
  readonly name: string
  readonly host: string
  readonly user: string
  readonly index: number
  readonly settings: SshSettings
  /** The host key that was just verified. ssh is configured to accept only this key. */
  readonly hostKey: HostKey
  /** Labels of the credentials, for use in error messages. See `findSystemSshCredentials`. */
  readonly credentialLabels: readonly string[]
  /** Null if the user cannot be prompted. */
  readonly ask: PromptUser | null
  /**
   * Whether ssh may prompt for a second factor. True only if the server requires a key first. Otherwise ssh
   * could ask for a password and log in without the key.
   */
  readonly allowsPrompts: boolean
  /** Overrides ssh's PreferredAuthentications. */
  readonly methods?: string
  /** Answers the first prompt. */
  readonly password?: string | null
  /** Unlocks key files. It is never sent to the server. */
  readonly passphrase?: string | null
}

/** Returns a local server that relays its first connection to `stream`. */
const createRelay = (stream: Duplex): net.Server => {
  const relay = net.createServer({ noDelay: true }, (socket) => {
    relay.close()
    pipeline(socket, stream, socket, () => {})
  })
  return relay
}

/** Returns the arguments that make ssh connect to the relay. */
async function startRelay(relay: net.Server): Promise<string[]> {
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  const address = relay.address()
  return ['-p', String(typeof address === 'object' && address ? address.port : 0), '--', '127.0.0.1']
}

/**
 * Reads the server's host key without offering any credentials, and closes the stream.
 * @throws AppError ssh.protocol
 */
export async function readHostKeyWithSystemSsh(
  { host, user, index }: Pick<SystemLogin, 'host' | 'user' | 'index'>,
  stream: Duplex,
  algorithms: readonly string[],
  { env }: SystemSshDeps,
  signal: AbortSignal,
): Promise<HostKey> {
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-'))
  const knownHosts = join(folder, 'known_hosts')
  const relay = createRelay(stream)
  try {
    const options = [
      'BatchMode=yes',
      'PreferredAuthentications=none',
      'StrictHostKeyChecking=accept-new',
      `HostKeyAlgorithms=${algorithms.join(',')}`,
      fileOption('UserKnownHostsFile', knownHosts),
      'GlobalKnownHostsFile=none',
    ].flatMap((option) => ['-o', option])
    const args = ['-F', 'none', '-l', user, ...options, ...(await startRelay(relay)), 'true']
    const { stderr } = await runProcess(['ssh', ...args], { env, signal }).catch(() => ({
      stderr: 'ssh is not installed on this computer',
    }))
    signal.throwIfAborted()
    const [, , base64] = (await readFile(knownHosts, 'utf8').catch(() => '')).split(/\s+/)
    if (base64) return parseHostKey(Buffer.from(base64, 'base64'))
    const reason = extractReason(stderr).replace(/^.* port \d+: /, '')
    throw new AppError('ssh.protocol', `Swarmdeck has no SSH algorithm in common with ${host}: ${reason}.`, {
      hint: ALGORITHM_HINT,
      details: { hop: index },
    })
  } finally {
    relay.close()
    stream.destroy()
    await rm(folder, { recursive: true, force: true })
  }
}

/**
 * Logs in with the system's ssh over an existing stream. ssh connects to a local port that relays to the
 * stream, so jump hosts and ProxyCommand work the same way as with ssh2. After the login, the ssh process
 * keeps running as a ControlMaster and carries all channels. Prompts use SSH_ASKPASS.
 * @throws AppError ssh.authFailed, ssh.keyUnsupported, or the signal's reason
 */
export async function logInWithSystemSsh(
  login: SystemLogin,
  stream: Duplex,
  deps: SystemSshDeps,
  signal: AbortSignal,
): Promise<HopClient> {
  const createError = (code: 'ssh.authFailed' | 'ssh.keyUnsupported', reason: string): AppError =>
    new AppError(
      code,
      `Cannot log in to ${login.name} with ${login.credentialLabels.join(' and ')}: ${reason}.`,
      {
        hint: 'Run ssh -v in a terminal for details. If the key has a passphrase, first add it to the SSH agent with ssh-add.',
        details: { hop: login.index },
      },
    )
  if (deps.platform === 'win32')
    throw createError('ssh.keyUnsupported', 'ssh on Windows cannot share its connection with other programs')
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-'))
  const control = ['-F', 'none', '-o', fileOption('ControlPath', join(folder, 'c'))]
  const relay = createRelay(stream)
  try {
    const knownHosts = join(folder, 'known_hosts')
    await writeFile(knownHosts, `${target} ${login.hostKey.type} ${login.hostKey.base64}\n`, { mode: 0o600 })
    const args = [...control, ...masterOptions(login, knownHosts), ...(await startRelay(relay))]
    const env = withAgent(login.settings.identityAgent ?? DEFAULT_AGENT, deps.env)
    const askpass = canAnswerPrompts(login) ? await createAskpass(folder, deps) : null
    const master = startProcess(['ssh', ...args], { env: { ...env, ...askpass?.env } })
    master.stdin.end()
    const canceled = new AbortController()
    const timeout = new AbortController()
    const startTimer = (): NodeJS.Timeout => setTimeout(() => timeout.abort(), APPROVAL_TIMEOUT_MS)
    let timer = startTimer()
    let { password } = login
    const takeSecret = (text: string, isFromServer: boolean): string | null | undefined => {
      if (!isFromServer && text.startsWith('Enter passphrase for key')) return login.passphrase
      const secret = password
      password = null
      return secret
    }
    const answer = async (text: string, isFromServer: boolean): Promise<void> => {
      clearTimeout(timer)
      try {
        const prompts = [{ text: text.trim(), echo: false }]
        const secret = takeSecret(text, isFromServer)
        if (!secret && !login.ask)
          throw createError('ssh.authFailed', 'the saved credentials were not sufficient')
        const answers = secret ? [secret] : await login.ask?.({ host: login.host, title: '', prompts })
        if (!answers) throw new AppError('cancelled', `The login prompt for ${login.name} was not answered.`)
        timer = startTimer()
        await askpass?.answer(answers[0] ?? '')
      } catch (error) {
        canceled.abort(error)
      }
    }
    let output = ''
    master.stderr.on('data', (chunk: Buffer) => {
      output = (output + chunk.toString('utf8')).slice(-2000)
      const [whole, serverPrefix, text] = askpass?.pattern.exec(output) ?? []
      if (whole === undefined || text === undefined) return
      output = output.replace(whole, '')
      void answer(text, serverPrefix !== undefined)
    })
    const exited = new Promise<string>((resolve) => {
      master.once('error', () => resolve('ssh is not installed on this computer'))
      master.once('close', () => resolve(extractReason(output)))
    })
    // Stop ssh's child processes too, because the askpass script may still be waiting for an answer.
    const stop = (): void => stopProcessTree(master, deps)
    const combinedSignal = AbortSignal.any([signal, canceled.signal, timeout.signal])
    combinedSignal.addEventListener('abort', stop, { once: true })
    if (combinedSignal.aborted) stop()
    // After a successful login, ssh runs the LocalCommand `echo ready`. Any output on stdout means success.
    const failure = await Promise.race([once(master.stdout, 'data').then(() => null), exited])
    combinedSignal.removeEventListener('abort', stop)
    clearTimeout(timer)
    signal.throwIfAborted()
    canceled.signal.throwIfAborted()
    if (failure !== null)
      throw createError('ssh.authFailed', combinedSignal.aborted ? 'the login timed out' : failure)
    void exited.then(() => rm(folder, { recursive: true, force: true }))
    return createHopClient({ folder, control, env, ended: exited, stop, stream })
  } catch (error) {
    relay.close()
    stream.destroy()
    await rm(folder, { recursive: true, force: true })
    throw error
  }
}

/** A placeholder hostname for the server, used in ssh's arguments and in the temporary known_hosts file. */
const target = 'target'

/** Quotes the path and escapes `%`, so that ssh does not expand it as a token. */
const fileOption = (name: string, path: string): string => `${name}="${path.replaceAll('%', '%%')}"`

interface Askpass {
  readonly env: NodeJS.ProcessEnv
  /** Matches a prompt in ssh's stderr. */
  readonly pattern: RegExp
  readonly answer: (text: string) => Promise<void>
}

/** Creates an askpass script that prints the prompt to ssh's stderr and reads the answer from a named pipe. */
async function createAskpass(folder: string, deps: SystemSshDeps): Promise<Askpass> {
  const program = join(folder, 'ask')
  const pipe = join(folder, 'answer')
  const marker = randomUUID()
  const lines = [
    '#!/bin/sh',
    '[ "$SSH_ASKPASS_PROMPT" = none ] && exit', // `none`: a "touch your security key" notice.
    `printf '%s' "${marker}<$1>${marker}" >&2`,
    `exec cat ${shellQuote(pipe)}`,
  ]
  await writeFile(program, `${lines.join('\n')}\n`, { mode: 0o700 })
  const { code, stderr } = await runProcess(['mkfifo', '-m', '600', pipe], deps)
  if (code !== 0) throw new Error(`mkfifo failed: ${stderr.trim()}`)
  return {
    // OpenSSH before 8.4 uses SSH_ASKPASS only if DISPLAY is set.
    env: { SSH_ASKPASS: program, SSH_ASKPASS_REQUIRE: 'force', DISPLAY: process.env['DISPLAY'] ?? ':0' },
    // ssh prefixes the prompt with the user and host, for example `(me@target) Code: `.
    pattern: new RegExp(`${marker}<(\\([^)]*\\) )?([^]*?)>${marker}`),
    answer: (text) => writeFile(pipe, `${text}\n`),
  }
}

const canAnswerPrompts = (
  login: Pick<SystemLogin, 'ask' | 'allowsPrompts' | 'password' | 'passphrase'>,
): boolean => login.allowsPrompts && Boolean(login.ask ?? login.password ?? login.passphrase)

const masterOptions = ({ user, settings, ...login }: SystemLogin, knownHosts: string): string[] => [
  '-MNT',
  '-l',
  user,
  ...[
    `BatchMode=${canAnswerPrompts(login) ? 'no' : 'yes'}`,
    `PreferredAuthentications=${login.methods ?? (login.allowsPrompts ? 'publickey,keyboard-interactive' : 'publickey')}`,
    'NumberOfPasswordPrompts=1',
    'StrictHostKeyChecking=yes',
    `HostKeyAlias=${target}`,
    fileOption('UserKnownHostsFile', knownHosts),
    'GlobalKnownHostsFile=none',
    'PermitLocalCommand=yes',
    'LocalCommand=echo ready',
    // Send keepalives often, because Swarmdeck uses the replies to detect a dead connection. The high
    // ServerAliveCountMax keeps ssh itself from disconnecting during a short outage.
    'ServerAliveInterval=2',
    'ServerAliveCountMax=450',
    `IdentitiesOnly=${settings.identitiesOnly ? 'yes' : 'no'}`,
    ...(settings.identityAgent === null ? ['IdentityAgent=none'] : []),
    ...settings.identityFiles.map((file) => fileOption('IdentityFile', file)),
    ...settings.certificateFiles.map((file) => fileOption('CertificateFile', file)),
  ].flatMap((option) => ['-o', option]),
]

const extractReason = (output: string): string => {
  const lines = output.trim().split(/\r?\n/)
  return (lines.at(-1) || 'ssh exited').replace(/^.*?127\.0\.0\.1: /, '').replace(/\.$/, '')
}

interface ControlMaster {
  readonly folder: string
  readonly control: readonly string[]
  readonly env: NodeJS.ProcessEnv
  readonly ended: Promise<unknown>
  readonly stop: () => void
  /** The underlying connection to the server. */
  readonly stream: Duplex
}

function createHopClient({
  folder,
  control: options,
  env,
  ended: exited,
  stop,
  stream,
}: ControlMaster): HopClient {
  // If the ControlMaster has exited, ssh tries to connect to the placeholder hostname "target".
  // ProxyCommand=false makes that attempt fail.
  const spawnViaMaster = (args: readonly string[]) => {
    const all = [...options, '-q', '-o', 'ProxyCommand=false', ...args]
    return startProcess(['ssh', ...all], { env })
  }
  const sockets = new Map<string, Promise<string>>()
  let nextSocketId = 0
  /** Returns the path of a local socket that ssh forwards to `destination`, a socket or port on the server. */
  const socketTo = (destination: string): Promise<string> => {
    const cached = sockets.get(destination)
    if (cached) return cached
    const path = join(folder, `s${nextSocketId++}`)
    const pending = control('-O', 'forward', '-L', `${path}:${destination}`).then(() => path)
    sockets.set(destination, pending)
    pending.catch(() => sockets.delete(destination))
    return pending
  }
  const control = (...args: string[]): Promise<void> =>
    new Promise((resolve, reject) => {
      const child = spawnViaMaster([...args, target])
      child.once('error', reject)
      child.once('close', (code) =>
        code === 0 ? resolve() : reject(new Error('ssh could not set up forwarding')),
      )
    })
  const forward = async (destination: string, signal: AbortSignal): Promise<PipeChannel> => {
    const socket = net.connect(await socketTo(destination))
    await once(socket, 'connect', { signal })
    const closed = new Promise<undefined>((resolve) => socket.once('close', () => resolve(undefined)))
    return new PipeChannel({ readable: socket, writable: socket, ended: closed, end: () => socket.destroy() })
  }
  const run = (args: readonly string[], signal: AbortSignal): PipeChannel => {
    signal.throwIfAborted()
    const child = spawnViaMaster(args)
    const status = new Promise<number | null>((resolve) => {
      child.once('error', () => resolve(null))
      child.once('close', resolve)
    })
    return new PipeChannel({
      readable: child.stdout,
      writable: child.stdin,
      stderr: child.stderr,
      type: 'session',
      ended: status,
      end: () => void child.kill(),
    })
  }
  return {
    isSystemSsh: true,
    requestData: () => void control('-Tn', '-o', 'RemoteCommand=true').catch(() => {}),
    forward: (host, port, signal) => forward(`${host.includes(':') ? `[${host}]` : host}:${port}`, signal),
    streamLocal: forward,
    exec: async (command, signal) => run(['-T', '--', target, command], signal),
    // Without a local TTY, ssh creates the remote TTY with no size or modes, so they must be set with `stty`.
    terminal: async (command, _size, signal) => run(['-tt', '-e', 'none', '--', target, command], signal),
    listen: async (port, onConnection) => {
      const path = join(folder, `r${port}`)
      const server = net.createServer(onConnection).listen(path)
      await once(server, 'listening')
      const destination = `127.0.0.1:${port}:${path}`
      try {
        await control('-O', 'forward', '-R', destination)
      } catch (error) {
        server.close()
        throw error
      }
      return () => {
        server.close()
        control('-O', 'cancel', '-R', destination).catch(() => {})
      }
    },
    // ssh sends its own keepalives (ServerAliveInterval), so any incoming data counts as a response.
    ping: (onResponse) => void stream.once('data', onResponse),
    onEnd: (listener) => void exited.then(() => listener()),
    end: stop,
    destroy: stop,
  }
}
