// Shows the current cluster's name, address and connection status.
import { shallowEqual } from '@mantine/hooks'
import { useClusterSelect } from '../../api/cluster.ts'
import { describeFallbackTransport } from '../connections/transportLabels.ts'
import { AlertsBell } from '../alerts/AlertsBell.tsx'
import { DemoBadge, ReadOnlyBadge, StackScopeBadge } from './ClusterBadges.tsx'
import { ClusterSwitcher } from './ClusterSwitcher.tsx'
import { HistoryButtons } from './HistoryButtons.tsx'
import { ConnectionIndicator } from './ConnectionIndicator.tsx'
import { SearchButton } from './SearchButton.tsx'
import classes from './Header.module.css'

export function ClusterHeader() {
  const {
    connection,
    version,
    detour: fallbackTransport,
  } = useClusterSelect(
    ({ connection, link, info }) => ({
      connection,
      version: link.state === 'connected' ? link.engineVersion : (info?.engineVersion ?? null),
      detour: link.state === 'connected' ? describeFallbackTransport(link.via) : null,
    }),
    shallowEqual,
  )
  const endpointText = `${connection.address}${version === null ? '' : ` · Engine ${version}`}${fallbackTransport === null ? '' : ` · ${fallbackTransport}`}`
  return (
    <header className={classes.header}>
      <ClusterSwitcher />
      <HistoryButtons />
      <ConnectionIndicator />
      {connection.demo && <DemoBadge />}
      {connection.readOnly && <ReadOnlyBadge role={connection.role} />}
      <StackScopeBadge stacks={connection.stacks} />
      <span className={classes.address} title={endpointText}>
        {endpointText}
      </span>
      <span className={classes.space} />
      <SearchButton label="Search or run a command" />
      <AlertsBell />
    </header>
  )
}
