// Replaces the UI until the always-on host responds.
import { Button } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { address } from '../../api/addresses.ts'
import { useApi } from '../../api/ApiProvider.tsx'
import { useLiveValue, useWireState } from '../../api/cluster.ts'
import type { ShownHost } from '../../api/shownHost.ts'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { StatusWord } from '../../ui/StatusWord.tsx'
import typography from '../../ui/typography.module.css'
import { tellFailure } from '../connections/tellFailure.ts'
import { DesktopEvents } from '../desktop/DesktopEvents.tsx'
import { HostBar } from './HostBar.tsx'
import { useShow } from './useShow.ts'
import frame from '../frame/Frame.module.css'
import classes from './AlwaysOn.module.css'

export function HostUnreached({ host: { name, own, trouble } }: { readonly host: ShownHost }) {
  const { retryWire } = useApi()
  const show = useShow()
  const error = useLiveValue(trouble)
  const isGivenUp = useWireState().state === 'refused'
  const open = useMutation({ mutationFn: () => own.alwaysOn.open(), onError: tellFailure })
  const isOtherVersion = error?.code === 'host.otherVersion'
  return (
    <div className={classes.unreachable}>
      <HostBar />
      <DesktopEvents />
      <main className={frame.fullPage}>
        <h1 className={typography.visuallyHidden}>Swarmdeck on {name}</h1>
        {error === null ? (
          <StatusWord status="busy">Connecting to {name}</StatusWord>
        ) : (
          <div className={`${frame.notice} ${classes.content}`}>
            <ErrorNotice
              error={error}
              title={isOtherVersion ? `${name} runs another version.` : `${name} is unreachable.`}
              onRetry={isGivenUp ? () => location.reload() : retryWire}
              action={
                isOtherVersion ? (
                  <Button size="xs" variant="default" loading={open.isPending} onClick={() => open.mutate()}>
                    Open it in the browser
                  </Button>
                ) : (
                  <Button size="xs" variant="default" onClick={() => show(null, address.settings)}>
                    Open settings on this computer
                  </Button>
                )
              }
            />
            {!isGivenUp && <StatusWord status="busy">Swarmdeck keeps trying.</StatusWord>}
          </div>
        )}
      </main>
    </div>
  )
}
