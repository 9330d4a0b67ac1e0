// Builds the errors for scripts that failed or could not start.
import { AppError } from '#shared/errors.ts'
import type { ScriptOutput } from './skipShellStartupOutput.ts'
import { classifySudoError, findSudoReason, REQUIRETTY_HINT, requiresTty } from '../ssh/sudoOutput.ts'
import { isPasswordExpired, passwordExpiredError } from '../ssh/expiredPassword.ts'
import { findWrongUserError } from '../ssh/wrongUser.ts'

export function createNotStartedError(
  userAtHost: string,
  asRoot: boolean,
  stdout: ScriptOutput,
  stderr: ScriptOutput,
): AppError {
  if (!stdout.reachedShell() && isPasswordExpired(stderr.preamble())) return passwordExpiredError(userAtHost)
  const wrongUser = findWrongUserError(stdout.preamble())
  if (wrongUser !== null) return wrongUser
  // Use only the last paragraph, because sudo may print a first-use warning before it prompts.
  const errorOutput = (stderr.preamble().trim().split('\n\n').at(-1) ?? '').slice(-500)
  if (stdout.reachedShell() && asRoot) {
    const sudo = classifySudoError(errorOutput)
    return new AppError(
      'host.rootNeeded',
      sudo === 'refused'
        ? `${userAtHost} cannot run commands as root: sudo rejected the password.`
        : `${userAtHost} cannot run commands as root: ${errorOutput === '' ? 'sudo gave no reason' : findSudoReason(errorOutput)}.`,
      {
        ...(requiresTty(errorOutput) && { hint: REQUIRETTY_HINT }),
        details: { login: userAtHost, said: errorOutput, ...(sudo === null ? {} : { sudo }) },
      },
    )
  }
  return new AppError('host.noShell', `${userAtHost} can log in but cannot run commands.`, {
    hint: 'Give this user a regular shell without a forced command, or log in as another user.',
    details: { login: userAtHost, said: errorOutput },
  })
}

/** @param code the exit code, or null if the command was killed by a signal */
export const createCommandFailedError = (
  userAtHost: string,
  code: number | null,
  stderr: string,
): AppError => {
  const errorOutput = stderr.trim().slice(-2000)
  const lines = errorOutput.split('\n')
  // The last line usually gives the cause. apt and dpkg print the cause first, followed by advice.
  const cause = (lines.find((line) => /^(E|dpkg: error): /.test(line)) ?? lines.at(-1))?.trim() ?? ''
  const outcome = code === null ? 'was killed by a signal' : `exited with status ${code}`
  return new AppError(
    'host.commandFailed',
    `A command on ${userAtHost} ${outcome}${cause === '' ? '.' : `: ${cause.replace(/\.$/, '')}.`}`,
    {
      details: { login: userAtHost, code, said: errorOutput },
    },
  )
}
