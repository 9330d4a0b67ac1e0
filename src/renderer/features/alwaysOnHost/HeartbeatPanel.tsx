// Configures the heartbeat URL. Swarmdeck requests this URL every minute, so that an external monitor can
// detect when Swarmdeck stops running.
import { Button, TextInput } from '@mantine/core'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState, type ReactNode } from 'react'
import type { Heartbeat } from '#shared/state/alwaysOn.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import classes from './AlwaysOn.module.css'
import { confirmRemoval } from '#ui/dialog/ConfirmRemoval.tsx'

export const HEARTBEAT_KEY = ['heartbeat'] as const
const POLL_INTERVAL_MS = 5_000

function useHeartbeat() {
  const client = useClient()
  return useQuery({
    queryKey: HEARTBEAT_KEY,
    queryFn: ({ signal }) => client.heartbeat.get(undefined, { signal }),
    refetchInterval: POLL_INTERVAL_MS,
  })
}

/** For the result of an install. The form hides `footer`, whose button would discard the URL. */
export function HeartbeatOffer({ host, footer }: { readonly host: string; readonly footer: ReactNode }) {
  const { data } = useHeartbeat()
  const [isEditing, setEditing] = useState(false)
  if (data === undefined || (data !== null && !data.isOnHost)) return footer
  if (isEditing) return <UrlForm onClose={() => setEditing(false)} />
  return (
    <>
      {data === null ? (
        <p>To be notified if {host} itself goes down, let it ping a monitor such as Healthchecks.io.</p>
      ) : (
        <DescriptionList facts={[{ label: 'Heartbeat', value: <LastResult heartbeat={data} /> }]} />
      )}
      {(data === null || data.failures > 0) && (
        <div className={classes.buttons}>
          <Button variant="default" onClick={() => setEditing(true)}>
            Set heartbeat URL…
          </Button>
        </div>
      )}
      {footer}
    </>
  )
}

export function HeartbeatPanel() {
  const client = useClient()
  const cache = useQueryClient()
  const [isEditing, setEditing] = useState(false)
  const heartbeat = useHeartbeat()
  const host = useClusterHost()
  const onSettled = () => cache.invalidateQueries({ queryKey: HEARTBEAT_KEY })
  const test = useMutation({
    mutationFn: () => client.heartbeat.test(),
    onError: (error) => {
      // The panel already shows delivery failures under "Last request", so skip the notification.
      if (errorData(error).code !== 'alert.undelivered') notifyError(error)
    },
    onSettled,
  })
  const remove = () =>
    confirmRemoval('Remove the heartbeat?', {
      intro: 'The pings will stop, and the saved URL will be deleted.',
      confirm: 'Remove heartbeat',
      remove: () => client.heartbeat.remove().then(onSettled),
    })
  const { data } = heartbeat
  const isOnHost = host.state !== 'none' && (!data || data.isOnHost === true)
  if (isOnHost && (host.state === 'unreachable' || host.state === 'outdated'))
    return (
      <Panel title="Heartbeat">
        The heartbeat of {host.name} is unknown, because the host is {host.state}.
      </Panel>
    )
  return (
    <Panel
      title="Heartbeat"
      action={
        data !== undefined &&
        !isEditing && (
          <Button size="xs" variant="default" onClick={() => setEditing(true)}>
            {data === null ? 'Set URL…' : 'Change URL…'}
          </Button>
        )
      }
    >
      <div className={classes.content}>
        <p>
          {isOnHost ? host.name : 'Swarmdeck'} pings a URL every minute while automation is running. A
          monitoring service such as Healthchecks.io or Uptime Kuma notifies you when the pings stop.
          {host.state !== 'none' &&
            !isOnHost &&
            ` This computer sends this heartbeat. Remove it to set the heartbeat of ${host.name}.`}
        </p>
        {heartbeat.isError && (
          <ErrorNotice error={errorData(heartbeat.error)} onRetry={() => void heartbeat.refetch()} />
        )}
        {isEditing && <UrlForm onClose={() => setEditing(false)} />}
        {data && !isEditing && (
          <>
            <DescriptionList
              facts={[
                { label: 'Sent to', value: data.host },
                { label: 'Last request', value: <LastResult heartbeat={data} /> },
              ]}
            />
            <div className={classes.buttons}>
              <Button variant="default" loading={test.isPending} onClick={() => test.mutate()}>
                Send a test
              </Button>
              <Button variant="subtle" color="gray" onClick={remove}>
                Remove heartbeat…
              </Button>
            </div>
          </>
        )}
      </div>
    </Panel>
  )
}

function LastResult({ heartbeat: { last, failures } }: { readonly heartbeat: Heartbeat }) {
  if (last === null) return <StatusLabel status="idle">Not sent yet</StatusLabel>
  const time = <RelativeTime at={last.at} suffix="ago" />
  if (last.error === null) return <StatusLabel status="ok">Succeeded {time}</StatusLabel>
  return (
    <>
      <StatusLabel status="bad">
        Failed {time}
        {failures > 1 && `, ${failures} times in a row`}
      </StatusLabel>
      <p>{last.error}</p>
    </>
  )
}

function UrlForm({ onClose }: { readonly onClose: () => void }) {
  const client = useClient()
  const cache = useQueryClient()
  const form = useFormState({ initial: { url: '' } })
  const submit = form.onSubmit(async ({ url }) => {
    await client.heartbeat.set({ url: url.trim() })
    await cache.invalidateQueries({ queryKey: HEARTBEAT_KEY })
    onClose()
  })
  return (
    <form className={classes.content} onSubmit={submit} noValidate>
      <TextInput
        label="Heartbeat URL"
        description="The URL is stored like a password. After you save it, only its hostname is shown."
        placeholder="https://hc-ping.com/…"
        autoComplete="off"
        autoFocus
        {...form.text('url')}
        error={form.failure?.message}
      />
      <div className={classes.buttons}>
        <Button variant="default" type="submit" loading={form.isPending}>
          Save heartbeat
        </Button>
        <Button variant="default" onClick={onClose}>
          Cancel
        </Button>
      </div>
    </form>
  )
}
