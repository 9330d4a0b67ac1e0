// Configures the heartbeat URL. Swarmdeck requests this URL every minute, so that an external monitor can
// detect when Swarmdeck stops running.
import { Button, TextInput } from '@mantine/core'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import type { Heartbeat } from '../../../shared/state/alwaysOn.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/keepStreamOpen.ts'
import { useClusterHost } from '../../api/useClusterHost.ts'
import { ErrorNotice } from '../../ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '../../ui/DescriptionList.tsx'
import { useFormState } from '../../ui/form/useFormState.ts'
import { Panel } from '../../ui/page/Panel.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import { notifyError } from '../../ui/notice/notifyError.ts'
import classes from './AlwaysOn.module.css'

export const HEARTBEAT_KEY = ['heartbeat'] as const
const POLL_INTERVAL_MS = 5_000

export function HeartbeatPanel() {
  const client = useClient()
  const cache = useQueryClient()
  const [isEditing, setEditing] = useState(false)
  const heartbeat = useQuery({
    queryKey: HEARTBEAT_KEY,
    queryFn: ({ signal }) => client.heartbeat.get(undefined, { signal }),
    refetchInterval: POLL_INTERVAL_MS,
  })
  const onSettled = () => cache.invalidateQueries({ queryKey: HEARTBEAT_KEY })
  const test = useMutation({
    mutationFn: () => client.heartbeat.test(),
    onError: (error) => {
      // The panel already shows delivery failures under "Last request", so skip the notification.
      if (errorData(error).code !== 'alert.undelivered') notifyError(error)
    },
    onSettled,
  })
  const remove = useMutation({ mutationFn: () => client.heartbeat.remove(), onError: notifyError, onSettled })
  const { data } = heartbeat
  const host = useClusterHost()
  // A heartbeat from this computer would hide an outage of the host.
  if (host.state !== 'none' && data === null)
    return (
      <Panel title="Heartbeat">
        To see or set the heartbeat of {host.name}, choose “Open in browser” above, and then Settings.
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
          Swarmdeck pings a URL every minute while automation is running. A monitoring service such as
          Healthchecks.io or Uptime Kuma notifies you when the pings stop.
        </p>
        {heartbeat.isError && (
          <ErrorNotice error={errorData(heartbeat.error)} onRetry={() => void heartbeat.refetch()} />
        )}
        {isEditing && <UrlForm onSaved={onSettled} onClose={() => setEditing(false)} />}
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
              <Button
                variant="subtle"
                color="gray"
                loading={remove.isPending}
                onClick={() => remove.mutate()}
              >
                Remove heartbeat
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

function UrlForm({
  onSaved,
  onClose,
}: {
  readonly onSaved: () => Promise<void>
  readonly onClose: () => void
}) {
  const client = useClient()
  const form = useFormState({ initial: { url: '' } })
  const submit = form.onSubmit(async ({ url }) => {
    await client.heartbeat.set({ url: url.trim() })
    await onSaved()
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
        <Button type="submit" loading={form.isPending}>
          Save heartbeat
        </Button>
        <Button variant="default" onClick={onClose}>
          Cancel
        </Button>
      </div>
    </form>
  )
}
