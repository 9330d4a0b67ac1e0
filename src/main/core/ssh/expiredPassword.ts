// If an account's password has expired, sshd still authenticates the user, but refuses commands and
// forwarding. This also applies to key authentication.
import { AppError } from '../../../shared/errors.ts'

export const isPasswordExpired = (stderr: string): boolean =>
  /your password has expired|password change required/i.test(stderr)

/** The code is not `ssh.authFailed`, because prompting for the password again would not help. */
export const passwordExpiredError = (login: string): AppError =>
  new AppError('ssh.passwordExpired', `The password for ${login} has expired.`)
