// Reaches Docker over SSH by forwarding its socket, or by running `docker system dial-stdio` as a fallback.
import { stripVTControlCharacters } from 'node:util'
import { AppError } from '#shared/errors.ts'
import type { LinkVia, SshEndpoint } from '#shared/model/connection.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { ChannelSocket, CommandEnded } from '../../ssh/channelSocket.ts'
import { hopName, DEFAULT_DOCKER_SOCKET } from '../../dockerEndpoints/endpoint.ts'
import { createEngineLink, type EngineLink } from './engineTransport.ts'
import type { Attempt, TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../../store/endpointSecrets.ts'
import { classifySudoError, findSudoReason, REQUIRETTY_HINT, requiresTty } from '../../ssh/sudoOutput.ts'
import { SshLink } from './sshTransport.ts'
import type { TransportAgent } from './transportAgent.ts'
import { isPasswordExpired, passwordExpiredError } from '../../ssh/expiredPassword.ts'
import type { Channel } from '../../ssh/hopClient.ts'
import { isSessionLimitError } from '../../ssh/sessionGroup.ts'
import { getSshPool } from '../../ssh/sshPool.ts'
import { findWrongUserError } from '../../ssh/wrongUser.ts'

/** The maximum number of dial-stdio processes for API requests. Each uses one of sshd's sessions. */
const MAX_SESSIONS = 8
/** A reduced limit, used if terminals and scripts cannot get a second SSH connection. */
const MAX_SESSIONS_WHEN_SHARED = 3
/** Passes the full path of the docker binary, because sudo uses its own PATH. */
const SUDO_DOCKER = 'sudo -n "$(command -v docker || echo docker)"'
const DOCKER_STOPPED = /connect: (no such file|connection refused)|is the docker daemon running/i

/**
 * Opens an SSH connection and connects to Docker through it. Closing the result also releases the SSH
 * connection.
 * Throws an `ssh.*` error if SSH fails. Errors from `connectEngineOverSsh` are passed on.
 */
export async function openSsh(
  endpoint: SshEndpoint,
  secrets: EndpointSecrets,
  deps: TransportDeps,
  attempt: Attempt,
): Promise<EngineLink> {
  const ssh = await SshLink.open(endpoint, secrets, deps, attempt, true)
  try {
    const link = await connectEngineOverSsh(
      ssh,
      endpoint,
      deps,
      attempt,
      ssh.competesForSessions ? MAX_SESSIONS_WHEN_SHARED : MAX_SESSIONS,
      'lend',
    )
    return {
      ...link,
      close: (abrupt = false) => {
        link.close(abrupt)
        if (abrupt) ssh.destroy()
        else ssh.close()
      },
    }
  } catch (error) {
    ssh.destroy()
    throw error
  }
}

/**
 * Connects to Docker over an existing SSH connection, and never closes that connection. Tries these in order:
 * 1. Forward the Docker socket.
 * 2. Forward the socket of the user's Docker context (rootless Docker), unless a custom socket is set.
 * 3. Run `docker system dial-stdio`.
 * 4. Run the same command with `sudo -n`, unless Docker is stopped.
 *
 * Throws AppError `docker.notFound`, `docker.notRunning`, `docker.permission`, `docker.tooOld`,
 * `docker.tooNew` or `docker.notAnEngine`.
 * @param sessions The number of SSH sessions that dial-stdio may use for API requests. Pings use one more.
 * @param sockets A cluster's link lends its dial-stdio processes, or its API version, to the node connection of the same manager.
 */
export async function connectEngineOverSsh(
  ssh: SshLink,
  endpoint: SshEndpoint,
  deps: TransportDeps,
  attempt: Pick<Attempt, 'signal' | 'onStep' | 'allowSlowServer'>,
  sessions: number,
  sockets: 'lend' | 'borrow',
): Promise<EngineLink> {
  attempt.onStep(`Looking for Docker on ${endpoint.host}`)
  const failures: unknown[] = []
  let bytesRead = 0
  for await (const { open, agents, ...method } of listConnectionMethods(
    ssh,
    endpoint.socket,
    sessions,
    attempt.signal,
  )) {
    try {
      const link = await createEngineLink(
        {
          ...method,
          ...(sockets === 'lend' ? { lendTo: agents } : { borrowFrom: agents }),
          dial: () => new ChannelSocket(open, (bytes) => (bytesRead += bytes)),
          bytesRead: () => bytesRead + ssh.pollCongestion(),
          maxTerminals: () => ssh.maxTerminals,
          onSocketsScarce: (closeIdle) => ssh.onSessionsFull(closeIdle),
          onLost: (listener) => ssh.onLost(listener),
          close: () => {},
        },
        attempt.signal,
      )
      if (method.via !== 'ssh-stream')
        ssh.trackLogins(getSshPool(deps).getLostLogins(`${hopName(endpoint)} ${ssh.hostKey.fingerprint}`))
      return link
    } catch (error) {
      const output = getNonHttpResponse(error)
      const wrongUser = findWrongUserError(output)
      if (wrongUser !== null) {
        // sshd reads a key's forced command only at login.
        ssh.stopSharing()
        throw wrongUser
      }
      if (output !== '' && method.via !== 'ssh-stream') throw createGreetingError(endpoint, output)
      if (attempt.signal.aborted || (error instanceof AppError && !isSessionLimitError(error))) throw error
      deps.log('debug', 'route to Docker failed', { host: endpoint.host, via: method.via })
      failures.push(error)
      // sudo would not help, and could log a refusal on every reconnect.
      if (error instanceof CommandEnded && DOCKER_STOPPED.test(error.stderr)) break
      // The remaining methods start the user's shell.
      attempt.allowSlowServer(`Waiting for a slow shell on ${endpoint.host}`)
    }
  }
  const error = await diagnose(ssh, endpoint, failures, attempt.signal)
  // The fixes for these errors take effect only in a new login.
  if (error.code === 'docker.permission' || error.code === 'ssh.passwordExpired') ssh.stopSharing()
  throw error
}

/** node:http attaches the bytes that it could not parse to its error. */
function getNonHttpResponse(error: unknown): string {
  const cause = error instanceof AppError ? error.cause : null
  return cause instanceof Error && 'rawPacket' in cause ? String(cause.rawPacket) : ''
}

function createGreetingError(endpoint: SshEndpoint, output: string): AppError {
  const [greeting = ''] = stripVTControlCharacters(output).split('HTTP/1.')
  const [line = ''] = greeting.trim().split(/[\r\n]/)
  return new AppError(
    'docker.notAnEngine',
    `The shell of ${hopName(endpoint)} prints ${line === '' ? 'text' : `“${line.slice(0, 80)}”`} at startup, which breaks the connection to Docker.`,
    {
      hint: 'Change its startup file, such as ~/.bashrc or config.fish, to print only in interactive shells.',
    },
  )
}

interface ConnectionMethod {
  readonly via: LinkVia
  readonly open: (signal: AbortSignal) => Promise<Channel>
  readonly maxSockets?: number
  readonly agents: Set<TransportAgent>
}

async function* listConnectionMethods(
  ssh: SshLink,
  configuredSocket: string,
  sessions: number,
  signal: AbortSignal,
): AsyncGenerator<ConnectionMethod> {
  const forwarded = (path: string): ConnectionMethod => ({
    via: 'ssh-stream',
    open: (stop) => ssh.streamLocal(path, stop),
    agents: ssh.getSharedAgents(path),
  })
  yield forwarded(configuredSocket)
  const contextSocket =
    configuredSocket === DEFAULT_DOCKER_SOCKET ? await readContextSocket(ssh, signal) : null
  if (contextSocket !== null && contextSocket !== configuredSocket) yield forwarded(contextSocket)
  const stdio = (via: LinkVia, docker: string): ConnectionMethod => {
    const command = inShell(
      `exec ${docker} -H "$1" system dial-stdio`,
      `unix://${contextSocket ?? configuredSocket}`,
    )
    return {
      via,
      open: (stop) => ssh.exec(command, stop),
      maxSockets: sessions,
      agents: ssh.getSharedAgents(command),
    }
  }
  yield stdio('ssh-dial-stdio', 'docker')
  yield stdio('ssh-sudo-dial-stdio', SUDO_DOCKER)
}

/** Returns the socket of the SSH user's current Docker context or DOCKER_HOST. */
async function readContextSocket(ssh: SshLink, signal: AbortSignal): Promise<string | null> {
  const { stdout } = await ssh
    .run(inShell("docker context inspect --format '{{.Endpoints.docker.Host}}'"), signal)
    .catch(() => ({ stdout: '' }))
  return /^unix:\/\/(\/.+)$/m.exec(stdout)?.[1]?.trim() ?? null
}

/**
 * Extends PATH, because a non-login shell may not find a Docker CLI that was installed manually or as a
 * snap. The script runs in sh, so it works regardless of the user's shell.
 */
const inShell = (script: string, ...args: readonly string[]): string =>
  ['sh', '-c', `PATH=$PATH:/usr/sbin:/usr/local/bin:/snap/bin; ${script}`, 'sh', ...args]
    .map((arg) => (/^[\w-]+$/.test(arg) ? arg : shellQuote(arg)))
    .join(' ')

// sshd does not report why it could not open the Docker socket. This script finds the reason on the server.
const socketProbeScript = `if [ ! -S "$1" ]; then echo engine-socket-missing
elif [ -r "$1" ] && [ -w "$1" ]; then echo engine-socket-open
else echo engine-socket-denied; fi
if command -v dockerd >/dev/null 2>&1 || command -v docker >/dev/null 2>&1; then echo engine-installed; else echo engine-absent; fi`

async function diagnose(
  ssh: SshLink,
  endpoint: SshEndpoint,
  failures: readonly unknown[],
  signal: AbortSignal,
): Promise<AppError> {
  const {
    code,
    stdout,
    stderr: probeError,
  } = await ssh
    .run(inShell(socketProbeScript, endpoint.socket), signal)
    .catch(() => ({ code: 1, stdout: '', stderr: '' }))
  if (isPasswordExpired(probeError)) return passwordExpiredError(hopName(endpoint))
  const stderr = failures
    .flatMap((failure) => (failure instanceof CommandEnded && failure.stderr ? [failure.stderr] : []))
    .join('\n')
  const { host, socket } = endpoint
  const details = { host, user: endpoint.user, socket }
  const isDenied = stdout.includes('engine-socket-denied') || /permission denied/i.test(stderr)
  // systemd leaves the socket in place while Docker is stopped. A sudo user does not need access to it.
  const hasSudo =
    isDenied &&
    classifySudoError(stderr) === null &&
    !requiresTty(stderr) &&
    (await ssh.run(inShell(`${SUDO_DOCKER} --version`), signal).catch(() => null))?.code === 0
  // A server that shuts down during these checks has not denied anything.
  if (ssh.isLost || code === null) return new AppError('link.lost', 'The SSH connection was closed.')
  if (isDenied && !hasSudo)
    return new AppError(
      'docker.permission',
      `${hopName(endpoint)} can log in but cannot use Docker: the user is not in the docker group${requiresTty(stderr) ? ` (${findSudoReason(stderr)})` : ''}.`,
      { details: { ...details, isSudoRefused: true }, ...(requiresTty(stderr) && { hint: REQUIRETTY_HINT }) },
    )
  if (hasSudo || stdout.includes('engine-socket-open'))
    return new AppError(
      'docker.notRunning',
      `Docker is not running on ${host}: nothing is listening on ${socket}.`,
      {
        details,
      },
    )
  if (stdout.includes('engine-installed') || /is the docker daemon running/i.test(stderr))
    return new AppError(
      'docker.notRunning',
      `Docker is not running on ${host}: there is no socket at ${socket}.`,
      {
        details,
      },
    )
  if (stdout.includes('engine-absent') || /not found/i.test(stderr))
    return new AppError(
      'docker.notFound',
      `Docker was not found on ${host}: there is no socket at ${socket}.`,
      {
        details,
      },
    )
  return new AppError(
    'docker.permission',
    `${hopName(endpoint)} can log in but cannot forward a socket or run a command.`,
    {
      details,
      hint: 'In sshd_config, allow this user to forward sockets (AllowStreamLocalForwarding) or run commands (MaxSessions). You can also log in as another user.',
    },
  )
}
