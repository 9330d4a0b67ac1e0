import { Button } from '@mantine/core'
import { Link } from 'react-router'
import { isOpenAndUnmuted, UNTIL_RESOLVED, type Alert } from '../../../shared/state/alert.ts'
import { formatClock, formatExact } from '../../ui/format.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import { useNow } from '../../ui/useNow.ts'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import { getAlertPage } from './alertPage.ts'
import { MuteMenu } from './MuteMenu.tsx'
import { useMute } from './useAlerts.ts'
import classes from './Alerts.module.css'
import { Evidence } from '../../ui/notice/Evidence.tsx'

const formatMuteStatus = ({ mutedUntil }: Alert): string =>
  mutedUntil === null || mutedUntil === UNTIL_RESOLVED
    ? 'Muted until resolved'
    : `Muted until ${formatClock(mutedUntil)}`

export function AlertRow({ alert, onOpen }: { readonly alert: Alert; readonly onOpen?: () => void }) {
  const mute = useMute()
  const blocked = useRoleBlock()
  const now = useNow()
  const { text, because, remedy, host, severity, since } = alert
  const page = getAlertPage(alert)
  const isMuted = !isOpenAndUnmuted(alert, now)
  return (
    <li className={classes.alert} data-muted={isMuted || undefined}>
      <StatusGlyph status={severity === 'critical' ? 'bad' : 'warn'} size={16} label={severity} />
      <div className={classes.text}>
        <strong>{text}</strong>
        {because !== null && <span>{because}</span>}
        <Evidence text={alert.evidence} />
        {remedy !== null && <span>{remedy}</span>}
        {host !== undefined && <span>Reported by {host}</span>}
        <div className={classes.actions}>
          {page !== null && (
            <Button size="xs" variant="default" component={Link} to={page.to} onClick={onOpen}>
              {page.label}
            </Button>
          )}
          {isMuted ? (
            <DisabledReason reason={blocked}>
              <Button size="xs" variant="subtle" onClick={() => mute([alert], null)}>
                {formatMuteStatus(alert)}: unmute
              </Button>
            </DisabledReason>
          ) : (
            <MuteMenu alerts={[alert]}>Mute…</MuteMenu>
          )}
        </div>
      </div>
      <span className={classes.time}>
        <RelativeTime at={since} />
      </span>
    </li>
  )
}

export function ResolvedAlert({ alert: { text, since, endedAt } }: { readonly alert: Alert }) {
  const minutes = Math.max(1, Math.round((Date.parse(endedAt ?? since) - Date.parse(since)) / 60_000))
  return (
    <li className={classes.rule}>
      <StatusGlyph status="done" label="resolved" />
      <div className={classes.ruleText}>{text}</div>
      <span className={classes.time}>
        {formatExact(since)}, for {minutes} min
      </span>
    </li>
  )
}
