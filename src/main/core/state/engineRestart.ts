// Docker reports temporary swarm errors while it stops or starts. Swarmdeck shows such an error only if it
// lasts longer than a restart would.
import { AppError, type ErrorCode } from '../../../shared/errors.ts'

/**
 * For this long, a swarm error is assumed to be caused by a Docker restart. A stopping daemon reports for up
 * to 15 s that it is not in a swarm. A starting daemon briefly reports that it is not a manager.
 */
export const RESTART_GRACE_MS = 16_000

const RESTART_ERROR_CODES: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['swarm.none', 'swarm.notManager'])
export const mayIndicateRestart = ({ code }: { readonly code: ErrorCode }): boolean =>
  RESTART_ERROR_CODES.has(code)

export const restartingError = (name = 'the manager'): AppError =>
  new AppError('docker.notRunning', `Docker on ${name} is restarting.`, {
    hint: 'Wait a moment. Swarmdeck will retry automatically.',
  })
