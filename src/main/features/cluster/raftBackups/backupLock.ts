// Allows only one Raft backup per swarm at a time, even across connections. Each backup stops a manager, and
// stopping two managers could break quorum.
import { AppError } from '#shared/errors.ts'

/** The name of the manager being backed up, by swarm ID. */
const inProgress = new Map<string, string>()

/** Throws AppError `engine.conflict` if this process is already backing up the swarm. */
export function assertNoBackupRunning(swarmId: string): void {
  const name = inProgress.get(swarmId)
  if (name === undefined) return
  throw new AppError('engine.conflict', `A backup of this swarm is already in progress on ${name}.`, {
    hint: 'Stopping two managers at once could break quorum. Wait for that backup to finish, then try again.',
  })
}

/** Runs `steps` while holding the swarm's backup lock. Throws AppError `engine.conflict` if another backup holds it. */
export async function* withBackupLock<T>(
  swarmId: string,
  name: string,
  steps: () => AsyncIterable<T>,
): AsyncGenerator<T> {
  assertNoBackupRunning(swarmId)
  inProgress.set(swarmId, name)
  try {
    yield* steps()
  } finally {
    inProgress.delete(swarmId)
  }
}
