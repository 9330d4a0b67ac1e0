// Whether a machine is in a swarm already, and in which. Pure over the facts, so that it serves one machine and many.
import { assertNever } from '../../../../../shared/errors.ts'
import type { Finding, MachineFacts } from '../../../../../shared/model/setup.ts'
import { asRoot, blocking, fine, type Patient } from './finding.ts'

export interface SwarmScene {
  /** The id of the swarm that machines are added to; null where a new one is made. */
  readonly joins: string | null
  /** Node ids of that swarm: a worker may not know its swarm's id, but always its own. */
  readonly members?: ReadonlySet<string>
}

const itSays = ' It says: '
/** What the engine said of its trouble, out of a finding made before. */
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
      return fine('swarm', 'In no swarm')
    case 'active':
      if (here) return fine('swarm', `A ${role} of this swarm already`)
      return blocking(
        'swarm',
        `Already a ${role} of ${joins === null || swarm.clusterId === null ? which : `another swarm, ${swarm.clusterId.slice(0, 12)}`}`,
        'A machine is in one swarm at a time.',
        leave,
      )
    case 'locked':
      return blocking(
        'swarm',
        `A manager of ${here ? 'this swarm' : which}, which is locked`,
        'Its engine waits for the unlock key since it started: unlock it there, or let it leave.',
        leave,
      )
    case 'error':
      return blocking(
        'swarm',
        `In ${which}, and in trouble there`,
        `Its engine cannot take part in its swarm.${said}`,
        leave,
      )
    case 'pending':
      return blocking(
        'swarm',
        `On its way into ${which}`,
        `Its engine tries to join and has not managed to yet.${said}`,
        leave,
      )
    case 'unknown':
      if (swarm.nodeId !== null && !here)
        return blocking(
          'swarm',
          `Already a ${role} of ${which}, though its engine does not say so`,
          'A machine is in one swarm at a time.',
          leave,
        )
      return fine(
        'swarm',
        docker.running
          ? 'Not known: the engine does not answer this login'
          : 'Not known while Docker does not run',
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
    note: `Its tasks of ${which} end here${swarm.manager ? ', and if it is that swarm’s only manager, that swarm is lost with its services, secrets and configs' : ''}. This cannot be undone, only joined anew.`,
    destructive: true,
  })
  // The group docker is enough for it.
  return { ...remedy, runnable: docker.running && (remedy.runnable || docker.permitted) }
}
