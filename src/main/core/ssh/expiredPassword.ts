// If an account's password has expired, sshd still authenticates the user, but refuses commands and
// forwarding. This also applies to key authentication.
import { AppError } from '#shared/errors.ts'

export const isPasswordExpired = (stderr: string): boolean =>
  /your password has expired|password change required/i.test(stderr)

/** Not reported as `ssh.authFailed`, because that would ask the user for the same expired password again. */
export const passwordExpiredError = (login: string): AppError =>
  new AppError('ssh.passwordExpired', `The password for ${login} has expired.`)
