// Checks whether a backup's swarm is still running. If so, restoring on a spare server is a test restore.
// Restoring on one of its managers would break it, because the others would keep talking to that address.
import { AppError } from '../../../shared/errors.ts'
import type { Backup } from '../../../shared/model/swarm.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { hostOf } from '../../core/state/savedAddresses.ts'
import { readStanding, type Standing } from '../../core/docker/membership.ts'
import { leadsOrFollows } from './engineBack.ts'
import type { ClusterTools } from './tools.ts'

/** A manager responds immediately if its swarm has a leader. */
const answerMs = 5000

export interface RestorePlace {
  readonly backup: Pick<Backup, 'swarmId'>
  /** The node's swarm membership before the restore. */
  readonly standing: Standing
  readonly advertise: string
}

/**
 * Returns the name of another connection that reports a leader for the swarm, or null. Also checks this
 * connection's known managers. Throws `engine.conflict` if the running swarm counts this node as a manager.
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

/** Returns null if Docker does not respond. */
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
    `The backed-up swarm is still running: ${seenBy} reports a leader, and the managers still know ${name}.`,
    {
      hint: `To roll back to this backup, stop Docker on the other managers first. To test the backup, restore it on a server that was never a manager.`,
    },
  )
