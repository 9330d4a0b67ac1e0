// Runs a command in one or all running tasks of a service. The command and its output may contain secrets, so
// they never appear in titles, logs or errors. Output is returned only in a step's `result`.
import { stripVTControlCharacters } from 'node:util'
import { dockerExecLine, HIDDEN_COMMAND, type ExecAction } from '#shared/actions/exec.ts'
import { AppError, assertNever } from '#shared/errors.ts'
import type { CommandResult, OperationStep } from '#shared/state/operation.ts'
import { pause } from '#shared/util/pause.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { AcceptedAction, StepStatus } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { defineAction, type PreviewBody } from '#core/actions/defineAction.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { runCommand, type CommandOutcome } from '../terminals/index.ts'
import { loadServiceContext, type ServiceContext } from './servicePreviewContext.ts'

const MAX_TASK_OUTPUT_BYTES = 64 * 1024
/** The limit for the combined output of all tasks that the command runs in. */
const MAX_TOTAL_OUTPUT_BYTES = 256 * 1024
const PROGRESS_INTERVAL_MS = 500
const CONNECT_TIMEOUT_MS = 20_000
const MAX_NODES_TRIED = 3
const MAX_COMMANDS_SHOWN = 5

type NodeAccess = Pick<ActionTools, 'nodeHost'>

interface Target {
  readonly task: string
  readonly node: string
  readonly nodeId: string
  readonly container: string
}

const formatTarget = ({ task, node }: Target): string => `${task} on ${node}`

const runningTargets = ({ tasks, nodes }: ServiceContext): Target[] =>
  tasks.flatMap(({ name, phase, nodeId, containerId }) =>
    phase === 'running' && nodeId !== null && containerId !== null
      ? [{ task: name, node: nodes.get(nodeId)?.hostname ?? nodeId, nodeId, container: containerId }]
      : [],
  )

const dockerCommands = (action: ExecAction, targets: readonly Target[]): string[] => [
  ...targets
    .slice(0, MAX_COMMANDS_SHOWN)
    .flatMap(({ node, container }) => [`# on ${node}`, dockerExecLine(action, container.slice(0, 12))]),
  ...(targets.length > MAX_COMMANDS_SHOWN
    ? [`# and in ${pluralize(targets.length - MAX_COMMANDS_SHOWN, 'more task')}`]
    : []),
]

/**
 * The preview works without a running task, so that the user can create an automation rule for a stopped
 * service.
 */
function previewExec(context: ServiceContext, action: ExecAction): PreviewBody {
  const { name } = context.service
  const running = runningTargets(context)
  const targets = action.tasks === 'all' ? running : running.slice(0, 1)
  const locations = formatList(targets.map(formatTarget))
  return {
    subject: name,
    title: `Run a command in ${name}`,
    consequences: [
      targets.length === 0
        ? consequence(
            'warn',
            `${name} has no running task.`,
            'The command needs a running task and will fail without one.',
          )
        : targets.length > 1
          ? consequence(
              'busy',
              `The command will run in ${targets.length} tasks, one at a time.`,
              `${locations}.`,
            )
          : consequence(
              'busy',
              `The command will run in ${locations}.`,
              running.some(({ nodeId }) => nodeId !== targets[0]?.nodeId)
                ? 'If that node is unreachable, a task on another node will be used.'
                : '',
            ),
    ],
    confirm: `Run a command in ${name}`,
    ...(targets.length > 0 && { commands: dockerCommands(action, targets) }),
  }
}

/** Returns the first task whose node is reachable. If there is none, throws the first connection error. */
async function findFirstReachable(
  targets: readonly Target[],
  tools: NodeAccess,
  signal: AbortSignal,
): Promise<Target> {
  const errors: AppError[] = []
  const onePerNode = [...Map.groupBy(targets, ({ nodeId }) => nodeId).values()].flatMap((nodeTargets) =>
    nodeTargets.slice(0, 1),
  )
  for (const target of onePerNode.slice(0, MAX_NODES_TRIED)) {
    const deadline = withTimeout(signal, CONNECT_TIMEOUT_MS)
    try {
      await (await tools.nodeHost(target.nodeId, deadline)).engine(deadline)
      return target
    } catch (error) {
      signal.throwIfAborted()
      errors.push(notStartedError(target, error))
    }
  }
  throw errors[0] ?? new AppError('internal', 'There is no task to choose from.')
}

function notStartedError(target: Target, thrown: unknown): AppError {
  const { code, message, hint } = toAppError(thrown, target.node)
  return new AppError(code, `The command was not started in ${formatTarget(target)}. ${message}`, { hint })
}

/** Keeps the end of a command's output. */
class OutputTail {
  readonly #maxBytes: number
  #bytes: Buffer = Buffer.alloc(0)
  #truncated = false

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  add(bytes: Buffer): void {
    const all = Buffer.concat([this.#bytes, bytes])
    this.#truncated ||= all.length > this.#maxBytes
    this.#bytes = all.subarray(Math.max(0, all.length - this.#maxBytes))
  }

  read(): Pick<CommandResult, 'output' | 'truncated'> {
    const text = stripVTControlCharacters(this.#bytes.toString('utf8'))
      .replace(/\r+\n?/g, '\n')
      .replace(/[^\P{Cc}\n\t]/gu, '')
    // Drop a partial UTF-8 character left by truncation.
    return { output: this.#truncated ? text.replace(/^\uFFFD+/, '') : text, truncated: this.#truncated }
  }
}

/** Converts the command's result to an error. Returns null if the command exited with code 0. */
function toCommandError(
  end: CommandOutcome,
  target: Target,
  action: ExecAction,
  output: string,
): AppError | null {
  const location = formatTarget(target)
  switch (end.kind) {
    case 'exited': {
      const { exitCode } = end
      if (exitCode === 0) return null
      if (
        typeof action.command === 'string' &&
        /^OCI runtime exec failed.*"sh": executable file/.test(output)
      )
        return new AppError('terminal.noShell', `The image of ${target.task} has no shell.`, {
          hint: 'Run the command without a shell, as a program with arguments.',
        })
      return new AppError('command.failed', `The command exited with code ${exitCode} in ${location}.`, {
        details: { exitCode },
      })
    }
    case 'disconnected': {
      const outcome =
        end.exitCode === null
          ? 'The command’s result is unknown.'
          : `The command exited with code ${end.exitCode}, but its output is incomplete.`
      return new AppError(
        'command.failed',
        `The connection was lost while the command was running in ${location}. ${outcome}`,
        {
          hint: 'Check what the command did before you run it again.',
          details: { exitCode: end.exitCode, disconnected: true },
        },
      )
    }
    case 'timedOut':
    case 'canceled': {
      const outcomeText =
        end.kind === 'timedOut' ? `timed out after ${action.timeoutSeconds} s` : 'was canceled'
      const details = { timedOut: end.kind === 'timedOut', stopped: end.isStopped }
      if (!end.isStopped)
        return new AppError(
          'command.failed',
          `The command ${outcomeText} in ${location}, but could not be stopped and may still be running.`,
          { hint: `Stop the process from a terminal, or replace the task ${target.task}.`, details },
        )
      return end.kind === 'timedOut'
        ? new AppError('command.failed', `The command ${outcomeText} in ${location} and was stopped.`, {
            hint: 'Increase the timeout if the command needs more time.',
            details,
          })
        : new AppError('cancelled', `The command was stopped in ${location}.`)
    }
    default:
      return assertNever(end)
  }
}

const withoutPeriod = (sentence: string): string => sentence.replace(/\.$/, '')

/**
 * Runs the command in each task in turn. Updates the `mayBeRunning` set as it goes, so that the caller can
 * report the tasks in which the command may still be running.
 */
async function* runInTargets(
  action: ExecAction,
  targets: readonly Target[],
  { tools, mayBeRunning }: { readonly tools: NodeAccess; readonly mayBeRunning: Set<Target> },
  signal: AbortSignal,
): AsyncGenerator<StepStatus> {
  const maxBytes = Math.min(MAX_TASK_OUTPUT_BYTES, Math.ceil(MAX_TOTAL_OUTPUT_BYTES / targets.length))
  let steps = targets.map((each): OperationStep => ({
    title: formatTarget(each),
    state: 'waiting',
    detail: '',
  }))
  const failures: AppError[] = []
  const report = (detail: string, log: readonly string[] = []): StepStatus => {
    const done = steps.filter(({ state }) => state === 'done').length
    const progress = targets.length > 1 ? { done, total: targets.length } : null
    return { state: 'running', progress, detail, log, steps }
  }
  for (const [index, target] of targets.entries()) {
    const title = formatTarget(target)
    if (signal.aborted) {
      steps = steps.with(index, { title, state: 'skipped', detail: 'Not started' })
      continue
    }
    const tail = new OutputTail(maxBytes)
    const update = (state: OperationStep['state'], detail: string, exitCode: number | null = null): void => {
      const { task, node } = target
      const result = { serviceName: action.service, task, node, exitCode, ...tail.read() }
      steps = steps.with(index, { title, state, detail, result })
    }
    let status = 'Running'
    const finished = new AbortController()
    mayBeRunning.add(target)
    const running = runCommand(
      {
        ...action,
        getHost: (deadline) => tools.nodeHost(target.nodeId, deadline),
        container: target.container,
        timeoutMs: action.timeoutSeconds * 1000,
        onOutput: (bytes) => tail.add(bytes),
        onDisconnect: () => (status = 'Reconnecting to the command'),
      },
      signal,
    )
      .catch((error: unknown) =>
        signal.aborted
          ? new AppError('cancelled', 'The command was not started.')
          : notStartedError(target, error),
      )
      .finally(() => finished.abort())
    while (!finished.signal.aborted) {
      if (signal.aborted) status = 'Stopping the command'
      update('running', status)
      yield report(`${status} in ${title}`)
      await pause(PROGRESS_INTERVAL_MS, finished.signal)
    }
    const end = await running
    if (!('isStopped' in end) || end.isStopped) mayBeRunning.delete(target)
    const failure = end instanceof AppError ? end : toCommandError(end, target, action, tail.read().output)
    const exitCode = 'exitCode' in end ? end.exitCode : null
    const line = failure === null ? `Exit code 0 in ${title}` : withoutPeriod(failure.message)
    const hasExited = !(end instanceof AppError) && end.kind === 'exited'
    const state = failure === null ? 'done' : failure.code === 'cancelled' ? 'skipped' : 'failed'
    update(state, hasExited ? `Exit code ${exitCode}` : line, exitCode)
    if (failure !== null) failures.push(failure)
    // With a single task, this log line would only repeat the operation's final message.
    yield report(line, targets.length > 1 ? [line] : [])
  }
  const failed = failures.filter(({ code }) => code !== 'cancelled')
  const failure = failed.find(({ details }) => details?.['stopped'] === false) ?? failed[0] ?? failures[0]
  if (failure === undefined && steps.every(({ state }) => state === 'done')) {
    const detail = `Exit code 0 in ${targets.length === 1 ? formatList(targets.map(formatTarget)) : `each of the ${targets.length} tasks`}`
    yield { ...report(detail, [detail]), state: 'converged' }
    return
  }
  // Clear the progress count, which the operations tray would misleadingly show as "0 of 2 failed".
  yield { ...report('Finishing'), progress: null }
  if (failure === undefined)
    throw new AppError('cancelled', 'The command was canceled before it reached all of the tasks.')
  if (targets.length === 1 || failed.length === 0) throw failure
  const message = `${failure.message} The command failed in ${failed.length} of ${targets.length} tasks.`
  throw AppError.fromData({ ...failure.toData(), message })
}

async function startExec(
  context: ServiceContext,
  action: ExecAction,
  tools: NodeAccess,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const { id, name } = context.service
  if (action.command === HIDDEN_COMMAND)
    throw new AppError(
      'input.invalid',
      'The original command is hidden and cannot be reused. Enter the command again.',
      { field: 'command' },
    )
  const running = runningTargets(context)
  if (running.length === 0)
    throw new AppError('engine.conflict', `${name} has no running task, so the command was not started.`, {
      hint: 'Start the service, or wait until one of its tasks is running.',
    })
  const targets = action.tasks === 'all' ? running : [await findFirstReachable(running, tools, signal)]
  const mayBeRunning = new Set<Target>()
  const resolvedAction = { ...action, service: name }
  return {
    target: { kind: 'service', id, name },
    follow: {
      kind: 'steps',
      run: (_, until) => runInTargets(resolvedAction, targets, { tools, mayBeRunning }, until),
    },
    warnings: [],
    undo: null,
    action: resolvedAction,
    commands: dockerCommands({ ...action, command: HIDDEN_COMMAND }, targets),
    leftovers: () =>
      [...mayBeRunning].map(
        (target) =>
          `A command may still be running in ${formatTarget(target)}. To find it, run this on that node: docker top ${target.container.slice(0, 12)}`,
      ),
  }
}

export const exec = defineAction<'service.exec'>({
  preview: async (action, { engine, tools, signal }) =>
    previewExec(
      await loadServiceContext(engine, await tools.clusterState(signal), action.service, signal),
      action,
    ),
  run: async (action, { engine, tools, signal }) => {
    const context = await loadServiceContext(engine, await tools.clusterState(signal), action.service, signal)
    return startExec(context, action, tools, signal)
  },
})
