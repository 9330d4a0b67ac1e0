// What an engine says when it cannot make, join or leave a swarm, in the words of the swarm (moby/swarmkit error texts). It may
// repeat the token or key that it was given, and whoever asked may write the error down: nothing leaves here with one.
import { AppError } from '../../../shared/errors.ts'
import { withoutSecrets } from './secretTexts.ts'
import { engineWords } from './engineRequest.ts'
import { swarmError } from './swarmError.ts'

const wordsOf = (error: unknown): string => (typeof error === 'string' ? error : engineWords(error))

/** The engine stops answering after 20 s and goes on joining in the background. */
export const stillJoins = (error: unknown): boolean => /join the swarm will continue/i.test(wordsOf(error))

/** Refusals of any change of membership. @param about what was being done, as in `joining the swarm` */
export const memberError = (error: unknown, about: string): AppError =>
  withoutSecrets(memberRefusal(error, about))

/** @param error what the request threw, or what the engine keeps as the reason of its state */
export const joinError = (error: unknown, managers: readonly string[]): AppError =>
  withoutSecrets(joinRefusal(error, managers))

/** @param error what the request threw */
export const leaveError = (error: unknown): AppError => withoutSecrets(leaveRefusal(error))

function memberRefusal(error: unknown, about: string): AppError {
  const words = wordsOf(error)
  if (/already part of a swarm/i.test(words)) {
    return new AppError('swarm.already', 'This machine is in a swarm already.', { cause: error })
  }
  if (/live-?restore/i.test(words)) {
    return new AppError(
      'engine.invalid',
      'This engine runs with live-restore, which a swarm does not allow.',
      {
        hint: 'Take live-restore out of /etc/docker/daemon.json and restart the engine there.',
        cause: error,
      },
    )
  }
  if (/firewall-backend=nftables/i.test(words)) {
    return new AppError(
      'engine.invalid',
      'This engine uses the nftables firewall backend, which a swarm does not allow.',
      {
        hint: 'Remove firewall-backend from /etc/docker/daemon.json and restart Docker on that machine.',
        cause: error,
      },
    )
  }
  return swarmError(error, about)
}

function joinRefusal(error: unknown, managers: readonly string[]): AppError {
  const words = wordsOf(error)
  const cause = { cause: error, details: { engine: words } }
  if (/valid join token is necessary|invalid join token/i.test(words)) {
    return new AppError('swarm.tokenRefused', 'The manager refuses the join token.', cause)
  }
  if (/CA does not match fingerprint/i.test(words)) {
    return new AppError(
      'swarm.tokenRefused',
      'The join token is of another swarm than that of the manager.',
      cause,
    )
  }
  if (/certificate (?:has expired or )?is not (?:yet )?valid|certificate has expired/i.test(words)) {
    return new AppError(
      'engine.failed',
      'The swarm’s certificate is not valid by the clock of this machine.',
      {
        ...cause,
        hint: 'Set the clocks of the machines right (chrony or systemd-timesyncd), then try again.',
      },
    )
  }
  if (/could not connect to prospective new cluster member/i.test(words)) {
    return new AppError('docker.unreachable', 'The managers do not reach this machine on 2377/tcp.', {
      ...cause,
      hint: 'Open 2377/tcp on this machine for the managers, or advertise an address at which they reach it. The swarm lists it as a node that is down since: remove that one.',
    })
  }
  if (
    /connection refused|no route to host|i\/o timeout|network is unreachable|no such host|error while dialing/i.test(
      words,
    )
  ) {
    return new AppError(
      'docker.unreachable',
      `This machine does not reach a manager at ${managers.join(', ')}.`,
      {
        ...cause,
        hint: 'Check the address, and that 2377/tcp is open there for this machine.',
      },
    )
  }
  if (/deadline ?exceeded/i.test(words)) {
    return new AppError(
      'docker.unreachable',
      `No manager answered this machine in time, at ${managers.join(', ')}.`,
      {
        ...cause,
        hint: 'Check that 2377/tcp is open there for this machine, and that the swarm has a leader.',
      },
    )
  }
  if (typeof error === 'string') {
    return new AppError('engine.failed', `Joining the swarm: ${error}.`.replace(/([.!?])\.$/, '$1'), cause)
  }
  return memberRefusal(error, 'joining the swarm')
}

function leaveRefusal(error: unknown): AppError {
  const words = wordsOf(error)
  if (/last manager/i.test(words)) {
    return new AppError('swarm.lastManager', 'This is the last manager: with it the swarm ends.', {
      cause: error,
    })
  }
  const left = /leaves (\d+) managers out of (\d+)/i.exec(words)
  if (left !== null) {
    return new AppError(
      'swarm.quorumAtRisk',
      `Without it ${left[1]} of ${left[2]} managers are left: no majority.`,
      {
        cause: error,
      },
    )
  }
  if (/participating as a manager/i.test(words)) {
    return new AppError('swarm.quorumAtRisk', 'This machine is a manager of its swarm.', {
      hint: 'Demote it first, or force it to leave.',
      cause: error,
    })
  }
  return memberRefusal(error, 'leaving the swarm')
}
