import type { LabeledStatus } from '#ui/status/status.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Severity } from '../problems/problemSeverities.ts'
import classes from './Overview.module.css'

interface CardStatusProps extends LabeledStatus {
  /** Some problems do not show in the status, such as a full disk or a site that is down. */
  readonly severity: Severity | null
}

export function CardStatus({ status, word, severity }: CardStatusProps) {
  const shown = severity === null || status === 'bad' ? status : severity === 'critical' ? 'bad' : 'warn'
  const label = status === 'ok' && severity !== null ? 'Problem' : word
  return (
    <span className={classes.status} title={label}>
      {shown === 'ok' ? (
        <StatusGlyph status="ok" size={16} label={label} />
      ) : (
        <StatusLabel status={shown}>{label}</StatusLabel>
      )}
    </span>
  )
}
