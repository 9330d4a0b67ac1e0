// The parts of the Settings page that only the desktop app has.
import { Button, Switch } from '@mantine/core'
import { queryOptions, useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { notifications } from '@mantine/notifications'
import type { DesktopClient } from '#api/desktop.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import typography from '#ui/typography.module.css'
import { notifyError } from '#ui/notice/notifyError.ts'
import classes from './SettingsPage.module.css'

interface DesktopProps {
  readonly client: DesktopClient
}

const settingsQuery = (client: DesktopClient) =>
  queryOptions({
    queryKey: ['desktopSettings'],
    queryFn: ({ signal }) => client.settings(undefined, { signal }),
    // Refetch on focus, because the option to start at login can also be changed in the system settings or in
    // another window.
    refetchOnWindowFocus: 'always',
  })

export function DesktopPanel({ client }: DesktopProps) {
  const cache = useQueryClient()
  const query = settingsQuery(client)
  const settings = useQuery(query)
  const change = useMutation({
    mutationFn: (enabled: boolean) => client.setStartAtLogin({ enabled }),
    onSuccess: (verified) => cache.setQueryData(query.queryKey, verified),
    onError: () => cache.invalidateQueries({ queryKey: query.queryKey }),
  })
  return (
    <Panel title="Desktop">
      {settings.isPending && <LoadingRows label="Loading desktop settings" rows={2} />}
      {settings.isError && (
        <ErrorNotice error={errorData(settings.error)} onRetry={() => void settings.refetch()} />
      )}
      {settings.isSuccess && (
        <div className={classes.stack}>
          <Switch
            label="Start at login"
            checked={settings.data.startAtLogin}
            aria-busy={change.isPending}
            onChange={(event) => !change.isPending && change.mutate(event.currentTarget.checked)}
          />
          {change.isError && (
            <ErrorNotice
              title="The “Start at login” setting could not be changed."
              error={errorData(change.error)}
            />
          )}
          <p className={typography.muted}>
            {settings.data.hasTray
              ? 'If rules or alerts are active when you close the window, Swarmdeck keeps running in the tray.'
              : 'This desktop has no tray. If rules or alerts are active when you close the window, Swarmdeck asks before it quits.'}
          </p>
        </div>
      )}
    </Panel>
  )
}

export function DesktopSupportButtons({ client }: DesktopProps) {
  const settings = useQuery(settingsQuery(client))
  const copyDiagnostics = async (): Promise<void> => {
    await client.copyDiagnostics()
    notifications.show({ id: 'diagnostics-copied', message: 'Diagnostics copied to the clipboard.' })
  }
  return (
    <>
      {settings.data?.canCheckForUpdates === true && (
        <CommandButton label="Check for updates" run={() => client.checkForUpdates()} />
      )}
      <CommandButton label="Open log" run={() => client.openLog()} />
      <CommandButton label="Copy diagnostics" run={copyDiagnostics} />
    </>
  )
}

function CommandButton({ label, run }: { readonly label: string; readonly run: () => Promise<void> }) {
  const command = useMutation({ mutationFn: run, onError: notifyError })
  return (
    <Button size="xs" variant="default" loading={command.isPending} onClick={() => command.mutate()}>
      {label}
    </Button>
  )
}
