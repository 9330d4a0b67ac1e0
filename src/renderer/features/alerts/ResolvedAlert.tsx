import { formatAlertDuration, type Alert } from '#shared/state/alert.ts'
import { toSentences } from '#shared/text/toSentences.ts'
import { formatExact } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import classes from './Alerts.module.css'

export function ResolvedAlert({ alert }: { readonly alert: Alert }) {
  const { text, because, impact, since, period } = alert
  return (
    <li className={classes.rule}>
      <StatusGlyph status="done" label="ended" />
      <div className={classes.ruleText}>
        {text}
        <span>{impact?.summary ?? toSentences(because)}</span>
      </div>
      <span className={classes.time}>
        {formatExact(period?.from ?? since)}, for {formatAlertDuration(alert)}
      </span>
    </li>
  )
}
