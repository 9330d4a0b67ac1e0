// A full-page notice that is shown while the window cannot connect to the always-on host.
import { Button } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { address } from '../../api/pageUrls.ts'
import { useApi } from '../../api/ApiProvider.tsx'
import { useLiveValue, useTransportStatus } from '../../api/clusterHooks.ts'
import type { ActiveHost } from '../../api/activeHost.ts'
import { ErrorNotice } from '../../ui/notice/ErrorNotice.tsx'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import typography from '../../ui/typography.module.css'
import { notifyError } from '../../ui/notice/notifyError.ts'
import { DesktopEvents } from '../desktop/DesktopEvents.tsx'
import { HostSwitcherBar } from '../alwaysOnHost/HostSwitcherBar.tsx'
import { useSwitchHost } from '../alwaysOnHost/useSwitchHost.ts'
import frame from './Frame.module.css'
import classes from '../alwaysOnHost/AlwaysOn.module.css'

export function HostUnreachable({
  host: { name, localClient, error: liveError },
}: {
  readonly host: ActiveHost
}) {
  const { reconnect } = useApi()
  const switchHost = useSwitchHost()
  const error = useLiveValue(liveError)
  const hasGivenUp = useTransportStatus().state === 'refused'
  const open = useMutation({ mutationFn: () => localClient.alwaysOn.open(), onError: notifyError })
  const isOtherVersion = error?.code === 'host.otherVersion'
  return (
    <div className={classes.unreachable}>
      <HostSwitcherBar />
      <DesktopEvents />
      <main className={frame.fullPage}>
        <h1 className={typography.visuallyHidden}>Swarmdeck on {name}</h1>
        {error === null ? (
          <StatusLabel status="busy">Connecting to {name}</StatusLabel>
        ) : (
          <div className={`${frame.notice} ${classes.content}`}>
            <ErrorNotice
              error={error}
              title={
                isOtherVersion ? `${name} runs a different version of Swarmdeck.` : `${name} is unreachable.`
              }
              onRetry={hasGivenUp ? () => location.reload() : reconnect}
              action={
                isOtherVersion ? (
                  <Button size="xs" variant="default" loading={open.isPending} onClick={() => open.mutate()}>
                    Open host in browser
                  </Button>
                ) : (
                  <Button size="xs" variant="default" onClick={() => switchHost(null, address.settings)}>
                    Open settings on this computer
                  </Button>
                )
              }
            />
            {!hasGivenUp && <StatusLabel status="busy">Swarmdeck keeps trying to reconnect.</StatusLabel>}
          </div>
        )}
      </main>
    </div>
  )
}
