// Builds the errors for scripts that failed or could not start.
import { AppError } from '../../../shared/errors.ts'
import type { Marked } from './afterMark.ts'
import { sudoAsks } from './sudoPassword.ts'

export function unbegun(login: string, asRoot: boolean, stdout: Marked, stderr: Marked): AppError {
  // Use only the last paragraph, because sudo may print its lecture before the first prompt.
  const said = (stderr.before().trim().split('\n\n').at(-1) ?? '').slice(-500)
  if (stdout.reached() && asRoot) {
    const sudo = sudoAsks(said)
    return new AppError(
      'host.rootNeeded',
      sudo === 'refused'
        ? `${login} cannot run commands as root: sudo rejected the password.`
        : `${login} cannot run commands as root: ${said === '' ? 'sudo gave no reason' : firstLine(said)}.`,
      {
        details: { login, said, ...(sudo === null ? {} : { sudo }) },
      },
    )
  }
  return new AppError('host.noShell', `${login} can log in but cannot run commands.`, {
    hint: 'Give this user a regular shell without a forced command, or log in as another user.',
    details: { login, said },
  })
}

/** @param code the exit code, or null if the command was killed by a signal */
export const commandFailed = (login: string, code: number | null, stderr: string): AppError => {
  const said = stderr.trim().slice(-2000)
  const last = said.split('\n').at(-1)?.trim() ?? ''
  const how = code === null ? 'was killed by a signal' : `exited with status ${code}`
  return new AppError(
    'host.commandFailed',
    `A command on ${login} ${how}${last === '' ? '.' : `: ${last.replace(/\.$/, '')}.`}`,
    {
      details: { login, code, said },
    },
  )
}

const firstLine = (text: string): string => (text.split('\n')[0] ?? '').trim().replace(/\.$/, '')
