// Warns that the cluster data is stale. The banner shows the age of the data, the cause and the time of
// the next retry.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { AppErrorData } from '#shared/errors.ts'
import type { Failover } from '#shared/model/connection.ts'
import { isOffline } from '#shared/state/connectionStatus.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { useTransportStatus, type ClusterSnapshot } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { errorReport } from '#ui/notice/ErrorNotice.tsx'
import { formatExact } from '#ui/format.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { ConnectButton } from '../connections/ConnectButton.tsx'
import { Countdown } from '../connections/Countdown.tsx'
import { ConnectionFixButtons } from '../connections/ConnectionFixButtons.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { OtherManagersButton, UnlockOthersButton } from '../cluster/recovery/OtherManagers.tsx'
import { Banner } from '#ui/notice/Banner.tsx'

export function ConnectionBanner({ state }: { readonly state: ClusterSnapshot }) {
  const transport = useTransportStatus()
  const api = useApi()
  const { connection, link, live } = state
  // BackendLostBanner is shown instead when the backend is disconnected.
  if (transport.state !== 'open') return null
  const failover = link.state === 'connected' ? link.failover : undefined
  if (live && failover?.answers && failover.error !== null && needsUserAction(failover.error)) {
    return <OriginalManagerBanner connectionId={connection.id} failover={failover} error={failover.error} />
  }
  // OfflineBanner is shown instead when this computer is offline.
  if (live || isOffline(link)) return null
  const asOf = <AsOf at={state.asOf} />
  switch (link.state) {
    case 'connected':
      return state.problem !== null ? (
        <Banner
          status="bad"
          detail={state.problem.message}
          actions={
            <>
              {state.problem.code === 'engine.failed' && (
                <Button size="xs" variant="default" component={Link} to={address.recovery(connection.id)}>
                  Check the managers
                </Button>
              )}
              <CopyButton text={errorReport(state.problem)} label="Copy details" />
            </>
          }
        >
          <b>Cannot load cluster data. Retrying automatically.</b> {asOf}
        </Banner>
      ) : (
        <Banner status="busy">
          {state.synced ? (
            <>
              <b>Reloading cluster data.</b> {asOf}
            </>
          ) : (
            <b>Loading tasks. Health and nodes will appear shortly.</b>
          )}
        </Banner>
      )
    case 'connecting':
      return (
        <Banner status="busy" detail={link.step}>
          <b>Connecting.</b> {asOf}
        </Banner>
      )
    case 'asking':
      return (
        <Banner status="warn">
          <b>{link.host} is waiting for your input.</b> {asOf}
        </Banner>
      )
    case 'idle':
      return (
        <Banner status="idle" actions={<ConnectButton connectionId={connection.id} />}>
          <b>Not connected.</b> {asOf}
        </Banner>
      )
    case 'reconnecting':
    case 'failed':
      return (
        <Banner
          status={link.state === 'failed' ? 'bad' : 'busy'}
          detail={link.waiting ?? link.error.message}
          actions={
            <>
              <ConnectionFixButtons
                connection={connection}
                error={link.error}
                onRetry={() => void api.client.connections.connect({ id: connection.id }).catch(notifyError)}
              />
              <UnlockOthersButton connection={connection} />
              {/* Brief outages usually resolve themselves, so offer other managers only after a few attempts. */}
              {(link.state === 'failed' || link.attempt > 2) && (
                <OtherManagersButton connection={connection} />
              )}
              <CopyButton text={errorReport(link.error)} label="Copy details" />
            </>
          }
        >
          <b>{link.state === 'failed' ? 'The connection is down.' : 'Reconnecting.'}</b> {asOf}
          {link.nextTryAt !== null && link.waiting === undefined && (
            <span aria-live="off">
              {' '}
              Retrying <Countdown until={link.nextTryAt} />.
            </span>
          )}
        </Banner>
      )
  }
  return null
}

/** `docker.notRunning` needs no user action, because the Docker daemon may just be restarting. */
const needsUserAction = ({ code }: AppErrorData): boolean => code !== 'docker.notRunning'

/** Shown after a failover if the original manager responds but is unusable, for example locked or demoted. */
function OriginalManagerBanner({
  connectionId,
  failover: { from, to },
  error,
}: {
  readonly connectionId: string
  readonly failover: Failover
  readonly error: AppErrorData
}) {
  const api = useApi()
  const open = () => void api.client.connections.connect({ id: connectionId }).catch(notifyError)
  return (
    <Banner
      status="warn"
      detail={`You are connected through ${to}.`}
      actions={
        <Button size="xs" variant="default" onClick={open}>
          {error.code === 'swarm.locked' ? `Unlock ${from}…` : `Open ${from}`}
        </Button>
      }
    >
      <b>{error.message}</b>
    </Banner>
  )
}

function AsOf({ at }: { readonly at: string | null }) {
  if (at === null) return null
  return (
    <>
      Showing data from {formatExact(at)} (<RelativeTime at={at} suffix="ago" />
      ).
    </>
  )
}
