// Lists the notification channels.
import { Button } from '@mantine/core'
import { useMutation, useQuery } from '@tanstack/react-query'
import type { AlertChannel, AlertRule } from '#shared/state/alert.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { appInfoQuery } from '#api/queries.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { openChannelForm } from './ChannelForm.tsx'
import { QuietHoursForm } from './QuietHoursForm.tsx'
import { useRuleChange } from './useAlerts.ts'
import classes from './Alerts.module.css'
import { confirmRemoval } from '#ui/dialog/ConfirmRemoval.tsx'

export interface ChannelsPanelProps {
  readonly channels: readonly AlertChannel[]
  readonly rules: readonly AlertRule[]
  /** The name of the always-on host, if there is one. */
  readonly hostName?: string
}

export function ChannelsPanel({ channels, rules, hostName }: ChannelsPanelProps) {
  const edit = (channel: AlertChannel | null) => openChannelForm({ channel, rules, hostName })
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
          The desktop app shows notifications. To get alerts on your phone or in a team chat, add a channel:
          email, ntfy, Telegram, a webhook (such as Slack, Teams or Discord) or a command.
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

const TARGET_PREFIXES = {
  email: 'Email to',
  ntfy: 'ntfy at',
  telegram: 'Telegram chat',
  webhook: 'Webhook at',
  command: 'Command',
}

interface ChannelProps {
  readonly channel: AlertChannel
  readonly hasHost: boolean
  readonly onEdit: () => void
}

function Channel({ channel, hasHost, onEdit }: ChannelProps) {
  const { id, name, kind, target, settings, quiet, usable, host, isHostOnly } = channel
  const client = useClient()
  const app = useQuery(appInfoQuery(client))
  const hasCredentials = settings?.kind === 'email' ? settings.hasLogin : kind !== 'command'
  const credentials = kind === 'webhook' ? 'address' : 'credentials'
  const isTemporary = hasCredentials && usable && host === undefined && app.data?.secrets.persistent === false
  const test = useMutation({ mutationFn: () => client.alerts.testChannel({ id }) })
  const remove = useRuleChange(() => client.alerts.removeChannel({ id }))
  const { error } = test
  return (
    <li className={classes.channel}>
      <div className={classes.rule}>
        <div className={classes.ruleText}>
          <strong>{name}</strong>
          <span>
            {TARGET_PREFIXES[kind]} {target !== '' && <code>{target}</code>}
            {hasHost && `, sent by ${host ?? 'this computer'}`}
            {quiet !== null && `, quiet from ${quiet.from} to ${quiet.to}`}
            {quiet?.timeZone !== undefined && ` (${quiet.timeZone})`}
          </span>
          {isHostOnly === true && kind !== 'command' && (
            <span>
              To be notified if {host} is down, choose Edit… and{' '}
              {hasCredentials ? `enter the ${credentials}` : 'save the channel'} again.
            </span>
          )}
          {!usable && <StatusLabel status="bad">Enter the {credentials} again</StatusLabel>}
          {isTemporary && (
            <StatusLabel status="warn">The {credentials} will be lost when Swarmdeck closes</StatusLabel>
          )}
          {test.data !== undefined && <StatusLabel status="ok">{test.data.detail}</StatusLabel>}
        </div>
        <Button
          size="xs"
          variant="default"
          aria-label={`Edit ${name}`}
          onClick={() => {
            test.reset()
            onEdit()
          }}
        >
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
          aria-label={`Remove ${name}`}
          onClick={() =>
            confirmRemoval(`Remove ${name}?`, {
              intro: `${name} will get no more alerts, and its ${kind === 'command' ? 'command' : credentials} will be deleted.`,
              confirm: 'Remove channel',
              remove: () => remove.mutateAsync(undefined),
            })
          }
        >
          Remove…
        </Button>
      </div>
      {error !== null && <ErrorNotice error={errorData(error)} />}
    </li>
  )
}
