// Lists the steps of a multi-step operation with their status.
import type { Operation, OperationStep } from '#shared/state/operation.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import classes from './Operations.module.css'
import { withoutAdvice, withoutShownReasons } from './repeatedErrors.ts'

const states: Readonly<Record<OperationStep['state'], LabeledStatus>> = {
  waiting: { status: 'idle', word: 'Waiting' },
  running: { status: 'busy', word: 'In progress' },
  done: { status: 'ok', word: 'Done' },
  failed: { status: 'bad', word: 'Failed' },
  skipped: { status: 'idle', word: 'Skipped' },
}

export function OperationSteps({
  operation: { title, steps, advice },
  shown,
}: {
  readonly operation: Pick<Operation, 'title' | 'steps' | 'advice'>
  /** The error or result that the screen shows elsewhere. The steps do not repeat it. */
  readonly shown?: string | undefined
}) {
  if (steps.length === 0) return null
  return (
    <ol className={classes.steps} aria-label={`Steps of ${title}`}>
      {withoutShownReasons(steps, shown).map((step, index) => {
        const { status, word } = states[step.state]
        return (
          <li
            key={index}
            data-state={step.state}
            aria-current={step.state === 'running' ? 'step' : undefined}
          >
            <StatusGlyph status={status} size={13} label={word} />
            <span>
              <span className={classes.stepTitle}>{step.title}</span>
              {step.detail !== '' && (
                <span className={classes.stepDetail}>{withoutAdvice(step.detail, { advice })}</span>
              )}
            </span>
          </li>
        )
      })}
    </ol>
  )
}
