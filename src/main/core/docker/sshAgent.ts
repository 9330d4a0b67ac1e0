// How an engine is reached over an SSH connection: its socket forwarded, else a command that carries it.
import { AppError } from '../../../shared/errors.ts'
import type { LinkVia, SshEndpoint } from '../../../shared/model/connection.ts'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import { ChannelSocket, CommandEnded } from '../ssh/channelSocket.ts'
import { hopName, usualSocket } from '../endpoints/endpoint.ts'
import { linkOver, type EngineLink } from './engineLink.ts'
import type { Attempt, LinkDeps } from '../endpoints/linkDeps.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { SshLink } from './sshLink.ts'

/**
 * sshd allows 10 sessions a connection (MaxSessions) and each dial-stdio is one: 8 for requests, one for the ping,
 * one spare for a short command.
 */
const maxSessions = 8
/** Where terminals and scripts on that machine use the same connection. */
const crowdedSessions = 3

/**
 * Opens SSH and finds the engine there (`engineOver`). Closing the link closes SSH.
 * @throws AppError ssh.*, and what `engineOver` throws
 */
export async function openSsh(
  endpoint: SshEndpoint,
  secrets: EndpointSecrets,
  deps: LinkDeps,
  attempt: Attempt,
): Promise<EngineLink> {
  const ssh = await SshLink.open(endpoint, secrets, deps, attempt)
  try {
    const link = await engineOver(ssh, endpoint, deps, attempt, ssh.isCrowded ? crowdedSessions : maxSessions)
    return {
      ...link,
      close: (abrupt = false) => {
        link.close(abrupt)
        if (abrupt) ssh.destroy()
        else ssh.close()
      },
    }
  } catch (error) {
    ssh.close()
    throw error
  }
}

/**
 * Finds the engine over an open SSH connection, and leaves that open. In this order: the forwarded socket; where the connection
 * names none, the socket of the login's docker context (a rootless engine); `docker system dial-stdio`; the same with `sudo -n`.
 * @param sessions how many of sshd's sessions dial-stdio may take, besides one for the ping
 * @throws AppError docker.notFound, docker.notRunning, docker.permission, docker.tooOld, docker.tooNew, docker.notAnEngine
 */
export async function engineOver(
  ssh: SshLink,
  endpoint: SshEndpoint,
  deps: Pick<LinkDeps, 'log'>,
  attempt: Pick<Attempt, 'signal' | 'onStep'>,
  sessions: number,
): Promise<EngineLink> {
  attempt.onStep(`Looking for the engine on ${endpoint.host}`)
  const failures: unknown[] = []
  for await (const way of ways(ssh, endpoint.socket, sessions, attempt.signal)) {
    try {
      return await linkOver(
        {
          ...way,
          bytesRead: () => ssh.bytesRead,
          onLost: (listener) => ssh.onLost(listener),
          close: () => {},
        },
        attempt.signal,
      )
    } catch (error) {
      if (attempt.signal.aborted || error instanceof AppError) throw error
      deps.log('debug', 'this way to the engine is closed', { host: endpoint.host, via: way.via })
      failures.push(error)
    }
  }
  throw await diagnose(ssh, endpoint, failures, attempt.signal)
}

interface Way {
  readonly via: LinkVia
  readonly dial: () => ChannelSocket
  readonly maxSockets?: number
}

async function* ways(
  ssh: SshLink,
  named: string,
  sessions: number,
  signal: AbortSignal,
): AsyncGenerator<Way> {
  const forwarded = (path: string): Way => ({
    via: 'ssh-stream',
    dial: () => new ChannelSocket((stop) => ssh.streamLocal(path, stop)),
  })
  yield forwarded(named)
  const own = named === usualSocket ? await socketOfContext(ssh, signal) : null
  if (own !== null && own !== named) yield forwarded(own)
  const stdio = (docker: string) => () =>
    new ChannelSocket((stop) =>
      ssh.exec(inShell(`exec ${docker} -H "$1" system dial-stdio`, `unix://${own ?? named}`), stop),
    )
  yield { via: 'ssh-dial-stdio', dial: stdio('docker'), maxSockets: sessions }
  // sudo looks in folders of its own.
  yield {
    via: 'ssh-sudo-dial-stdio',
    dial: stdio('sudo -n "$(command -v docker || echo docker)"'),
    maxSockets: sessions,
  }
}

/** The socket of the docker context that the login uses, or of its DOCKER_HOST. */
async function socketOfContext(ssh: SshLink, signal: AbortSignal): Promise<string | null> {
  const { stdout } = await ssh
    .run(inShell("docker context inspect --format '{{.Endpoints.docker.Host}}'"), signal)
    .catch(() => ({ stdout: '' }))
  return /^unix:\/\/(\/.+)$/m.exec(stdout)?.[1]?.trim() ?? null
}

/**
 * A command without a login shell finds less than the user does: docker may be a snap, or built by hand. The PATH is set in sh,
 * whatever shell the login has.
 */
const inShell = (script: string, ...words: readonly string[]): string =>
  ['sh', '-c', `PATH=$PATH:/usr/sbin:/usr/local/bin:/snap/bin; ${script}`, 'sh', ...words]
    .map((word) => (/^[\w-]+$/.test(word) ? word : shellQuote(word)))
    .join(' ')

// sshd does not say why it could not open a socket, so the machine itself is asked.
const probe = `if [ ! -S "$1" ]; then echo engine-socket-missing
elif [ -r "$1" ] && [ -w "$1" ]; then echo engine-socket-open
else echo engine-socket-denied; fi
if command -v dockerd >/dev/null 2>&1 || command -v docker >/dev/null 2>&1; then echo engine-installed; else echo engine-absent; fi`

async function diagnose(
  ssh: SshLink,
  endpoint: SshEndpoint,
  failures: readonly unknown[],
  signal: AbortSignal,
): Promise<AppError> {
  const { stdout } = await ssh.run(inShell(probe, endpoint.socket), signal).catch(() => ({ stdout: '' }))
  const said = failures
    .flatMap((failure) => (failure instanceof CommandEnded && failure.stderr ? [failure.stderr] : []))
    .join('\n')
  const { host, socket } = endpoint
  const details = { host, user: endpoint.user, socket }
  if (stdout.includes('engine-socket-denied') || /permission denied/i.test(said))
    return new AppError(
      'docker.permission',
      `${hopName(endpoint)} may log in but not use the engine: the login is not in the group docker.`,
      { details },
    )
  if (stdout.includes('engine-socket-open'))
    return new AppError(
      'docker.notRunning',
      `Nobody listens at ${socket} on ${host}: the engine is not running.`,
      {
        details,
      },
    )
  if (stdout.includes('engine-installed') || /is the docker daemon running/i.test(said))
    return new AppError(
      'docker.notRunning',
      `The engine on ${host} is not running: there is no socket at ${socket}.`,
      {
        details,
      },
    )
  if (stdout.includes('engine-absent') || /not found/i.test(said))
    return new AppError('docker.notFound', `There is no Docker engine on ${host}: no socket at ${socket}.`, {
      details,
    })
  return new AppError(
    'docker.permission',
    `${hopName(endpoint)} may log in but neither forward a socket nor run a command.`,
    {
      details,
      hint: 'Allow stream-local forwarding or a shell for this login in sshd_config, or use another login.',
    },
  )
}
