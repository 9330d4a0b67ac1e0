import type { Alert } from '../../../shared/state/alert.ts'
import { formatExact } from '../../ui/format.ts'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import classes from './Alerts.module.css'

export function ResolvedAlert({ alert: { text, since, endedAt } }: { readonly alert: Alert }) {
  const minutes = Math.max(1, Math.round((Date.parse(endedAt ?? since) - Date.parse(since)) / 60_000))
  return (
    <li className={classes.rule}>
      <StatusGlyph status="done" label="ended" />
      <div className={classes.ruleText}>{text}</div>
      <span className={classes.time}>
        {formatExact(since)}, for {minutes} min
      </span>
    </li>
  )
}
