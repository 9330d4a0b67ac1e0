// Reaches Docker over SSH by forwarding its socket, or by running `docker system dial-stdio` as a fallback.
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
 * sshd allows 10 sessions per connection (MaxSessions), and each dial-stdio uses one. That leaves 8 for requests,
 * one for the ping and one for short commands.
 */
const maxSessions = 8
/** The lower limit if terminals and scripts share the SSH connection. */
const crowdedSessions = 3

/**
 * Opens an SSH connection and locates Docker. Closing the result also closes SSH.
 * @throws AppError ssh.*, and the errors of `connectEngineOverSsh`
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
 * Locates Docker over an existing SSH connection, which stays open. Tries, in order: the forwarded socket; the
 * socket of the user's Docker context (rootless Docker), unless a custom socket is set;
 * `docker system dial-stdio`; and the same command with `sudo -n`.
 * @param sessions the number of sshd sessions that dial-stdio may use, not counting the ping
 * @throws AppError docker.notFound, docker.notRunning, docker.permission, docker.tooOld, docker.tooNew, docker.notAnEngine
 */
export async function engineOver(
  ssh: SshLink,
  endpoint: SshEndpoint,
  deps: Pick<LinkDeps, 'log'>,
  attempt: Pick<Attempt, 'signal' | 'onStep'>,
  sessions: number,
): Promise<EngineLink> {
  attempt.onStep(`Looking for Docker on ${endpoint.host}`)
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
      deps.log('debug', 'route to Docker failed', { host: endpoint.host, via: way.via })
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
  // Resolve the path first, because sudo uses its own PATH.
  yield {
    via: 'ssh-sudo-dial-stdio',
    dial: stdio('sudo -n "$(command -v docker || echo docker)"'),
    maxSockets: sessions,
  }
}

/** Returns the socket of the SSH user's current Docker context or DOCKER_HOST. */
async function socketOfContext(ssh: SshLink, signal: AbortSignal): Promise<string | null> {
  const { stdout } = await ssh
    .run(inShell("docker context inspect --format '{{.Endpoints.docker.Host}}'"), signal)
    .catch(() => ({ stdout: '' }))
  return /^unix:\/\/(\/.+)$/m.exec(stdout)?.[1]?.trim() ?? null
}

/**
 * Non-login shells have a shorter PATH, which may miss a snap or a manually installed docker. The PATH is
 * extended inside sh, so this works with any login shell.
 */
const inShell = (script: string, ...words: readonly string[]): string =>
  ['sh', '-c', `PATH=$PATH:/usr/sbin:/usr/local/bin:/snap/bin; ${script}`, 'sh', ...words]
    .map((word) => (/^[\w-]+$/.test(word) ? word : shellQuote(word)))
    .join(' ')

// sshd does not report why it could not open a socket, so this script checks on the server.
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
      `${hopName(endpoint)} can log in but cannot use Docker: the user is not in the docker group.`,
      { details },
    )
  if (stdout.includes('engine-socket-open'))
    return new AppError(
      'docker.notRunning',
      `Docker is not running on ${host}: nothing is listening on ${socket}.`,
      {
        details,
      },
    )
  if (stdout.includes('engine-installed') || /is the docker daemon running/i.test(said))
    return new AppError(
      'docker.notRunning',
      `Docker is not running on ${host}: there is no socket at ${socket}.`,
      {
        details,
      },
    )
  if (stdout.includes('engine-absent') || /not found/i.test(said))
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
      hint: 'Allow stream-local forwarding or a shell for this user in sshd_config, or log in as another user.',
    },
  )
}
