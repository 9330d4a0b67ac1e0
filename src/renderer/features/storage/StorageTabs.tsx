import { NavLink } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import classes from '#ui/page/PageTabs.module.css'

export function StorageTabs() {
  const connectionId = useConnectionId()
  return (
    <nav className={classes.tabs} aria-label="Storage pages">
      <NavLink to={address.storage(connectionId)} end>
        Volumes
      </NavLink>
      <NavLink to={address.shares(connectionId)}>Shares</NavLink>
    </nav>
  )
}
