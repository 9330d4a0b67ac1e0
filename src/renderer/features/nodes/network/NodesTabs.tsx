import { NavLink } from 'react-router'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect, useConnectionId, useHasServers } from '#api/clusterHooks.ts'
import { formatCount } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import classes from '#ui/page/PageTabs.module.css'

export function NodesTabs() {
  const connectionId = useConnectionId()
  const count = useClusterSelect((state) => state.nodes.length)
  const isBroken = useClusterSelect(
    ({ health }) => health?.reasons.some(({ kind }) => kind === 'networkBroken') ?? false,
  )
  if (!useHasServers()) return null
  return (
    <nav className={classes.tabs} aria-label="Node pages">
      <NavLink to={address.nodes(connectionId)} end>
        All nodes <span className={classes.count}>{formatCount(count)}</span>
      </NavLink>
      <NavLink to={address.networkTest(connectionId)}>
        {isBroken && <StatusGlyph status="bad" size={13} label="Packet loss" />}
        Network test
      </NavLink>
    </nav>
  )
}
