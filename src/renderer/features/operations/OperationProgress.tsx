// An operation's progress bar. Up to 12 items, such as tasks, get one segment each. For more items, the bar is
// continuous.
import type { Operation } from '#shared/state/operation.ts'
import { formatCount } from '#ui/format.ts'
import typography from '#ui/typography.module.css'
import { operationStatus } from './operationStatus.ts'
import classes from './Operations.module.css'

const MAX_SEGMENTS = 12

export function OperationProgress({ operation }: { readonly operation: Operation }) {
  const { progress } = operation
  if (progress === null || progress.total === 0) return null
  // Next to the status, the count would read as "5 of 5 failed".
  if (operation.state === 'failed' && progress.done === progress.total) return null
  const { done, total } = progress
  const { status } = operationStatus(operation)
  return (
    <span className={classes.progress}>
      <span className={classes.bar} data-status={status} aria-hidden="true">
        {total <= MAX_SEGMENTS ? (
          Array.from({ length: total }, (_, index) => (
            <span key={index} className={classes.segment} data-done={index < done || undefined} />
          ))
        ) : (
          <span className={classes.track}>
            <span className={classes.fill} style={{ width: `${(done / total) * 100}%` }} />
          </span>
        )}
      </span>
      <span className={typography.muted}>
        {formatCount(done)} of {formatCount(total)}
      </span>
    </span>
  )
}
