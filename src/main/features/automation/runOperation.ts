// Runs one action of a rule as an operation and waits for its result. Stops the operation if it stalls.
import type { Action } from '#shared/actions/index.ts'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { Operations } from '../operations/index.ts'

/** How long a stopped operation may take to clean up. For example, a backup restarts the services it stopped. */
const STOP_TIMEOUT_MS = 10 * 60_000

/**
 * How long an action may run without making progress. The total time is unlimited, so that large backups can
 * finish. Service, stack and node actions get 25 hours, because their jobs and commands may run for a day
 * without output.
 */
const idleLimitHours = ({ kind }: Action): number => (/^(?:service|stack|node)\./.test(kind) ? 25 : 1)

/**
 * Runs the action and waits for its operation to finish.
 * @param signal stops the operation only if the abort reason is an AppError. A shutdown stops all operations
 * without using this signal.
 */
export async function runOperation(
  operations: Pick<Operations, 'run' | 'watch' | 'find' | 'detach'>,
  connectionId: string,
  action: Action,
  caller: Caller,
  signal: AbortSignal,
): Promise<Operation> {
  let latest = await operations.run(connectionId, action, caller)
  if (latest.state !== 'running') return latest
  const { id } = latest
  const hours = idleLimitHours(action)
  const watchController = new AbortController()
  let idleTimer: NodeJS.Timeout | undefined
  let stopTimer: NodeJS.Timeout | undefined
  let stalledOperation: Operation | undefined

  const stop = (): void => {
    stopTimer ??= setTimeout(() => watchController.abort(), STOP_TIMEOUT_MS).unref()
    if (operations.find(id)?.state === 'running') operations.detach(id)
  }
  const stopIfCanceled = (): void => {
    if (signal.reason instanceof AppError) stop()
  }
  signal.addEventListener('abort', stopIfCanceled, { signal: watchController.signal })
  stopIfCanceled()
  try {
    for await (const { reset, operations: changed, removed } of operations.watch(watchController.signal)) {
      const current = changed.find((each) => each.id === id)
      if (removed.includes(id) || (reset && current === undefined)) break
      if (current === undefined) continue
      latest = current
      if (current.state !== 'running') break
      clearTimeout(idleTimer)
      idleTimer = setTimeout(() => {
        stalledOperation ??= current
        stop()
      }, hours * 3_600_000).unref()
    }
  } finally {
    watchController.abort()
    clearTimeout(idleTimer)
    clearTimeout(stopTimer)
  }
  if (stalledOperation !== undefined && latest.state !== 'converged')
    return toTimedOutOperation(latest, stalledOperation, hours)
  if (latest.state !== 'running') return latest
  return { ...latest, state: 'detached', detail: `The result of “${latest.title}” is unknown` }
}

function toTimedOutOperation(
  latest: Operation,
  { title, detail: status }: Operation,
  hours: number,
): Operation {
  const detail = `${title} made no progress for ${hours} h${status === '' ? '' : `. Last status: ${status}`}`
  const error = new AppError('timeout', detail, {
    hint: 'Check the nodes involved, then run the rule again.',
  })
  const log = [...latest.log, { at: new Date().toISOString(), text: detail }]
  return { ...latest, state: 'failed', detail, error: error.toData(), log }
}
