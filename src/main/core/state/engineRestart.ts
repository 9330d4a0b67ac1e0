// Docker reports temporary swarm errors while it stops or starts. They are shown only if they persist.
import { AppError, type ErrorCode } from '../../../shared/errors.ts'

/**
 * While Docker stops, it reports that it is not in a swarm for up to 15 s before the connection drops.
 * While it starts, it is briefly not a manager.
 */
export const RESTART_GRACE_MS = 16_000

const RESTART_ERROR_CODES: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['swarm.none', 'swarm.notManager'])
export const mayIndicateRestart = ({ code }: { readonly code: ErrorCode }): boolean =>
  RESTART_ERROR_CODES.has(code)

export const restartingError = (name = 'the manager'): AppError =>
  new AppError('docker.notRunning', `Docker on ${name} is restarting.`, {
    hint: 'Wait a moment. Swarmdeck retries automatically.',
  })
