// The bell icon in the header. It shows the number of firing alerts and a short list of them. Muted alerts
// are excluded.
import { ActionIcon, Popover } from '@mantine/core'
import { IconBell } from '@tabler/icons-react'
import { useState } from 'react'
import { Link } from 'react-router'
import { isOpenAndUnmuted } from '../../../shared/state/alert.ts'
import { describeHostProblem } from '../../../shared/state/hostProblem.ts'
import { DAY_MS } from '../../../shared/util/unitSizes.ts'
import { address } from '../../api/pageUrls.ts'
import { useConnectionId } from '../../api/clusterHooks.ts'
import { useClusterHost } from '../../api/useClusterHost.ts'
import { formatPlural } from '../../ui/format.ts'
import { useNow } from '../../ui/useNow.ts'
import { HostNotice } from '../../ui/notice/HostNotice.tsx'
import { AlertRow, ResolvedAlert } from './AlertRow.tsx'
import { isFullyMonitored, useAlerts } from './useAlerts.ts'
import classes from './Alerts.module.css'

const MAX_FIRING_SHOWN = 5
const MAX_RESOLVED_SHOWN = 3

export function AlertsBell() {
  const [isOpen, setOpen] = useState(false)
  const now = useNow()
  const connectionId = useConnectionId()
  const alerts = useAlerts().value ?? []
  const unmuted = alerts.filter((alert) => isOpenAndUnmuted(alert, now))
  const resolved = alerts.filter(({ endedAt }) => endedAt !== null && now - Date.parse(endedAt) < DAY_MS)
  const hiddenCount = unmuted.length - MAX_FIRING_SHOWN
  const host = useClusterHost()
  const isComplete = isFullyMonitored(host)
  const hostProblem = describeHostProblem(host)
  const emptyLabel = `Alerts: ${hostProblem ?? (isComplete ? 'none' : `not loaded from ${host.name}`)}`
  const close = () => setOpen(false)
  return (
    <Popover opened={isOpen} onChange={setOpen} position="bottom-end" width={400} trapFocus>
      <Popover.Target>
        <ActionIcon
          className={classes.bell}
          variant="subtle"
          color="gray"
          aria-label={unmuted.length === 0 ? emptyLabel : formatPlural(unmuted.length, 'alert')}
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          <IconBell size={16} stroke={1.6} aria-hidden />
          {(unmuted.length > 0 || hostProblem !== null) && (
            <span
              className={classes.badge}
              data-critical={unmuted.some(({ severity }) => severity === 'critical') || undefined}
              aria-hidden
            >
              {unmuted.length > 99 ? '99+' : unmuted.length || '!'}
            </span>
          )}
        </ActionIcon>
      </Popover.Target>
      <Popover.Dropdown className={classes.dropdown} aria-label="Alerts">
        <div className={classes.dropdownHead}>
          <strong>Alerts</strong>
          <Link to={address.alerts(connectionId)} onClick={close}>
            All alerts and rules
          </Link>
        </div>
        <HostNotice subject="alerts" inset />
        {isComplete && unmuted.length === 0 && (
          <p className={classes.note}>No alerts need attention in this cluster.</p>
        )}
        <ul className={classes.alerts}>
          {unmuted.slice(0, MAX_FIRING_SHOWN).map((alert) => (
            <AlertRow key={alert.id} alert={alert} onOpen={close} />
          ))}
        </ul>
        {hiddenCount > 0 && <p className={classes.note}>{hiddenCount} more</p>}
        {resolved.length > 0 && (
          <>
            <p className={classes.note}>Resolved in the last 24 h</p>
            <ul className={classes.rules} aria-label="Resolved alerts">
              {resolved.slice(0, MAX_RESOLVED_SHOWN).map((alert) => (
                <ResolvedAlert key={alert.id} alert={alert} />
              ))}
            </ul>
          </>
        )}
      </Popover.Dropdown>
    </Popover>
  )
}
