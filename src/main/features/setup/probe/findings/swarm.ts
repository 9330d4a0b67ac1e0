// Checks whether a server is already in a swarm. Used by the per-server and cross-server checks.
import { assertNever } from '../../../../../shared/errors.ts'
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { asRoot, blocking, fine, type Patient } from './finding.ts'

export interface SwarmScene {
  /** Null if the setup creates a new swarm. */
  readonly joins: string | null
  /** Node IDs of the target swarm. A worker may not know its swarm ID, but always knows its node ID. */
  readonly members?: ReadonlySet<string>
}

const itSays = ' Docker reports: '
/** Recovers Docker's error message from an earlier finding. */
export const troubleIn = (finding: Finding | undefined): string => finding?.reason.split(itSays)[1] ?? ''

export function swarmFinding(
  patient: Patient,
  facts: Pick<MachineFacts, 'swarm' | 'docker'>,
  scene: SwarmScene,
  trouble = '',
): Finding {
  const { swarm, docker } = facts
  const { joins, members } = scene
  const here =
    (joins !== null && swarm.clusterId === joins) ||
    (swarm.nodeId !== null && members?.has(swarm.nodeId) === true)
  const which = swarm.clusterId === null ? 'a swarm' : `swarm ${swarm.clusterId.slice(0, 12)}`
  const role = swarm.manager ? 'manager' : 'worker'
  const leave = [leaveRemedy(patient, facts, which)]
  const said = trouble === '' ? '' : `${itSays}${trouble}`
  switch (swarm.state) {
    case 'inactive':
      return fine('swarm', 'Not in a swarm')
    case 'active':
      if (here) return fine('swarm', `Already a ${role} of this swarm`)
      return blocking(
        'swarm',
        `Already a ${role} of ${joins === null || swarm.clusterId === null ? which : `another swarm, ${swarm.clusterId.slice(0, 12)}`}`,
        'A server can belong to only one swarm.',
        leave,
      )
    case 'locked':
      return blocking(
        'swarm',
        `A manager of ${here ? 'this swarm' : which}, which is locked`,
        'Docker has been waiting for the unlock key since it started. Unlock it on the server, or leave that swarm.',
        leave,
      )
    case 'error':
      return blocking(
        'swarm',
        `In ${which}, but in an error state`,
        `The server cannot participate in its swarm.${said}`,
        leave,
      )
    case 'pending':
      return blocking(
        'swarm',
        `Still joining ${which}`,
        `Docker is trying to join but has not succeeded yet.${said}`,
        leave,
      )
    case 'unknown':
      if (swarm.nodeId !== null && !here)
        return blocking(
          'swarm',
          `Already a ${role} of ${which}, according to its node certificate`,
          'A server can belong to only one swarm.',
          leave,
        )
      return fine(
        'swarm',
        docker.running
          ? 'Swarm membership is unknown because Docker is not responding to this user'
          : 'Swarm membership is unknown because Docker is not running',
      )
    default:
      return assertNever(swarm.state)
  }
}

const leaveRemedy = (
  patient: Patient,
  { swarm, docker }: Pick<MachineFacts, 'swarm' | 'docker'>,
  which: string,
) => {
  const remedy = asRoot(patient, {
    id: 'swarm.leave',
    label: 'Leave that swarm',
    commands: ['docker swarm leave --force'],
    note: `Tasks from ${which} stop on this server${swarm.manager ? '. If it is the only manager, that swarm is lost with its services, secrets and configs' : ''}. This cannot be undone; the server can only rejoin as a new node.`,
    destructive: true,
  })
  // This needs only Docker access, not root.
  return { ...remedy, runnable: docker.running && (remedy.runnable || docker.permitted) }
}
