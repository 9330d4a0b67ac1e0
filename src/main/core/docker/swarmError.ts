import { AppError } from '#shared/errors.ts'
import { toAppError } from './toAppError.ts'

/**
 * Converts a request error to an AppError, replacing Docker's message if it is verbose or vague.
 * @param subject names the requested object in the message, for example `service web`
 */
export function toSwarmError(error: unknown, subject: string): AppError {
  if (error instanceof AppError) return error
  const message = error instanceof Error ? error.message : ''
  if (/\b\d+ matches found\b/.test(message)) {
    return new AppError('input.invalid', `More than one object matches ${subject}.`, {
      hint: 'Use the full ID.',
      cause: error,
    })
  }
  if (/rpc error: code = DeadlineExceeded/.test(message)) {
    return new AppError('timeout', `Docker timed out on the request for ${subject}.`, {
      hint: 'Managers can be unresponsive for a minute or two while they elect a leader. Check whether the change was applied, then try again.',
      cause: error,
    })
  }
  const appError = toAppError(error, subject.charAt(0).toUpperCase() + subject.slice(1))
  const errorOptions = {
    cause: error,
    ...(appError.details === undefined ? {} : { details: appError.details }),
  }
  switch (appError.code) {
    case 'engine.notFound':
      // A list request returns 404 only if its filter names an object that does not exist.
      return new AppError(
        appError.code,
        subject === 'the tasks'
          ? 'The service or node no longer exists.'
          : `There is no ${subject.replace(/^(?:an?|the) /, 'such ')}.`,
        errorOptions,
      )
    case 'swarm.none':
      return new AppError(appError.code, 'This server is not part of a swarm.', errorOptions)
    case 'swarm.notManager':
      return new AppError(appError.code, 'This node is a worker, not a manager.', errorOptions)
    case 'swarm.locked':
      return new AppError(appError.code, 'This manager is locked because Docker restarted.', errorOptions)
    case 'swarm.noQuorum':
      return createNoQuorumError(message)
    default:
      return appError
  }
}

/** @param message Docker's original error message */
export const createNoQuorumError = (message: string): AppError =>
  /manager is being prepared/i.test(message)
    ? new AppError('swarm.noQuorum', 'This manager is still starting or cannot reach the other managers.', {
        hint: 'Wait a minute. If the problem persists, bring the other managers back online or open 2377/tcp between them.',
        details: { engine: message },
      })
    : new AppError('swarm.noQuorum', 'The swarm has no leader: too few managers are responding.', {
        details: { engine: message },
      })
