// Checks whether a server is already in a swarm. The check runs twice: in `inspectMachine.ts`, and then in
// `compareServers.ts`, which knows which swarm the server is meant to join.
import { assertNever } from '#shared/errors.ts'
import type { MachineFinding, MachineFacts } from '#shared/model/setup/setup.ts'
import { rootRemedy, blocking, passed, type RemedyTarget } from './finding.ts'

export interface SwarmContext {
  /** Null if the setup creates a new swarm. */
  readonly targetSwarmId: string | null
  /**
   * The IDs of the target swarm's nodes. Workers are recognized by node ID, because they may not report a
   * swarm ID.
   */
  readonly members?: ReadonlySet<string>
}

const dockerErrorPrefix = ' Docker reports: '
/** Extracts Docker's error message from the `reason` text of an earlier `swarmFinding` result. */
export const extractSwarmError = (finding: MachineFinding | undefined): string =>
  finding?.reason.split(dockerErrorPrefix)[1] ?? ''

export function swarmFinding(
  target: RemedyTarget,
  facts: Pick<MachineFacts, 'swarm' | 'docker'>,
  context: SwarmContext,
  swarmError = '',
): MachineFinding {
  const { swarm, docker } = facts
  const { targetSwarmId, members } = context
  const isInTargetSwarm =
    (targetSwarmId !== null && swarm.clusterId === targetSwarmId) ||
    (swarm.nodeId !== null && members?.has(swarm.nodeId) === true)
  const swarmLabel = swarm.clusterId === null ? 'a swarm' : `swarm ${swarm.clusterId.slice(0, 12)}`
  const role = swarm.manager ? 'manager' : 'worker'
  const leave = [leaveRemedy(target, facts, swarmLabel)]
  const errorSuffix = swarmError === '' ? '' : `${dockerErrorPrefix}${swarmError}`
  switch (swarm.state) {
    case 'inactive':
      return passed('swarm', 'Not in a swarm')
    case 'active':
      if (isInTargetSwarm) return passed('swarm', `Already a ${role} of this swarm`)
      return blocking(
        'swarm',
        `Already a ${role} of ${targetSwarmId === null || swarm.clusterId === null ? swarmLabel : `another swarm, ${swarm.clusterId.slice(0, 12)}`}`,
        'A server can belong to only one swarm.',
        leave,
      )
    case 'locked':
      return blocking(
        'swarm',
        `This server is a locked manager of ${isInTargetSwarm ? 'this swarm' : swarmLabel}`,
        'Docker is waiting for the unlock key. Unlock the swarm on the server, or make the server leave that swarm.',
        leave,
      )
    case 'error':
      return blocking(
        'swarm',
        `This server belongs to ${swarmLabel}, but is in an error state`,
        `The server cannot participate in its swarm.${errorSuffix}`,
        leave,
      )
    case 'pending':
      return blocking(
        'swarm',
        `Still joining ${swarmLabel}`,
        `Docker is trying to join but has not succeeded yet.${errorSuffix}`,
        leave,
      )
    case 'unknown':
      if (swarm.nodeId !== null && !isInTargetSwarm)
        return blocking(
          'swarm',
          `Already a ${role} of ${swarmLabel}, according to its node certificate`,
          'A server can belong to only one swarm.',
          leave,
        )
      return passed(
        'swarm',
        docker.running
          ? 'Swarm membership is unknown because this user could not query Docker'
          : 'Swarm membership is unknown because Docker is not running',
      )
    default:
      return assertNever(swarm.state)
  }
}

export const LEAVE_REMEDY_ID = 'swarm.leave'

export const leaveRemedy = (
  target: RemedyTarget,
  { swarm, docker }: Pick<MachineFacts, 'swarm' | 'docker'>,
  swarmLabel = 'the swarm',
) => {
  const remedy = rootRemedy(target, {
    id: LEAVE_REMEDY_ID,
    label: 'Leave that swarm',
    commands: ['docker swarm leave --force'],
    note: `Tasks from ${swarmLabel} will stop on this server${swarm.manager ? '. If this server is the only manager, that swarm will be lost, along with its services, secrets and configs' : ''}. This cannot be undone; the server can only rejoin as a new node.`,
    destructive: true,
  })
  // Leaving a swarm needs only access to Docker, not root.
  return { ...remedy, runnable: docker.running && (remedy.runnable || docker.permitted) }
}
