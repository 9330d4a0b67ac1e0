// A channel: where it is, and which rules tell it.
import { Checkbox, SegmentedControl, TextInput } from '@mantine/core'
import {
  channelChange,
  channelDraft,
  type AlertChannel,
  type AlertRule,
  type ChannelDraft,
} from '../../../shared/model/alert.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { DialogForm } from '../../ui/form/DialogForm.tsx'
import { plainText } from '../../ui/form/inputProps.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { validate } from '../../ui/form/validation.ts'
import { useSecretsKept } from '../connections/secretsKept.ts'
import { useRuleChange } from './useAlerts.ts'
import classes from './Alerts.module.css'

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
  const form = useFormState({
    initial: {
      kind: channel?.kind ?? 'webhook',
      name: channel?.name ?? '',
      target: channel?.kind === 'command' ? channel.target : '',
      page: channel?.page ?? ownPage(),
      isAll: telling.length === rules.length,
      chosen: telling,
    },
    validate: ({ isAll, chosen, ...fields }) =>
      // If the stored address is lost, it must be entered again.
      validate(isNew || !channel.usable ? channelDraft : channelChange, {
        ...fields,
        rules: isAll ? null : chosen,
      }),
    showErrors: 'afterSubmit',
  })
  const save = useRuleChange(async (to: ChannelDraft) => {
    await (isNew ? client.alerts.addChannel(to) : client.alerts.changeChannel({ id: channel.id, to }))
  }, onClose)
  const isWebhook = form.values.kind === 'webhook'
  return (
    <DialogForm
      form={form}
      onSubmit={(draft) => save.mutateAsync(draft)}
      onCancel={onClose}
      submitLabel={isNew ? 'Add' : 'Save'}
      note={isWebhook && kept}
    >
      {isNew && (
        <SegmentedControl
          aria-label="How"
          {...form.field('kind')}
          data={[
            { value: 'webhook', label: 'Webhook' },
            { value: 'command', label: 'Command' },
          ]}
        />
      )}
      <TextInput
        label="Name"
        placeholder={isWebhook ? '#ops' : 'On call'}
        {...form.text('name')}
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
        {...form.text('target')}
        {...plainText}
      />
      <TextInput
        label="Link in messages"
        description="Where whoever gets it can open Swarmdeck. Empty: no link."
        placeholder="https://swarmdeck.example.com"
        {...form.text('page')}
        {...plainText}
      />
      <Checkbox label="Tell it of every rule" {...form.checkbox('isAll')} />
      {!form.values.isAll && (
        <Checkbox.Group label="Rules that tell it" {...form.field('chosen')}>
          <div className={classes.choices}>
            {rules.map((rule) => (
              <Checkbox key={rule.id} value={rule.id} label={rule.name} />
            ))}
          </div>
        </Checkbox.Group>
      )}
    </DialogForm>
  )
}
