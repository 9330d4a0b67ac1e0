// Describes the state of a node after a swarm restore or `--force-new-cluster` was interrupted. Swarmdeck
// confirms such a change just before the node can become the leader. Without that confirmation, a script on
// the node rolls the change back (see raftState/dockerRestartScript.ts).
import { basename, dirname } from 'node:path/posix'
import type { Operation } from '#shared/state/operation.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { serviceCommand, defaultService } from '#core/dockerRestart/dockerServiceCommands.ts'
import { getStepFacts } from '#shared/state/legacyText.ts'

export interface RecoveryLeftovers {
  /** A short summary, without a final period. */
  readonly detail: string
  /** Instructions for the user, one per line. Each shell command is on a separate line. */
  readonly log: readonly string[]
}

/** @param operation the last journal entry of a `swarm.restore` or `swarm.forceNew` */
export function describeInterruptedRecovery({
  action,
  steps,
}: Pick<Operation, 'action' | 'steps'>): RecoveryLeftovers {
  const facts = steps.map((step) => ({ ...getStepFacts(step), state: step.state }))
  const forceNewStep = facts.find(({ newLeader }) => newLeader !== undefined)
  if (forceNewStep?.newLeader === undefined) return { detail: 'No step had started', log: [] }
  const name = forceNewStep.newLeader
  const folder = facts.map(({ previousFolder }) => previousFolder).find(Boolean) ?? null
  if (forceNewStep.state === 'done') return { detail: `${name} is the leader`, log: [] }
  if (forceNewStep.state === 'waiting' || forceNewStep.isNotStarted) {
    const detail = `Any changes to ${name} will be rolled back automatically within a few minutes`
    if (folder === null) return { detail, log: [] }
    // If the restored swarm has only one manager, the node elects itself leader without waiting for
    // Swarmdeck. Once the node is the leader, the restore is no longer rolled back.
    return {
      detail: `${detail}. If the node becomes the leader of the restored swarm before then, it will not roll back`,
      log: [
        `If ${name} has become the leader or was rebooted, restore the previous state manually:`,
        ...getRollbackCommands(folder),
      ],
    }
  }
  const detail = `It is not known whether ${name} is the leader`
  // If Docker restarted with swarm mode inactive, the Cluster page offers no recovery. Show the Docker
  // command instead.
  const continueHint = facts.some(({ isOutsideSwarm }) => isOutsideSwarm)
    ? `If there is no leader, continue by running this on ${name}: docker swarm init --force-new-cluster. Creating a swarm on that node in any other way will erase the existing swarm data.`
    : `If there is no leader, open the Cluster page and force a new cluster on ${name}.`
  if (action.kind !== 'swarm.restore') {
    return {
      detail,
      log: facts.some(({ decryptsKey }) => decryptsKey)
        ? [continueHint, 'Until then, the manager’s key may be stored unencrypted on its disk.']
        : [continueHint],
    }
  }
  return {
    detail,
    log: [continueHint, `Or restore the previous state on ${name}:`, ...getRollbackCommands(folder)],
  }
}

/**
 * Returns the commands that restore the previous swarm data from `folder`. The commands do nothing to the
 * swarm directory if `folder` no longer exists, so they are safe to run after an automatic rollback.
 */
function getRollbackCommands(folder: string | null): string[] {
  if (folder === null) return ['docker swarm leave --force']
  const previous = basename(folder)
  const restoredFolder = previous.replace('before-restore', 'restored')
  const moveCommands = [
    ['cd', dirname(folder)],
    ['test', '-d', previous],
    ['mv', 'swarm', restoredFolder],
    ['mv', previous, 'swarm'],
  ]
  return [
    `sudo ${serviceCommand(defaultService, 'stop')}`,
    shellLine(['sudo', 'sh', '-c', moveCommands.map((args) => shellLine(args)).join(' && ')]),
    `sudo ${serviceCommand(defaultService, 'start')}`,
  ]
}
