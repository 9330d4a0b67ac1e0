// Converts Docker's errors for swarm init, join and leave to AppErrors by matching moby/swarmkit messages.
// Secrets are redacted, because a message may contain the join token or unlock key and callers may log the
// error.
import { AppError } from '#shared/errors.ts'
import { withoutSecrets } from '../redactSecrets.ts'
import { getDockerMessage } from '../toAppError.ts'
import { toSwarmError } from '../swarmError.ts'

const messageOf = (error: unknown): string => (typeof error === 'string' ? error : getDockerMessage(error))

/** If joining a swarm takes more than 20 s, Docker returns an error but continues in the background. */
export const isStillJoining = (error: unknown): boolean =>
  /join the swarm will continue/i.test(messageOf(error))

/** `about` names the operation in the error message, for example `joining the swarm`. */
export const toMembershipError = (error: unknown, about: string): AppError =>
  withoutSecrets(mapMembershipError(error, about))

/** `error` is either the error from the join request or the `Swarm.Error` text from GET /info. */
export const toJoinError = (error: unknown, managers: readonly string[]): AppError =>
  withoutSecrets(mapJoinError(error, managers))

export const toLeaveError = (error: unknown): AppError => withoutSecrets(mapLeaveError(error))

function mapMembershipError(error: unknown, about: string): AppError {
  const message = messageOf(error)
  if (/already part of a swarm/i.test(message)) {
    return new AppError('swarm.already', 'This server is already part of a swarm.', { cause: error })
  }
  if (/could not (?:choose an IP address to advertise|find the system's IP address)/.test(message)) {
    const found = /\(([^()]+ and [^()]+)\)/.exec(message)?.[1]
    return new AppError(
      'engine.invalid',
      `Docker could not choose an address for the swarm. It found ${found ?? 'none'}.`,
      {
        field: 'advertiseAddr',
        hint: 'Enter the advertise address at which other nodes can reach this one. If no node will join, 127.0.0.1 works.',
        cause: error,
      },
    )
  }
  if (/live-?restore/i.test(message)) {
    return new AppError(
      'engine.invalid',
      'Docker has live-restore enabled, which is incompatible with swarm mode.',
      {
        hint: 'Remove live-restore from /etc/docker/daemon.json and restart Docker on that server.',
        cause: error,
      },
    )
  }
  if (/firewall-backend=nftables/i.test(message)) {
    return new AppError(
      'engine.invalid',
      'Docker uses the nftables firewall backend, which is incompatible with swarm mode.',
      {
        hint: 'Update Docker on that server to 29.10, or remove firewall-backend from /etc/docker/daemon.json and restart Docker.',
        cause: error,
      },
    )
  }
  return toSwarmError(error, about)
}

function mapJoinError(error: unknown, managers: readonly string[]): AppError {
  const message = messageOf(error)
  const cause = { cause: error, details: { engine: message } }
  if (/valid join token is necessary|invalid join token/i.test(message)) {
    return new AppError('swarm.tokenRefused', 'The manager rejected the join token.', cause)
  }
  if (/CA does not match fingerprint/i.test(message)) {
    return new AppError(
      'swarm.tokenRefused',
      'The join token and the manager belong to different swarms.',
      cause,
    )
  }
  if (/certificate (?:has expired or )?is not (?:yet )?valid|certificate has expired/i.test(message)) {
    return new AppError(
      'engine.failed',
      'According to this server’s clock, the swarm’s certificate has expired or is not yet valid.',
      {
        ...cause,
        hint: 'Synchronize the servers’ clocks (chrony or systemd-timesyncd), then try again.',
      },
    )
  }
  if (/could not connect to prospective new cluster member/i.test(message)) {
    return new AppError('docker.unreachable', 'The managers cannot reach this server on 2377/tcp.', {
      ...cause,
      hint: 'Allow the managers to reach this server on 2377/tcp, or advertise an address that they can reach. This attempt left behind a node that is listed as down. Remove that node.',
    })
  }
  if (
    /connection refused|no route to host|i\/o timeout|network is unreachable|no such host|error while dialing/i.test(
      message,
    )
  ) {
    return new AppError(
      'docker.unreachable',
      `This server cannot reach a manager at ${managers.join(', ')}.`,
      {
        ...cause,
        hint: 'Check the address. Make sure this server can reach the manager on 2377/tcp.',
      },
    )
  }
  if (/deadline ?exceeded/i.test(message)) {
    return new AppError(
      'docker.unreachable',
      `This server timed out waiting for a manager at ${managers.join(', ')}.`,
      {
        ...cause,
        hint: 'Check that this server can reach the manager on 2377/tcp, and that the swarm has a leader.',
      },
    )
  }
  if (typeof error === 'string') {
    return new AppError(
      'engine.failed',
      `Could not join the swarm: ${error}.`.replace(/([.!?])\.$/, '$1'),
      cause,
    )
  }
  return mapMembershipError(error, 'joining the swarm')
}

function mapLeaveError(error: unknown): AppError {
  const message = messageOf(error)
  if (/last manager/i.test(message)) {
    return new AppError(
      'swarm.lastManager',
      'This is the last manager. If it leaves, the swarm will be deleted.',
      {
        cause: error,
      },
    )
  }
  const remaining = /leaves (\d+) managers out of (\d+)/i.exec(message)
  if (remaining !== null) {
    return new AppError(
      'swarm.quorumAtRisk',
      `Without this node, only ${remaining[1]} of ${remaining[2]} managers would remain, and the swarm would lose quorum.`,
      {
        cause: error,
      },
    )
  }
  if (/participating as a manager/i.test(message)) {
    return new AppError('swarm.quorumAtRisk', 'This node is a swarm manager.', {
      hint: 'Demote this node first, or force it to leave the swarm.',
      cause: error,
    })
  }
  return mapMembershipError(error, 'leaving the swarm')
}
