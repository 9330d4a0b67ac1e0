import { NavLink } from 'react-router'
import { useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import classes from '#ui/page/PageTabs.module.css'

export function AutomationTabs() {
  const connectionId = useConnectionId()
  return (
    <nav className={classes.tabs} aria-label="Automation pages">
      <NavLink to={address.automation(connectionId)} end>
        Rules
      </NavLink>
      <NavLink to={address.alerts(connectionId)}>Alerts</NavLink>
    </nav>
  )
}
