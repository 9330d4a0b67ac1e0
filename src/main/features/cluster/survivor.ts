// A manager without quorum that may go on alone: what keeps it from that, and whether its key has to be opened first.
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { lookAt, type RaftMachine } from './raftState/look.ts'
import { readStanding, type Standing } from '../../core/docker/membership.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { dockerRootDir } from './engineBack.ts'
import { wholeSecret } from '../../core/docker/secretTexts.ts'
import type { ClusterTools } from './tools.ts'

export type ForceNewAction = ActionOf<'swarm.forceNew'>

/** A manager that may go on alone, as far as can be told before. */
export interface Survivor {
  readonly standing: Standing
  readonly machine: RaftMachine
  /** Opens its key; null without autolock. */
  readonly key: string | null
  /** Its certificate has expired, so its engine has to start in no swarm before it takes it into a new one. */
  readonly outside: boolean
}

/** A swarm that has a leader answers at once; one without takes up to 20 s to say so. Milliseconds. */
const quorumMs = 8000

/**
 * GET /info, /nodes, also of the other managers; the disk of the machine, where a shell can be had.
 * @throws AppError `swarm.none`, `swarm.notManager`, `engine.conflict` where the swarm has a leader, `input.invalid` at `key`
 *   where autolock needs one, `host.*`, `ssh.*` where the machine cannot be looked at as root
 */
export async function readSurvivor(
  engine: Engine,
  action: ForceNewAction,
  {
    connection,
    connectedHost,
    seesLeader,
    unlockKeys,
  }: Pick<ClusterTools, 'connection' | 'connectedHost' | 'seesLeader' | 'unlockKeys'>,
  signal: AbortSignal,
): Promise<Survivor> {
  if (action.key !== undefined) wholeSecret(action.key, 'key')
  const standing = await readStanding(engine, signal)
  const { name, state, manager } = standing
  if (state === 'inactive') throw new AppError('swarm.none', `${name} is not part of a swarm.`)
  // An engine whose certificate has expired does not say what it is: its disk does.
  const mayBe = manager || state === 'locked' || state === 'error'
  if (!mayBe) throw noManager(name)
  const [leads, other] = await Promise.all([hasLeader(engine, standing, signal), seesLeader(engine, signal)])
  if (leads) {
    throw new AppError('engine.conflict', 'The swarm has a leader: nothing has to be forced.', {
      hint: 'Forcing a new cluster would take the other managers their part in it for nothing.',
    })
  }
  if (other !== null) {
    throw new AppError(
      'engine.conflict',
      `The swarm has a leader: ${other} sees it, though ${name} does not.`,
      {
        hint: `Forced, ${name} would lead a second swarm beside it. Unlock it, mend its way to the other managers, or let it leave and join again.`,
      },
    )
  }
  const machine = await look(engine, connectedHost, signal)
  if (state === 'error' && !manager && !machine.expired) throw noManager(name)
  // One that runs may go on as it is, unless its engine is started again to open its key.
  const outside = machine.expired && (!manager || machine.locked)
  if (!machine.locked) return { standing, machine, key: null, outside }
  const swarmId = unlockKeys.lastSwarm(connection.id)
  const key = action.key ?? (swarmId === null ? null : unlockKeys.kept(swarmId))
  if (key === null) {
    throw new AppError('input.invalid', 'The swarm has autolock: its unlock key is needed.', {
      field: 'key',
      hint: 'Enter the key that docker swarm unlock-key printed; without quorum no engine tells it.',
    })
  }
  return { standing, machine, key, outside }
}

const noManager = (name: string): AppError =>
  new AppError('swarm.notManager', `${name} is no manager: it does not hold the state of the swarm.`, {
    hint: 'Connect to a machine that was a manager, or restore a backup.',
  })

async function hasLeader(engine: Engine, { error, state }: Standing, signal: AbortSignal): Promise<boolean> {
  if (state !== 'active' || error !== '') return false
  const limit = AbortSignal.timeout(quorumMs)
  try {
    await listNodes(engine, AbortSignal.any([signal, limit]))
    return true
  } catch (failure) {
    if (limit.aborted || (failure instanceof AppError && failure.code === 'swarm.noQuorum')) return false
    throw failure
  }
}

/**
 * Only the disk tells whether autolock is on: without a leader no engine does. One that is forced with a locked key drops out
 * of its swarm, and the next swarm made there erases what it knew. So nothing is forced where the disk cannot be read.
 */
async function look(
  engine: Engine,
  connectedHost: ActionTools['connectedHost'],
  signal: AbortSignal,
): Promise<RaftMachine> {
  try {
    const shell = await (await connectedHost(signal)).shell(signal)
    return await lookAt(shell, await dockerRootDir(engine, signal), signal)
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof AppError) || !/^(?:host|ssh|nodeLink)\./.test(error.code)) throw error
    throw new AppError(
      error.code,
      `${error.message} Without that it cannot be told whether autolock is on, and forced with a locked key this manager could lose all it knows.`,
      {
        hint: `${error.hint} Only where autolock is surely off: run docker swarm init --force-new-cluster there by hand.`,
        cause: error,
      },
    )
  }
}
