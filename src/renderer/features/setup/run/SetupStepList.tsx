// Lists the steps of a swarm setup with their status and progress messages.
import type { OperationStep } from '#shared/state/operation.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import classes from '../Setup.module.css'

const states: Readonly<Record<OperationStep['state'], LabeledStatus>> = {
  waiting: { status: 'idle', word: 'Waiting' },
  running: { status: 'busy', word: 'Running' },
  done: { status: 'ok', word: 'Done' },
  failed: { status: 'bad', word: 'Failed' },
  skipped: { status: 'idle', word: 'Skipped' },
}

export interface StepLinesProps {
  readonly steps: readonly OperationStep[]
  /** The server or swarm that the steps belong to. Screen readers announce it as "Steps for …". */
  readonly subject: string
}

export function SetupStepList({ steps, subject }: StepLinesProps) {
  return (
    <ol className={classes.stepLines} aria-label={`Steps for ${subject}`}>
      {steps.map(({ title, state, detail }, index) => (
        <li
          key={`${title} ${index}`}
          data-state={state}
          aria-current={state === 'running' ? 'step' : undefined}
        >
          <StatusGlyph status={states[state].status} size={14} label={states[state].word} />
          <span>
            {title}
            {detail !== '' && state !== 'done' && <span className={classes.stepDetail}>{detail}</span>}
          </span>
        </li>
      ))}
    </ol>
  )
}
