// sshd accepts a login whose password has expired, even with a key, but then refuses commands and forwarding.
import { AppError } from '../../../shared/errors.ts'

export const isPasswordExpired = (stderr: string): boolean =>
  /your password has expired|password change required/i.test(stderr)

/** The code is not `ssh.authFailed`, because prompting for the password again would not help. */
export const passwordExpiredError = (login: string): AppError =>
  new AppError('ssh.passwordExpired', `The password for ${login} has expired.`)
