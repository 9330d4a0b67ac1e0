// The bell in the header, with the count and a short list of firing alerts that are not muted.
import { ActionIcon, Popover } from '@mantine/core'
import { IconBell } from '@tabler/icons-react'
import { useState } from 'react'
import { Link } from 'react-router'
import { isLoud } from '../../../shared/model/alert.ts'
import { address } from '../../api/addresses.ts'
import { useConnectionId } from '../../api/cluster.ts'
import { formatPlural } from '../../ui/format.ts'
import { useNow } from '../../ui/useNow.ts'
import { AlertLine, EndedAlert } from './AlertLine.tsx'
import { useAlerts } from './useAlerts.ts'
import classes from './Alerts.module.css'

const most = 5
const mostEnded = 3
const dayMs = 86_400_000

export function AlertsBell() {
  const [isOpen, setOpen] = useState(false)
  const now = useNow()
  const connectionId = useConnectionId()
  const alerts = useAlerts().value ?? []
  const loud = alerts.filter((alert) => isLoud(alert, now))
  const ended = alerts.filter(({ endedAt }) => endedAt !== null && now - Date.parse(endedAt) < dayMs)
  const left = loud.length - most
  const close = () => setOpen(false)
  return (
    <Popover opened={isOpen} onChange={setOpen} position="bottom-end" width={400} trapFocus>
      <Popover.Target>
        <ActionIcon
          className={classes.bell}
          variant="subtle"
          color="gray"
          aria-label={loud.length === 0 ? 'Alerts: none' : formatPlural(loud.length, 'alert')}
          aria-expanded={isOpen}
          onClick={() => setOpen(!isOpen)}
        >
          <IconBell size={16} stroke={1.6} aria-hidden />
          {loud.length > 0 && (
            <span
              className={classes.badge}
              data-critical={loud.some(({ severity }) => severity === 'critical') || undefined}
              aria-hidden
            >
              {loud.length > 99 ? '99+' : loud.length}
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
        {loud.length === 0 && <p className={classes.note}>No alerts need attention in this cluster.</p>}
        <ul className={classes.alerts}>
          {loud.slice(0, most).map((alert) => (
            <AlertLine key={alert.id} alert={alert} onOpen={close} />
          ))}
        </ul>
        {left > 0 && <p className={classes.note}>{left} more</p>}
        {ended.length > 0 && (
          <>
            <p className={classes.note}>Resolved in the last 24 h</p>
            <ul className={classes.rules} aria-label="Resolved alerts">
              {ended.slice(0, mostEnded).map((alert) => (
                <EndedAlert key={alert.id} alert={alert} />
              ))}
            </ul>
          </>
        )}
      </Popover.Dropdown>
    </Popover>
  )
}
