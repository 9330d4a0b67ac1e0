// Warns that the page has lost its connection to the Swarmdeck backend.
import { Button } from '@mantine/core'
import { useApi } from '../../api/ApiProvider.tsx'
import { useLiveValue, useWireState } from '../../api/cluster.ts'
import { liveValue } from '../../api/liveValue.ts'
import { useShownHost } from '../../api/shownHost.ts'
import { Countdown } from '../connections/Countdown.tsx'
import { Banner } from './Banner.tsx'

const noTrouble = liveValue(null)

export function WireBanner() {
  const api = useApi()
  const wire = useWireState()
  const host = useShownHost()
  const trouble = useLiveValue(host?.trouble ?? noTrouble)
  if (wire.state !== 'lost') return null
  return (
    <Banner
      status="bad"
      {...(trouble !== null && { why: `${trouble.message} ${trouble.hint}` })}
      actions={
        <Button size="xs" onClick={api.retryWire}>
          Try now
        </Button>
      }
    >
      <b>This page lost its connection to {host?.name ?? 'Swarmdeck'}.</b> The data may be outdated, and
      nothing can be changed until it reconnects.
      {wire.nextTryAt !== null && (
        <span aria-live="off">
          {' '}
          Retrying <Countdown until={wire.nextTryAt} />.
        </span>
      )}
    </Banner>
  )
}
