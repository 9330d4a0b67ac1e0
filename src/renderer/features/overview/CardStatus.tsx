import type { LabeledStatus } from '../../ui/status/status.ts'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import classes from './Overview.module.css'

/** A healthy card shows only the icon. */
export const CardStatus = ({ status, word }: LabeledStatus) => (
  <span className={classes.status} title={word}>
    {status === 'ok' ? (
      <StatusGlyph status={status} size={16} label={word} />
    ) : (
      <StatusLabel status={status}>{word}</StatusLabel>
    )}
  </span>
)
