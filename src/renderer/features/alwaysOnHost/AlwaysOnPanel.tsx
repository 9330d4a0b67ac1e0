// Shows the status of the always-on host, a Swarmdeck instance that runs on a server. The user can install,
// update and uninstall that instance, open its pages, and move clusters to it.
import { Button } from '@mantine/core'
import { useMutation, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { useLocation, useNavigate, useSearchParams } from 'react-router'
import { z } from 'zod'
import type { AlwaysOnHost } from '#shared/state/alwaysOn.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { alwaysOnQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { AttachHostDialog } from './AttachHostDialog.tsx'
import { openForgetDialog } from './ForgetHostDialog.tsx'
import { openUninstallDialog, openUpdateDialog } from './HostTaskDialogs.tsx'
import { openInstallDialog } from './InstallHostDialog.tsx'
import { MoveClustersDialog } from './MoveClustersDialog.tsx'
import classes from './AlwaysOn.module.css'

/** The state of the link Connect… in `HostNotice`. */
const connectRequest = z.object({ hostAddress: z.string() })

export function AlwaysOnPanel() {
  const host = useQuery(alwaysOnQuery(useClient()))
  const [isChoosing, setChoosing] = useState(false)
  const location = useLocation()
  const navigate = useNavigate()
  const suggested = connectRequest.safeParse(location.state).data?.hostAddress
  const close = () => {
    setChoosing(false)
    if (suggested !== undefined) void navigate(location.pathname, { replace: true })
  }
  return (
    <Panel
      title="Always-on host"
      action={
        host.data && (
          <Button size="xs" variant="default" onClick={() => setChoosing(true)}>
            Change…
          </Button>
        )
      }
    >
      {host.isPending && <LoadingRows label="Looking for the always-on host" rows={2} />}
      {host.isError && <ErrorNotice error={errorData(host.error)} onRetry={() => void host.refetch()} />}
      {host.data === null && (
        <div className={classes.content}>
          <p>
            Rules, alerts and backups run only while Swarmdeck is open. A Linux server can run them when this
            computer is off.
          </p>
          <div className={classes.buttons}>
            <Button onClick={() => openInstallDialog()}>Install on a server…</Button>
            <Button variant="subtle" color="gray" onClick={() => setChoosing(true)}>
              Use an existing host…
            </Button>
          </div>
        </div>
      )}
      {host.data && <HostDetails host={host.data} onConnected={() => void host.refetch()} />}
      {(isChoosing || suggested !== undefined) && (
        <AttachHostDialog current={host.data ?? null} suggested={suggested} onClose={close} />
      )}
    </Panel>
  )
}

const reveal = (element: HTMLElement | null): void => element?.scrollIntoView({ block: 'center' })

function HostDetails({
  host,
  onConnected,
}: {
  readonly host: AlwaysOnHost
  readonly onConnected: () => void
}) {
  const { name, address, running, isOutdated, error } = host
  const client = useClient()
  const [search] = useSearchParams()
  const open = useMutation({ mutationFn: () => client.alwaysOn.open(), onError: notifyError })
  // Polling does not repeat a rejected login.
  const retry = useMutation({
    mutationFn: () => client.alwaysOn.attach({ endpoint: host.endpoint }),
    onSuccess: onConnected,
    onError: notifyError,
  })
  const move = () =>
    openDialog(
      `Move clusters and rules to ${name}`,
      (control) => <MoveClustersDialog host={name} control={control} />,
      640,
    )
  return (
    <div className={classes.content} ref={search.get('open') === 'host' ? reveal : undefined}>
      <DescriptionList
        facts={[
          { label: 'Server', value: `${name}, ${address}` },
          {
            label: 'State',
            value:
              running === null ? (
                <StatusLabel status="bad">Unreachable</StatusLabel>
              ) : (
                <StatusLabel status="ok">
                  Running, started <RelativeTime at={running.since} suffix="ago" />
                </StatusLabel>
              ),
          },
          ...(running === null
            ? []
            : [
                {
                  label: 'Version',
                  value: `Swarmdeck ${running.version}${isOutdated ? ', not the same build as this computer' : ''}`,
                },
              ]),
        ]}
      />
      {error === null ? (
        <p>To manage the tokens, credentials and other clusters of {name}, open it in your browser.</p>
      ) : (
        <ErrorNotice error={error} onRetry={() => retry.mutate()} />
      )}
      {running === null && (
        <p>If {name} will not return, forget it, then install a host on another server.</p>
      )}
      <div className={classes.buttons}>
        {isOutdated && <Button onClick={() => openUpdateDialog(name, 'Update')}>Update host…</Button>}
        {error?.code === 'port.closed' && (
          <Button variant="default" onClick={() => openUpdateDialog(name, 'Reinstall')}>
            Reinstall…
          </Button>
        )}
        <Button
          variant="default"
          disabled={running === null}
          loading={open.isPending}
          onClick={() => open.mutate()}
        >
          Open in browser
        </Button>
        <Button variant="default" disabled={running === null} onClick={move}>
          Move clusters and rules to host…
        </Button>
        <Button variant="default" onClick={() => openUninstallDialog(name)}>
          Uninstall…
        </Button>
        <Button variant="default" onClick={() => openForgetDialog(host)}>
          Forget host…
        </Button>
      </div>
    </div>
  )
}
