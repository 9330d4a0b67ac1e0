import { AppError } from '#shared/errors.ts'
import { runProcess, sanitizeShellVariable } from '#core/platform/processes.ts'
import type { Message } from '../alertMessage.ts'
import { MAX_RESPONSE_LENGTH } from './deliveryError.ts'

const TIMEOUT_MS = 30_000

/**
 * Runs the command in a shell and returns its output. The message is passed in environment variables to
 * prevent shell injection.
 * @throws AppError `alert.undelivered` if the command fails or times out
 */
export async function runCommand(command: string, { cluster, state, text, url }: Message): Promise<string> {
  const env = {
    ...process.env,
    ALERT_CLUSTER: sanitizeShellVariable(cluster),
    ALERT_STATE: state,
    ALERT_TEXT: sanitizeShellVariable(text),
    ALERT_URL: sanitizeShellVariable(url ?? ''),
  }
  const { code, stdout, stderr, stopped } = await runProcess(
    { shell: command },
    { env, timeoutMs: TIMEOUT_MS },
  ).catch((cause: unknown) => {
    throw new AppError('alert.undelivered', 'The shell for the command could not be started.', { cause })
  })
  const printed = (stdout.trim() || stderr.trim()).slice(0, MAX_RESPONSE_LENGTH)
  // Swarmdeck leaves the code page alone, because it also decides how cmd.exe reads a batch file.
  const isGarbled = process.platform === 'win32' && printed.includes('\uFFFD')
  const output = isGarbled
    ? `${printed} (To show all characters, start the script with “chcp 65001 >nul”.)`
    : printed
  if (code === 0 && !stopped) return output === '' ? 'The command succeeded.' : output
  const outcome = stopped ? 'did not finish within 30 s' : `exited with code ${code ?? 'unknown'}`
  // This error becomes an alert that viewers can read, and the output can repeat the command's credentials.
  if (state !== 'test')
    throw new AppError('alert.undelivered', `The command ${outcome}.`, {
      hint: 'To see its output, send a test as an admin.',
    })
  throw new AppError('alert.undelivered', `The command ${outcome}${output === '' ? '.' : `: ${output}`}`)
}
