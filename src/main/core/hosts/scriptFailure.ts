// Why a script on a machine failed, or never began, in words.
import { AppError } from '../../../shared/errors.ts'
import type { Marked } from './afterMark.ts'
import { sudoAsks } from './sudoPassword.ts'

/** Why a script never began. */
export function unbegun(login: string, asRoot: boolean, stdout: Marked, stderr: Marked): AppError {
  // Before its first question sudo may lecture, in paragraphs of their own.
  const said = (stderr.before().trim().split('\n\n').at(-1) ?? '').slice(-500)
  if (stdout.reached() && asRoot) {
    const sudo = sudoAsks(said)
    return new AppError(
      'host.rootNeeded',
      sudo === 'refused'
        ? `${login} may not become root: sudo did not take the password.`
        : `${login} may not become root: ${said === '' ? 'sudo gives no reason' : firstLine(said)}.`,
      {
        details: { login, said, ...(sudo === null ? {} : { sudo }) },
      },
    )
  }
  return new AppError('host.noShell', `${login} may log in, but not run commands there.`, {
    hint: 'Give this login an ordinary shell without a forced command, or use another login.',
    details: { login, said },
  })
}

/** @param code its status; null where a signal ended it */
export const commandFailed = (login: string, code: number | null, stderr: string): AppError => {
  const said = stderr.trim().slice(-2000)
  const last = said.split('\n').at(-1)?.trim() ?? ''
  const how = code === null ? 'was ended by a signal' : `ended with status ${code}`
  return new AppError(
    'host.commandFailed',
    `A command on ${login} ${how}${last === '' ? '.' : `: ${last.replace(/\.$/, '')}.`}`,
    {
      details: { login, code, said },
    },
  )
}

const firstLine = (text: string): string => (text.split('\n')[0] ?? '').trim().replace(/\.$/, '')
