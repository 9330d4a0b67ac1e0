// On many cloud images, cloud-init gives root's key a forced command that prints which user to log in as.
// The login succeeds, but that command replaces every other command.
import { AppError } from '#shared/errors.ts'

/** Returns null unless `stdout` contains cloud-init's message. */
export function findWrongUserError(stdout: string): AppError | null {
  const [, user, refused] =
    /Please login as the user "([\w.-]{1,64})" rather than the user "([\w.-]{1,64})"/.exec(stdout) ?? []
  if (user === undefined || refused === undefined) return null
  // cloud-init prints NONE if the image has no default user.
  const suggestion = user === 'NONE' ? 'the user that was created with the server' : user
  return new AppError('ssh.wrongUser', `This server does not allow ${refused}. Log in as ${suggestion}.`)
}
