import { NavLink } from 'react-router'
import { capitalize } from '../../../shared/text/strings.ts'
import { address } from '../../api/pageUrls.ts'
import { useClusterSelect, useConnectionId } from '../../api/clusterHooks.ts'
import classes from '../../ui/PageTabs.module.css'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'

export function StorageTabs() {
  const connectionId = useConnectionId()
  const backupWarning = useClusterSelect(
    ({ health }) => health?.ongoing.find(({ kind }) => kind === 'notBackedUp')?.text,
  )
  return (
    <nav className={classes.tabs} aria-label="Storage pages">
      <NavLink to={address.storage(connectionId)} end>
        Volumes
      </NavLink>
      <NavLink to={address.backups(connectionId)} title={backupWarning && capitalize(backupWarning)}>
        Backups
        {backupWarning !== undefined && <StatusGlyph status="warn" size={13} />}
      </NavLink>
      <NavLink to={address.shares(connectionId)}>Shares</NavLink>
    </nav>
  )
}
