// Puts back the replicas that an action of a killed program had changed for its own time, once their cluster is seen again:
// a drain's second tasks go, what a migration had stopped runs again. As an operation like any other, in the list and in the
// audit log.
import type { Caller } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { Log } from '../../core/deps.ts'
import type { Operations } from './operations.ts'
import type { LeftTask, SecondTaskBook } from './secondTaskBook.ts'

export interface PutBackParts {
  readonly book: SecondTaskBook
  readonly clusters: Pick<Clusters, 'picture' | 'onChange'>
  readonly operations: Pick<Operations, 'run'>
  readonly log: Log
  readonly caller: Caller
}

/**
 * Watches until all is taken back. What others changed meanwhile stays as they left it; what the cluster refuses is tried
 * again at the next start. @returns how to stop
 */
export function putBackSecondTasks({ book, clusters, operations, log, caller }: PutBackParts): () => void {
  let left: readonly LeftTask[] = book.left()
  if (left.length === 0) return () => {}
  const look = (): void => {
    const seen = left.filter(({ connectionId, id }) => replicasOf(connectionId, id) !== null)
    if (seen.length === 0) return
    left = left.filter((each) => !seen.includes(each))
    if (left.length === 0) stop()
    for (const each of seen) void putBack(each)
  }
  const stop = clusters.onChange(look)
  look()
  return stop

  /** Null where it is not seen (yet), or is no replicated service any more. */
  function replicasOf(connectionId: string, serviceId: string): number | null {
    const mode = clusters.picture(connectionId)?.services.get(serviceId)?.mode
    return mode?.kind === 'replicated' ? mode.replicas : null
  }

  async function putBack(task: LeftTask): Promise<void> {
    const { connectionId, id, name, from, to } = task
    try {
      if (replicasOf(connectionId, id) === to) {
        log('info', 'Putting back the replicas that a cut-off operation had changed', {
          connectionId,
          service: name,
        })
        await operations.run(
          connectionId,
          { kind: 'service.scale', service: id, replicas: from, from: to },
          caller,
        )
      }
      book.forget(connectionId, id)
    } catch (error) {
      log('warn', 'The replicas that a cut-off operation had changed stay', {
        connectionId,
        service: name,
        error: String(error),
      })
      const isTheirs =
        error instanceof AppError && (error.code === 'engine.conflict' || error.code === 'engine.notFound')
      if (isTheirs) book.forget(connectionId, id)
    }
  }
}
