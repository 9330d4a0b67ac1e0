// Whether the swarm of a backup still works. On a spare machine a restore is a rehearsal then, beside it; on a machine that its
// managers know it would break it: they go on talking to that address, and take the answers for those of their own.
import { AppError } from '../../../shared/errors.ts'
import type { Backup } from '../../../shared/model/swarm.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { hostOf } from '../../core/state/savedAddresses.ts'
import { readStanding, type Standing } from '../../core/docker/membership.ts'
import { leadsOrFollows } from './engineBack.ts'
import type { ClusterTools } from './tools.ts'

/** An engine that has a leader answers at once; milliseconds. */
const answerMs = 5000

export interface RestorePlace {
  readonly backup: Pick<Backup, 'swarmId'>
  /** Where the machine stands before. */
  readonly standing: Standing
  /** Where it will be reached. */
  readonly advertise: string
}

/**
 * Who sees a leader of that swarm, by name; null where nobody says so. GET /info of other connections, else of the managers
 * that were seen over this one. @throws AppError `engine.conflict` where the managers that work know this machine
 */
export async function livingSwarm(
  { backup: { swarmId }, standing, advertise }: RestorePlace,
  engine: Engine,
  {
    connection,
    elsewhere,
    seesLeader,
    unlockKeys,
  }: Pick<ClusterTools, 'connection' | 'elsewhere' | 'seesLeader' | 'unlockKeys'>,
  signal: AbortSignal,
): Promise<string | null> {
  const asked = await Promise.all(
    elsewhere(swarmId).map(async (other) => ({
      name: other.name,
      standing: other.engine === null ? null : await standingOf(other.engine, signal),
    })),
  )
  let seenBy: string | null = null
  for (const { name, standing: its } of asked) {
    const isOther = its !== null && its.engineId !== standing.engineId
    if (!isOther || its.swarmId !== swarmId || !leadsOrFollows(its)) continue
    if (its.managers.some(({ address }) => hostOf(address) === hostOf(advertise))) {
      throw stillWorks(name, standing.name)
    }
    seenBy = name
  }
  if (seenBy !== null) return seenBy
  if ((standing.swarmId ?? unlockKeys.lastSwarm(connection.id)) !== swarmId) return null
  const manager = await seesLeader(engine, signal)
  if (manager !== null) throw stillWorks(manager, standing.name)
  return null
}

/** Null where it does not answer. */
async function standingOf(engine: Engine, signal: AbortSignal): Promise<Standing | null> {
  try {
    return await readStanding(engine, AbortSignal.any([signal, AbortSignal.timeout(answerMs)]))
  } catch {
    signal.throwIfAborted()
    return null
  }
}

const stillWorks = (seenBy: string, name: string): AppError =>
  new AppError(
    'engine.conflict',
    `The swarm of this backup still works: ${seenBy} sees its leader, and its managers know ${name}.`,
    {
      hint: `To go back to the backup, stop the engines of its other managers first. To try it out, restore it on a machine that was never one of them.`,
    },
  )
