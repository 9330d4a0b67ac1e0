// Runs one action of a rule as an operation, and waits for its result.
import type { Action } from '../../shared/actions/index.ts'
import type { Caller } from '../../shared/contract/index.ts'
import { AppError } from '../../shared/errors.ts'
import type { Operation } from '../../shared/model/operation.ts'
import type { Operations } from '../operations/operations.ts'

/** Aborting `signal` with an AppError stops the operation. Shutdown stops all operations on its own. */
export async function runOperation(
  operations: Pick<Operations, 'run' | 'watch' | 'detach'>,
  connectionId: string,
  action: Action,
  caller: Caller,
  signal: AbortSignal,
): Promise<Operation> {
  const started = await operations.run(connectionId, action, caller)
  if (started.state !== 'running') return started
  const stop = (): void => {
    if (signal.reason instanceof AppError) operations.detach(started.id)
  }
  const finished = new AbortController()
  signal.addEventListener('abort', stop, { signal: finished.signal })
  stop()
  try {
    for await (const { reset, operations: changed, removed } of operations.watch(finished.signal)) {
      const current = changed.find(({ id }) => id === started.id)
      if (current !== undefined && current.state !== 'running') return current
      if (removed.includes(started.id) || (reset && current === undefined))
        return {
          ...started,
          state: 'detached',
          detail: 'The operation was cleared before its result was read',
        }
    }
    throw new AppError('internal', 'The stream of operations ended unexpectedly.')
  } finally {
    finished.abort()
  }
}
