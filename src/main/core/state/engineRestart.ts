// Docker reports temporary swarm errors while it stops or starts. Swarmdeck shows such an error only if it
// lasts longer than a restart would.
import { AppError, type ErrorCode } from '#shared/errors.ts'

/**
 * For this long, swarm errors are assumed to be caused by a Docker restart. A stopping daemon can report "not
 * in a swarm" for up to 15 s. A starting daemon briefly reports "not a manager".
 */
export const RESTART_GRACE_MS = 16_000

const RESTART_ERROR_CODES: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['swarm.none', 'swarm.notManager'])
export const mayIndicateRestart = ({ code }: { readonly code: ErrorCode }): boolean =>
  RESTART_ERROR_CODES.has(code)

export const restartingError = (name = 'the manager'): AppError =>
  new AppError('docker.notRunning', `Docker on ${name} is restarting, or is no longer a manager.`, {
    hint: 'Wait a moment. Swarmdeck keeps checking.',
  })
