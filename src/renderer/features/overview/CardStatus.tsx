import type { LabeledStatus } from '../../ui/status/status.ts'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import classes from './Overview.module.css'

interface CardStatusProps extends LabeledStatus {
  /** Some problems do not show in the status, such as a full disk or a site that is down. */
  readonly hasProblem: boolean
}

export function CardStatus({ status, word, hasProblem }: CardStatusProps) {
  const label = status === 'ok' && hasProblem ? 'Problem' : word
  return (
    <span className={classes.status} title={label}>
      {status === 'ok' ? (
        <StatusGlyph status={hasProblem ? 'warn' : 'ok'} size={16} label={label} />
      ) : (
        <StatusLabel status={status}>{word}</StatusLabel>
      )}
    </span>
  )
}
