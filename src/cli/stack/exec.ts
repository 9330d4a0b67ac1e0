// Runs a command in a task, and connects it to the standard streams.
import type { Writable } from 'node:stream'
import { commandInput } from '#shared/actions/exec.ts'
import { AppError } from '#shared/errors.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { capitalize, joinNames, toSentence } from '#shared/text/strings.ts'
import { findService } from './findServices.ts'
import { formatFinding } from './formatPlan.ts'
import { enterRawMode, RESET_MODES } from './rawMode.ts'
import type { ReaderSession } from './session.ts'
import { INTERRUPTED_EXIT_CODE } from './terminal.ts'

/** The exit code that a shell reports for SIGPIPE. */
const CLOSED_OUTPUT_EXIT_CODE = 141
const KILLED_EXIT_CODE = 137

/** Returns the command's exit code. */
export async function exec(session: ReaderSession): Promise<number> {
  const { client, connectionId, options, startDeadline } = session
  const { id, name, desired } = await findService(session)
  const all = await client.services.tasks({ connectionId, service: id }, { signal: startDeadline() })
  // A task is `starting` until its health check passes, which may need this command.
  const tasks = all.filter(
    ({ state, desiredState, containerId }) =>
      containerId !== null && desiredState !== 'shutdown' && (state === 'running' || state === 'starting'),
  )
  const indexes = tasks.map(({ slot }, position) => slot ?? position + 1)
  const task =
    options.index === undefined
      ? (tasks.find(({ phase }) => phase === 'running') ?? tasks[0])
      : tasks[indexes.indexOf(options.index)]
  if (task !== undefined) return runInTask(session, task, options.command)
  if (tasks.length > 0)
    throw new AppError('engine.notFound', `${name} has no running replica ${options.index}.`, {
      hint: `The running replicas are: ${joinNames([...new Set(indexes)].map(String), 20)}.`,
    })
  const { reasons, ongoing } = await client.cluster.health({ connectionId }, { signal: startDeadline() })
  const reason = [...reasons, ...ongoing].find(({ link }) => link?.id === id)
  const cause = reason?.because ?? reason?.text ?? (desired === 0 ? 'It is stopped or has completed' : null)
  throw new AppError(
    'engine.conflict',
    toSentence(`${name} has no running task${cause ? `. ${capitalize(cause)}` : ''}`),
    {
      hint: `${toSentence(reason?.remedy ?? 'See swarmdeck logs')} For a temporary task, use swarmdeck run.`,
    },
  )
}

/** Throws AppError `input.invalid`. */
export function parseCommandInput({ options, terminal }: ReaderSession, command: readonly string[]) {
  const parsed = commandInput.safeParse({ command, user: options.user, workdir: options.workdir })
  if (!parsed.success)
    throw new AppError('input.invalid', AppError.fromZod(parsed.error).message, {
      hint: `See swarmdeck ${options.verb} --help.`,
    })
  const env = options.variables.flatMap((each) => {
    const value = terminal.env[each]
    return each.includes('=') ? each : value === undefined ? [] : `${each}=${value}`
  })
  return { ...parsed.data, env }
}

/** Returns the command's exit code. An interrupt, or a failure of a local stream, stops the command. */
export async function runInTask(
  session: ReaderSession,
  task: Task,
  command: readonly string[],
): Promise<number> {
  const { options, terminal, connectionId } = session
  const { stdin, stdout } = terminal
  const hasTty = options.wantsTty && stdin.isTTY === true && stdout.isTTY === true
  const outputClosed = new AbortController()
  // Waiting for each write limits memory use, and keeps the two streams in order.
  const write = (stream: Writable, bytes: Buffer) =>
    new Promise<void>((written) =>
      stream.write(bytes, (error) => {
        if (error) outputClosed.abort()
        written()
      }),
    )
  let startError = ''
  let leaveRawMode = (): void => {}
  const outcome = await session
    .runInTask(
      {
        ...parseCommandInput(session, command),
        connectionId,
        task,
        connectSignal: session.startDeadline(),
        input: options.isInteractive ? stdin : [],
        ...(hasTty && {
          tty: {
            getSize: () => ({ cols: stdout.columns || 80, rows: stdout.rows || 24 }),
            onStart: (resize) => (leaveRawMode = enterRawMode(terminal, options.isInteractive, resize)),
          },
        }),
        onOutput: async (bytes, source) => {
          if (source === 'docker') startError = bytes.toString().trim()
          else if (!outputClosed.signal.aborted) await write(terminal[source], bytes)
        },
      },
      AbortSignal.any([terminal.interrupt, outputClosed.signal]),
    )
    .finally(() => leaveRawMode())
  if (hasTty && (outcome.kind !== 'exited' || outcome.exitCode === KILLED_EXIT_CODE))
    stdout.write(RESET_MODES)
  const printError = (message: string, hint: string) =>
    terminal.err(formatFinding({ severity: 'error', message, hint, place: null }))
  if (outcome.kind === 'disconnected')
    throw new AppError('link.lost', `The connection to ${task.name} was lost, or its container stopped.`, {
      hint: 'The command’s input and output may be incomplete, and it may still be running. Check what it did before you run it again.',
    })
  if (outcome.kind === 'exited') {
    if (startError !== '') printError(...describeStartError(startError, task))
    return outputClosed.signal.aborted ? CLOSED_OUTPUT_EXIT_CODE : outcome.exitCode
  }
  if (!outcome.isStopped)
    printError(
      `The command could not be stopped in ${task.name}.`,
      'It may still be running, and has seen the end of its input. Check what it did.',
    )
  if (outcome.inputError !== undefined)
    throw new AppError('input.invalid', `Standard input could not be read: ${outcome.inputError}.`, {
      hint: 'The command may have processed a part of it. Check what it did before you run it again.',
    })
  return terminal.interrupt.aborted ? INTERRUPTED_EXIT_CODE : CLOSED_OUTPUT_EXIT_CODE
}

function describeStartError(text: string, { name }: Task): [message: string, hint: string] {
  const [, program] = /exec: "(.*)": (?:executable file not found|stat .* no such file)/.exec(text) ?? []
  if (program === undefined)
    return [
      `The command could not start in ${name}: ${text.replace(/^OCI .*container process: |: unknown$/g, '')}.`,
      'Check the program, --user and --workdir.',
    ]
  return [
    `The image of ${name} has no ${program}.`,
    /^(.*\/)?sh$/.test(program)
      ? 'Run one of the image’s programs without a shell, or open a debug shell in the Swarmdeck window.'
      : 'Check the name, and pass each argument separately. To look around, run sh instead.',
  ]
}
