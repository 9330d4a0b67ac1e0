// What unlocking the connected manager would do.
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { wholeSecret } from '../../core/docker/secretTexts.ts'
import { notLocked, type UnlockAction } from './unlockAction.ts'
import type { ClusterTools } from './tools.ts'

/** GET /info. Errors: `engine.conflict` where it is not locked, `swarm.none`, `input.invalid` without any key. */
export async function unlockPreview(
  engine: Engine,
  action: UnlockAction,
  { connection, unlockKeys }: Pick<ClusterTools, 'connection' | 'unlockKeys'>,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const standing = await readStanding(engine, signal)
  if (standing.state !== 'locked') throw notLocked(standing)
  const swarmId = unlockKeys.lastSwarm(connection.id)
  if (action.key !== undefined) wholeSecret(action.key, 'key')
  else if (swarmId === null || unlockKeys.kept(swarmId) === null) {
    throw new AppError('input.invalid', 'No unlock key is kept for this swarm.', { field: 'key' })
  }
  const { name } = standing
  return {
    title: `Unlock the swarm on ${name}?`,
    intro: action.key === undefined ? 'With the kept key.' : '',
    consequences: [
      consequence('ok', `${name} takes part as a manager again.`, 'Its tasks start again where they should.'),
      consequence(
        'hold',
        'Each locked manager is unlocked on its own.',
        'The swarm decides again once a majority of them is.',
      ),
    ],
    confirm: 'Unlock swarm',
    destructive: false,
    typedName: null,
    note: null,
  }
}
