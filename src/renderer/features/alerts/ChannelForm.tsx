// A channel: where it is, and which rules tell it.
import { Button, Checkbox, SegmentedControl, TextInput } from '@mantine/core'
import { useState, type FormEvent } from 'react'
import {
  channelChange,
  channelDraft,
  type AlertChannel,
  type AlertRule,
  type ChannelChange,
  type ChannelDraft,
} from '../../../shared/model/alert.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { errorData } from '../../api/followStream.ts'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { useSecretsKept } from '../connections/secretsKept.ts'
import { useRuleChange } from './useAlerts.ts'
import classes from './Alerts.module.css'
import form from '../../ui/DialogForm.module.css'

export interface ChannelFormProps {
  /** Null for a new one. */
  readonly channel: AlertChannel | null
  readonly rules: readonly AlertRule[]
  readonly onClose: () => void
}

/** Of the browser host, this very page; the desktop has no address that others could open. */
const ownPage = (): string =>
  window.location.protocol.startsWith('http') ? `${window.location.origin}${window.location.pathname}` : ''

export function ChannelForm({ channel, rules, onClose }: ChannelFormProps) {
  const client = useClient()
  const kept = useSecretsKept()
  const isNew = channel === null
  const telling = rules.filter((rule) => isNew || rule.channels.includes(channel.id)).map(({ id }) => id)
  const [kind, setKind] = useState<string>(channel?.kind ?? 'webhook')
  const [name, setName] = useState(channel?.name ?? '')
  const [target, setTarget] = useState(channel?.kind === 'command' ? channel.target : '')
  const [page, setPage] = useState(channel?.page ?? ownPage())
  const [isAll, setAll] = useState(telling.length === rules.length)
  const [chosen, setChosen] = useState(telling)
  const [isAsked, setAsked] = useState(false)
  const add = useRuleChange((draft: ChannelDraft) => client.alerts.addChannel(draft), onClose)
  const change = useRuleChange(
    (to: ChannelChange) => client.alerts.changeChannel({ id: channel?.id ?? '', to }),
    onClose,
  )
  const draft = { kind, name, target, page, rules: isAll ? null : chosen }
  // An address that is gone has to be typed again.
  const added = (isNew || !channel.usable ? channelDraft : channelChange).safeParse(draft)
  const wrong = (field: string): string | undefined =>
    isAsked ? added.error?.issues.find(({ path }) => path[0] === field)?.message : undefined
  const submit = (event: FormEvent) => {
    event.preventDefault()
    setAsked(true)
    if (!added.success) return
    if (isNew) add.mutate(added.data)
    else change.mutate(added.data)
  }
  const isWebhook = kind === 'webhook'
  const error = add.error ?? change.error
  return (
    <form className={form.form} onSubmit={submit} noValidate>
      {isNew && (
        <SegmentedControl
          aria-label="How"
          value={kind}
          onChange={setKind}
          data={[
            { value: 'webhook', label: 'Webhook' },
            { value: 'command', label: 'Command' },
          ]}
        />
      )}
      <TextInput
        label="Name"
        placeholder={isWebhook ? '#ops' : 'On call'}
        value={name}
        onChange={(event) => setName(event.currentTarget.value)}
        error={wrong('name')}
        data-autofocus
      />
      <TextInput
        label={isWebhook ? 'Address' : 'Command'}
        description={
          isWebhook
            ? 'Gets a JSON message with POST, as Slack, Mattermost and Discord read it.'
            : 'Runs on the machine with Swarmdeck; the message is in $ALERT_TEXT (%ALERT_TEXT% on Windows), the cluster in $ALERT_CLUSTER.'
        }
        placeholder={isWebhook && channel?.usable ? `As it is, at ${channel.target}` : undefined}
        value={target}
        onChange={(event) => setTarget(event.currentTarget.value)}
        error={wrong('target')}
        autoComplete="off"
        spellCheck={false}
      />
      <TextInput
        label="Link in messages"
        description="Where whoever gets it can open Swarmdeck. Empty: no link."
        placeholder="https://swarmdeck.example.com"
        value={page}
        onChange={(event) => setPage(event.currentTarget.value)}
        error={wrong('page')}
        autoComplete="off"
        spellCheck={false}
      />
      <Checkbox
        label="Tell it of every rule"
        checked={isAll}
        onChange={(event) => setAll(event.currentTarget.checked)}
      />
      {!isAll && (
        <Checkbox.Group label="Rules that tell it" value={chosen} onChange={setChosen}>
          <div className={classes.choices}>
            {rules.map((rule) => (
              <Checkbox key={rule.id} value={rule.id} label={rule.name} />
            ))}
          </div>
        </Checkbox.Group>
      )}
      {error !== null && <ErrorNotice error={errorData(error)} />}
      <div className={form.foot}>
        <span className={form.note}>{isWebhook && kept}</span>
        <Button variant="default" onClick={onClose}>
          Cancel
        </Button>
        <Button type="submit" loading={add.isPending || change.isPending}>
          {isNew ? 'Add' : 'Save'}
        </Button>
      </div>
    </form>
  )
}
