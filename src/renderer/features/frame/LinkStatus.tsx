// Shows the cluster connection's status, latency and next retry.
import { useClusterSelect, useWireState } from '../../api/cluster.ts'
import { StatusWord } from '../../ui/StatusWord.tsx'
import { formatLatency } from '../connections/latency.ts'
import { Countdown } from '../connections/Countdown.tsx'
import { linkStatus } from '../../../shared/model/connectionStatus.ts'
import { failoverWords } from '../connections/failoverWords.ts'
import classes from './Header.module.css'

export function LinkStatus() {
  const link = useClusterSelect((picture) => picture.link)
  const wire = useWireState()
  // The status comes from the backend, so it is unknown while the backend is unreachable.
  if (wire.state !== 'open') {
    return (
      <div className={classes.link} role="status">
        <StatusWord status="busy">Swarmdeck is not responding</StatusWord>
      </div>
    )
  }
  const { status, word } = linkStatus(link)
  const failover = link.state === 'connected' ? link.failover : undefined
  return (
    <div className={classes.link} role="status" title={failover?.error?.message}>
      <StatusWord status={status}>{failover === undefined ? word : failoverWords(failover)}</StatusWord>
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
