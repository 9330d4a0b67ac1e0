// Shows the cluster connection's status, latency and next retry.
import { useClusterSelect, useTransportStatus } from '../../api/cluster.ts'
import { StatusLabel } from '../../ui/StatusLabel.tsx'
import { formatLatency } from '../connections/latency.ts'
import { Countdown } from '../connections/Countdown.tsx'
import { linkStatus } from '../../../shared/model/connectionStatus.ts'
import { describeFailover } from '../connections/describeFailover.ts'
import classes from './Header.module.css'

export function ConnectionIndicator() {
  const link = useClusterSelect((state) => state.link)
  const wire = useTransportStatus()
  // The status comes from the backend, so it is unknown while the backend is unreachable.
  if (wire.state !== 'open') {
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
      {link.state === 'connected' && link.latencyMs !== null && (
        <span className={classes.quiet}>{formatLatency(link.latencyMs)}</span>
      )}
      {(link.state === 'reconnecting' || link.state === 'failed') && link.nextTryAt !== null && (
        <span className={classes.quiet} aria-live="off">
          retrying <Countdown until={link.nextTryAt} />
        </span>
      )}
    </div>
  )
}
