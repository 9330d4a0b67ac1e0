// Recognizes Docker's errors for a Raft log (WAL) or snapshot that cannot be read. A restart does not help.
import { AppError } from '#shared/errors.ts'

const DAMAGE_PATTERN = /can't initialize raft node: .*(?:\bWAL\b|\bsnap: |unable to decrypt)/
/** These errors name a system call on a file. The disk or its mount is at fault, and the state may be intact. */
const SYSTEM_ERROR_PATTERN =
  /: (?:open|read|write|mkdir|sync|readdirent) \/|file already locked|no space left/

/** @param error the swarm error from GET /info */
export const isRaftStateDamaged = (error: string): boolean =>
  DAMAGE_PATTERN.test(error) && !SYSTEM_ERROR_PATTERN.test(error)

export const createDamagedStateError = (name: string, error: string): AppError =>
  new AppError('swarm.stateDamaged', `The Raft state on ${name} is damaged.`, { details: { engine: error } })
