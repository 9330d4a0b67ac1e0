// Warns that the page has lost its connection to the Swarmdeck backend.
import { Button } from '@mantine/core'
import { useApi } from '#api/ApiProvider.tsx'
import { useTransportStatus } from '#api/clusterHooks.ts'
import { Countdown } from './Countdown.tsx'
import { Banner } from '#ui/notice/Banner.tsx'

export function BackendLostBanner() {
  const api = useApi()
  const transport = useTransportStatus()
  if (transport.state !== 'lost') return null
  return (
    <Banner
      status="bad"
      actions={
        <Button variant="default" size="xs" onClick={api.reconnect}>
          Try now
        </Button>
      }
    >
      <b>This page lost its connection to Swarmdeck.</b> The data may be outdated, and you cannot make changes
      until the page reconnects.
      {transport.nextTryAt !== null && (
        <span aria-live="off">
          {' '}
          Retrying <Countdown until={transport.nextTryAt} />.
        </span>
      )}
    </Banner>
  )
}
