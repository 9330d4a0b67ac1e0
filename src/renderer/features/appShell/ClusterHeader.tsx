// Shows the current cluster's name and connection status.
import { Button, Tooltip } from '@mantine/core'
import { IconPlus } from '@tabler/icons-react'
import { Link } from 'react-router'
import { linkStatus } from '#shared/state/connectionStatus.ts'
import { describeHostProblem } from '#shared/state/hostProblem.ts'
import { useClusterSelect, useTransportStatus } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { Countdown } from '../connections/Countdown.tsx'
import { describeFailover } from '../connections/describeFailover.ts'
import { formatLatency } from '../connections/latency.ts'
import { transportLabels } from '../connections/transportLabels.ts'
import { ProblemsBell } from '../problems/ProblemsBell.tsx'
import { DemoBadge, ReadOnlyBadge, StackScopeBadge } from './ClusterBadges.tsx'
import { ClusterSwitcher } from './ClusterSwitcher.tsx'
import { HistoryButtons } from './HistoryButtons.tsx'
import { SearchButton } from './SearchButton.tsx'
import classes from './Header.module.css'

export function ClusterHeader() {
  const connection = useClusterSelect((state) => state.connection)
  return (
    <header className={classes.header}>
      <ClusterSwitcher />
      <HistoryButtons />
      <ConnectionIndicator />
      {connection.demo && <DemoBadge />}
      {connection.readOnly && <ReadOnlyBadge role={connection.role} />}
      <StackScopeBadge stacks={connection.stacks} />
      <span className={classes.space} />
      <SearchButton label="Search or run a command" />
      {!connection.readOnly && (
        <Button
          component={Link}
          to={address.deploy(connection.id)}
          className={classes.deploy}
          leftSection={<IconPlus size={14} stroke={1.8} aria-hidden />}
        >
          Deploy
        </Button>
      )}
      <ProblemsBell />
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

/** Shows the cluster connection's status and next retry. */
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
    <div className={classes.link} role="status">
      <Tooltip
        label={<ConnectionDetails />}
        position="bottom-start"
        multiline
        maw={420}
        events={{ hover: true, focus: true, touch: true }}
      >
        <span className={classes.status} tabIndex={0}>
          <StatusLabel status={status}>
            {failover === undefined ? word : describeFailover(failover)}
          </StatusLabel>
        </span>
      </Tooltip>
      <HostStatus />
      {(link.state === 'reconnecting' || link.state === 'failed') && link.nextTryAt !== null && (
        <span className={classes.quiet} aria-live="off">
          retrying <Countdown until={link.nextTryAt} />
        </span>
      )}
    </div>
  )
}

function ConnectionDetails() {
  const link = useClusterSelect((state) => state.link)
  const endpoint = useClusterSelect(({ connection }) => connection.address)
  return (
    <>
      <p>{endpoint}</p>
      {link.state === 'connected' && (
        <>
          <p>
            Docker Engine {link.engineVersion}, {transportLabels[link.via]}
          </p>
          {link.latencyMs !== null && <p>Latency {formatLatency(link.latencyMs)}</p>}
          <p>{link.failover?.error?.message}</p>
        </>
      )}
    </>
  )
}
