// Shows the current cluster's name, address and connection status.
import { shallowEqual } from '@mantine/hooks'
import { linkStatus } from '../../../shared/state/connectionStatus.ts'
import { describeHostProblem } from '../../../shared/state/hostProblem.ts'
import { useClusterSelect, useTransportStatus } from '../../api/clusterHooks.ts'
import { useClusterHost } from '../../api/useClusterHost.ts'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import { Countdown } from '../connections/Countdown.tsx'
import { describeFailover } from '../connections/describeFailover.ts'
import { formatLatency } from '../connections/latency.ts'
import { describeFallbackTransport } from '../connections/transportLabels.ts'
import { AlertsBell } from '../alerts/AlertsBell.tsx'
import { DemoBadge, ReadOnlyBadge, StackScopeBadge } from './ClusterBadges.tsx'
import { ClusterSwitcher } from './ClusterSwitcher.tsx'
import { HistoryButtons } from './HistoryButtons.tsx'
import { SearchButton } from './SearchButton.tsx'
import classes from './Header.module.css'

export function ClusterHeader() {
  const { connection, version, fallbackTransport } = useClusterSelect(
    ({ connection, link, info }) => ({
      connection,
      version: link.state === 'connected' ? link.engineVersion : (info?.engineVersion ?? null),
      fallbackTransport: link.state === 'connected' ? describeFallbackTransport(link.via) : null,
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

function HostStatus() {
  const host = useClusterHost()
  const { state, name, reason } = host
  if (state === 'none') return null
  const problem = describeHostProblem(host)
  return (
    <span
      className={classes.host}
      data-problem={problem !== null || undefined}
      title={reason ?? `${name} is the always-on host`}
    >
      {' · '}
      {problem ?? `${state === 'connecting' ? 'connecting to' : 'watched by'} ${name}`}
    </span>
  )
}

/** Shows the cluster connection's status, latency and next retry. */
function ConnectionIndicator() {
  const link = useClusterSelect((state) => state.link)
  const transport = useTransportStatus()
  // The status comes from the backend, so it is unknown while the backend is unreachable.
  if (transport.state !== 'open') {
    return (
      <div className={classes.link} role="status">
        <StatusLabel status="busy">Swarmdeck is not responding</StatusLabel>
      </div>
    )
  }
  const { status, word } = linkStatus(link)
  const failover = link.state === 'connected' ? link.failover : undefined
  return (
    <div className={classes.link} role="status" title={failover?.error?.message}>
      <StatusLabel status={status}>{failover === undefined ? word : describeFailover(failover)}</StatusLabel>
      <HostStatus />
      {link.state === 'connected' && link.latencyMs !== null && (
        <span className={classes.latency}>{formatLatency(link.latencyMs)}</span>
      )}
      {(link.state === 'reconnecting' || link.state === 'failed') && link.nextTryAt !== null && (
        <span className={classes.quiet} aria-live="off">
          retrying <Countdown until={link.nextTryAt} />
        </span>
      )}
    </div>
  )
}
