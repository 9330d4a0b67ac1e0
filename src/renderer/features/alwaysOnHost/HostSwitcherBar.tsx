// Shows whether the window is connected to the local Swarmdeck or to the always-on host, with a button to
// switch. Without an always-on host, the bar is hidden, except for the one-time offer to install one.
import { Button, CloseButton } from '@mantine/core'
import { IconDeviceLaptop, IconServer } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { useClient } from '../../api/ApiProvider.tsx'
import { backgroundQuery } from '../../api/queries.ts'
import { useActiveHost } from '../../api/activeHost.ts'
import { useHostOffer } from '../../api/hostOffer.ts'
import { openInstallDialog } from './InstallHostDialog.tsx'
import { useCanAttachHost } from './useCanAttachHost.ts'
import { useSwitchHost } from './useSwitchHost.ts'
import classes from './AlwaysOn.module.css'

export function HostSwitcherBar() {
  const activeHost = useActiveHost()
  return activeHost === null ? <LocalInstanceBar /> : <InstanceBar host={activeHost.name} isShown />
}

function LocalInstanceBar() {
  const client = useClient()
  const host = useQuery(backgroundQuery(client)).data?.alwaysOn
  if (!useCanAttachHost()) return null
  return host ? <InstanceBar host={host.name} isShown={false} /> : <OfferBar />
}

function OfferBar() {
  const { connectionId, dismiss } = useHostOffer()
  if (connectionId === null) return null
  const install = () => {
    dismiss()
    openInstallDialog(connectionId)
  }
  return (
    <section className={classes.bar} data-host aria-label="Always-on host offer">
      <IconServer size={16} stroke={1.6} aria-hidden />
      <p role="status">Schedules and alerts stop while this computer is off or asleep.</p>
      <Button size="xs" variant="default" onClick={install}>
        Install on a server…
      </Button>
      <CloseButton className={classes.dismiss} size="sm" aria-label="Dismiss" onClick={dismiss} />
    </section>
  )
}

function InstanceBar({ host, isShown }: { readonly host: string; readonly isShown: boolean }) {
  const switchHost = useSwitchHost()
  const Icon = isShown ? IconServer : IconDeviceLaptop
  return (
    <section className={classes.bar} data-host={isShown || undefined} aria-label="Swarmdeck instance">
      <Icon size={16} stroke={1.6} aria-hidden />
      <p>
        Swarmdeck on <b>{isShown ? host : 'this computer'}</b>
        {isShown && ', the always-on host'}
      </p>
      <Button size="xs" variant="default" onClick={() => switchHost(isShown ? null : host)}>
        Switch to {isShown ? 'this computer' : host}
      </Button>
    </section>
  )
}
