// Runs a command in a temporary task of a deployed service.
import type { OneOffRequest } from '../../main/features/oneOffTasks/index.ts'
import { formatErrorAdvice } from './formatAdvice.ts'
import { AppError } from '#shared/errors.ts'
import { shellWords } from '#shared/text/shellWords.ts'
import { parseCommandInput, runInTask } from './exec.ts'
import { findService } from './findServices.ts'
import type { Session } from './session.ts'
import { INTERRUPTED_EXIT_CODE } from './terminal.ts'

function explainFirstDeploy(error: unknown): never {
  if (!(error instanceof AppError && error.code === 'engine.notFound')) throw error
  const advice =
    "run uses the deployed image. To run a migration before a service starts, also in the first deploy, use swarmdeck up --before SERVICE='COMMAND'."
  const data = error.toData()
  throw AppError.fromData({ ...data, hint: `${formatErrorAdvice(data)}\n${advice}` })
}

/** Returns the command's exit code. */
export async function runOneOff(session: Session): Promise<number> {
  const { connectionId, options, terminal } = session
  const given = shellWords(options.entrypoint ?? '')
  if ('problem' in given) throw new AppError('input.invalid', `--entrypoint: ${given.problem}`, { hint: '' })
  const words = [...given.words, ...options.command]
  parseCommandInput(session, options.entrypoint === undefined ? ['sh', ...words] : words)
  const { id: serviceId } = await findService(session).catch(explainFirstDeploy)
  const deadline = session.startDeadline()
  let status = ''
  const onStatus = (text: string) => {
    status = text
    terminal.showStatus?.(text)
  }
  const request: OneOffRequest = {
    connectionId,
    serviceId,
    onStatus,
    onNote: terminal.err,
    run: (task, { entrypoint, command, env }) => {
      onStatus('')
      const line =
        options.entrypoint === undefined ? [...entrypoint, ...(words.length > 0 ? words : command)] : words
      return runInTask(
        { ...session, options: { ...options, variables: [...env, ...options.variables] } },
        task,
        line,
      )
    },
  }
  return session.withOneOffTask(request, deadline).catch((error: unknown) => {
    terminal.showStatus?.('')
    if (terminal.interrupt.aborted) return INTERRUPTED_EXIT_CODE
    if (status === '' || !deadline.aborted) throw error
    throw new AppError('timeout', `${status} did not finish in time.`, {
      hint: 'To wait longer, increase --timeout.',
    })
  })
}
