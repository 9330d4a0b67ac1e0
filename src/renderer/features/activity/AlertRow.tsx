// One alert in the timeline, at the time when its problem began.
import { formatAlertDuration, type Alert } from '#shared/state/alert.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import classes from './Timeline.module.css'

export function AlertRow({ alert, at }: { readonly alert: Alert; readonly at: string }) {
  return (
    <li className={classes.row}>
      <StatusGlyph status={alert.severity === 'critical' ? 'bad' : 'warn'} size={14} isStatic />
      <span className={classes.time}>
        <RelativeTime at={at} />
      </span>
      <span className={classes.what} title={alert.because ?? undefined}>
        <b>Alert:</b> {alert.text}
      </span>
      <span className={classes.who}>
        {alert.endedAt === null ? 'ongoing' : `for ${formatAlertDuration(alert)}`}
      </span>
    </li>
  )
}
