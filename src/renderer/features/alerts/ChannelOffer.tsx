import { Button, CloseButton } from '@mantine/core'
import { useNavigate } from 'react-router'
import type { AlertChannel } from '#shared/state/alert.ts'
import { isLoopbackUrl } from '#shared/util/loopback.ts'
import { useChannelOffer } from '#api/channelOffer.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { useAlertRules } from '#api/useAlertRules.ts'
import { Banner } from '#ui/notice/Banner.tsx'

/** A mail server on this computer counts, because it forwards the mail. */
const reachesOtherDevices = ({ kind, target, usable }: AlertChannel): boolean =>
  usable &&
  kind !== 'command' &&
  !((kind === 'webhook' || kind === 'ntfy') && isLoopbackUrl(`http://${target}`))

export function ChannelOffer() {
  const { isMade, dismiss } = useChannelOffer()
  return isMade && <OfferBanner onDismiss={dismiss} />
}

function OfferBanner({ onDismiss }: { readonly onDismiss: () => void }) {
  const { data } = useAlertRules()
  const connectionId = useConnectionId()
  const navigate = useNavigate()
  if (data === undefined || data.channels.some(reachesOtherDevices)) return null
  const accept = async () => {
    // The banner is part of the startup bundle, which does not need the form.
    const { openChannelForm } = await import('./ChannelForm.tsx')
    await navigate(address.alerts(connectionId))
    openChannelForm({ channel: null, rules: data.rules, hostName: data.host?.name })
  }
  return (
    <Banner
      status="idle"
      actions={
        <>
          <Button size="xs" variant="default" onClick={() => void accept()}>
            Add a channel…
          </Button>
          <CloseButton size="sm" aria-label="Do not add a channel" onClick={onDismiss} />
        </>
      }
    >
      Get an email or a message on your phone if a backup fails.
    </Banner>
  )
}
