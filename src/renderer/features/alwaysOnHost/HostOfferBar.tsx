// The one-time offer to install an always-on host.
import { Button, CloseButton } from '@mantine/core'
import { IconServer } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useClient } from '../../api/ApiProvider.tsx'
import { backgroundQuery } from '../../api/queries.ts'
import { useHostOffer } from '../../api/hostOffer.ts'
import { openInstallDialog } from './InstallHostDialog.tsx'
import { useCanAttachHost } from './useCanAttachHost.ts'
import classes from './AlwaysOn.module.css'

export function HostOfferBar() {
  const client = useClient()
  const host = useQuery(backgroundQuery(client)).data?.alwaysOn
  return useCanAttachHost() && !host ? <OfferBar /> : null
}

function OfferBar() {
  const { connectionId, dismiss } = useHostOffer()
  if (connectionId === null) return null
  const install = () => {
    dismiss()
    openInstallDialog(connectionId)
  }
  return (
    <section className={classes.bar} aria-label="Always-on host offer">
      <IconServer size={16} stroke={1.6} aria-hidden />
      <p role="status">Schedules and alerts stop while this computer is off or asleep.</p>
      <Button size="xs" variant="default" onClick={install}>
        Install on a server…
      </Button>
      <CloseButton className={classes.dismiss} size="sm" aria-label="Dismiss" onClick={dismiss} />
    </section>
  )
}
