// Lists the notification channels: webhooks and local commands.
import { Button } from '@mantine/core'
import { useMutation, useQuery } from '@tanstack/react-query'
import type { AlertChannel, AlertRule } from '../../../shared/state/alert.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { appInfoQuery } from '../../api/queries.ts'
import { errorData } from '../../api/keepStreamOpen.ts'
import { ErrorNotice } from '../../ui/notice/ErrorNotice.tsx'
import { openDialog } from '../../ui/dialog/openDialog.tsx'
import { Panel } from '../../ui/page/Panel.tsx'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import typography from '../../ui/typography.module.css'
import { ChannelForm } from './ChannelForm.tsx'
import { QuietHoursForm } from './QuietHoursForm.tsx'
import { useRuleChange } from './useAlerts.ts'
import classes from './Alerts.module.css'

export interface ChannelsPanelProps {
  readonly channels: readonly AlertChannel[]
  readonly rules: readonly AlertRule[]
  /** The name of the always-on host, if there is one. */
  readonly hostName?: string
}

export function ChannelsPanel({ channels, rules, hostName }: ChannelsPanelProps) {
  const edit = (channel: AlertChannel | null) =>
    openDialog(channel === null ? 'Add a channel' : `Edit ${channel.name}`, ({ close }) => (
      <ChannelForm channel={channel} rules={rules} hostName={hostName} onClose={close} />
    ))
  return (
    <Panel
      title="Channels"
      count={channels.length || undefined}
      flush={channels.length > 0}
      action={
        <Button size="xs" variant="default" onClick={() => edit(null)}>
          Add…
        </Button>
      }
    >
      {channels.length === 0 ? (
        <p className={typography.muted}>
          The desktop app shows notifications. To also be notified elsewhere, add a webhook (Slack,
          Mattermost, Discord or your own) or a command.
        </p>
      ) : (
        <ul className={classes.rules} aria-label="Channels">
          {channels.map((channel) => (
            <Channel
              key={channel.id}
              channel={channel}
              hasHost={hostName !== undefined}
              onEdit={() => edit(channel)}
            />
          ))}
        </ul>
      )}
    </Panel>
  )
}

interface ChannelProps {
  readonly channel: AlertChannel
  readonly hasHost: boolean
  readonly onEdit: () => void
}

function Channel({ channel, hasHost, onEdit }: ChannelProps) {
  const { id, name, kind, target, quiet, usable, host, isHostOnly } = channel
  const client = useClient()
  const app = useQuery(appInfoQuery(client))
  // Webhook URLs are secrets. If secrets cannot be stored on disk, the URL is lost when Swarmdeck closes.
  const isTemporary =
    kind === 'webhook' && usable && host === undefined && app.data?.secrets.persistent === false
  const test = useMutation({ mutationFn: () => client.alerts.testChannel({ id }) })
  const remove = useRuleChange(() => client.alerts.removeChannel({ id }))
  const error = test.error ?? remove.error
  return (
    <li className={classes.channel}>
      <div className={classes.rule}>
        <div className={classes.ruleText}>
          <strong>{name}</strong>
          <span>
            {kind === 'webhook' ? 'Webhook at' : 'Command'} <code>{target}</code>
            {hasHost && `, sent by ${host ?? 'this computer'}`}
            {quiet !== null && `, quiet from ${quiet.from} to ${quiet.to}`}
          </span>
          {isHostOnly === true && kind === 'webhook' && (
            <span>To be notified if {host} is down, choose Edit… and enter the address again.</span>
          )}
        </div>
        {!usable && <StatusLabel status="bad">Webhook URL is missing. Enter it again</StatusLabel>}
        {isTemporary && (
          <StatusLabel status="warn">Webhook URL will be lost when Swarmdeck closes</StatusLabel>
        )}
        {test.data !== undefined && <StatusLabel status="ok">{test.data.detail}</StatusLabel>}
        <Button size="xs" variant="default" aria-label={`Edit ${name}`} onClick={onEdit}>
          Edit…
        </Button>
        <Button
          size="xs"
          variant="default"
          aria-label={`Quiet hours for ${name}`}
          onClick={() =>
            openDialog(`Quiet hours for ${name}`, ({ close }) => (
              <QuietHoursForm channel={channel} onClose={close} />
            ))
          }
        >
          Quiet hours…
        </Button>
        <Button size="xs" variant="default" loading={test.isPending} onClick={() => test.mutate()}>
          Send a test
        </Button>
        <Button
          size="xs"
          variant="default"
          loading={remove.isPending}
          onClick={() => remove.mutate(undefined)}
        >
          Remove
        </Button>
      </div>
      {error !== null && <ErrorNotice error={errorData(error)} />}
    </li>
  )
}
