import { AppError } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { readMembership } from '../../../core/docker/swarmMembership.ts'
import { consequence } from '../../../core/actions/previewText.ts'
import type { PreviewBody } from '../../../core/actions/defineAction.ts'
import { assertNotRedacted } from '../../../core/docker/redactSecrets.ts'
import { notLockedError, type UnlockAction } from './unlockAction.ts'
import type { ClusterTools } from '../clusterTools.ts'

/**
 * Throws AppError `engine.conflict` if the node is not locked, `swarm.none` if it is not in a
 * swarm, and `input.invalid` if no key is given or saved.
 */
export async function unlockPreview(
  engine: Engine,
  action: UnlockAction,
  { connection, unlockKeys }: Pick<ClusterTools, 'connection' | 'unlockKeys'>,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const membership = await readMembership(engine, signal)
  if (membership.state !== 'locked') throw notLockedError(membership)
  const swarmId = unlockKeys.lastSwarm(connection.id)
  if (action.key !== undefined) assertNotRedacted(action.key, 'key')
  else if (swarmId === null || unlockKeys.current(swarmId) === null) {
    throw new AppError('input.invalid', 'No unlock key is saved for this swarm.', { field: 'key' })
  }
  const { name } = membership
  return {
    title: `Unlock the swarm on ${name}?`,
    intro: action.key === undefined ? `Swarmdeck will unlock ${name} with the saved key.` : '',
    consequences: [
      consequence(
        'ok',
        `${name} will rejoin the swarm as a manager.`,
        'The node’s tasks will be restarted as needed.',
      ),
      consequence(
        'hold',
        'Each locked manager must be unlocked separately.',
        'Quorum will be restored once a majority of the managers is unlocked.',
      ),
    ],
    confirm: 'Unlock swarm',
    destructive: false,
    typedName: null,
    note: null,
  }
}
