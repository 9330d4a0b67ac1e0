// If this computer is offline, shows a single banner instead of a connection error for each cluster.
import { isOffline } from '#shared/state/connectionStatus.ts'
import { useConnections, useTransportStatus } from '#api/clusterHooks.ts'
import { Banner } from '#ui/notice/Banner.tsx'

export function OfflineBanner() {
  const { list } = useConnections()
  const transport = useTransportStatus()
  if (transport.state !== 'open' || list?.some(({ glance }) => isOffline(glance.link)) !== true) return null
  return (
    <Banner status="warn">
      <b>This computer is offline.</b> Remote clusters show their last known state, and their alerts are
      paused. Swarmdeck will reconnect when the network is back.
    </Banner>
  )
}
