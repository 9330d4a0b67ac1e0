// Adds or edits a notification channel, and selects the alert rules that notify it.
import { Checkbox, SegmentedControl, TextInput } from '@mantine/core'
import {
  channelChange,
  channelDraft,
  needsThisComputer,
  type AlertChannel,
  type AlertRule,
  type ChannelDraft,
} from '../../../shared/state/alert.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { DialogForm } from '../../ui/form/DialogForm.tsx'
import { plainText } from '../../ui/form/inputProps.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { validate } from '../../ui/form/validation.ts'
import { useSecretStorageNote } from '../connections/secretStorageNote.ts'
import { useRuleChange } from './useAlerts.ts'
import classes from './Alerts.module.css'
import { useHostOffer } from '../../api/hostOffer.ts'

export interface ChannelFormProps {
  /** Null when adding a channel. */
  readonly channel: AlertChannel | null
  readonly rules: readonly AlertRule[]
  /** The name of the always-on host, if there is one. */
  readonly hostName?: string
  readonly onClose: () => void
}

/** Returns an empty string in the desktop app, which has no URL that other people could open. */
const getCurrentPageUrl = (): string =>
  window.location.protocol.startsWith('http') ? `${window.location.origin}${window.location.pathname}` : ''

export function ChannelForm({ channel, rules, hostName, onClose }: ChannelFormProps) {
  const client = useClient()
  const hostOffer = useHostOffer()
  const secretStorageNote = useSecretStorageNote()
  const isNew = channel === null
  const subscribedRuleIds = rules
    .filter((rule) => isNew || rule.channels.includes(channel.id))
    .map(({ id }) => id)
  const form = useFormState({
    initial: {
      kind: channel?.kind ?? 'webhook',
      name: channel?.name ?? '',
      target: channel?.kind === 'command' ? channel.target : '',
      page: channel?.page ?? getCurrentPageUrl(),
      isAll: subscribedRuleIds.length === rules.length,
      chosen: subscribedRuleIds,
    },
    validate: ({ isAll, chosen, ...fields }) =>
      // If the channel's saved URL is no longer available, require the user to enter it again.
      validate(isNew || !channel.usable ? channelDraft : channelChange, {
        ...fields,
        rules: isAll ? null : chosen,
      }),
    showErrors: 'afterSubmit',
  })
  const save = useRuleChange(async (to: ChannelDraft) => {
    await (isNew ? client.alerts.addChannel(to) : client.alerts.changeChannel({ id: channel.id, to }))
    if (isNew && to.kind === 'webhook') hostOffer.make()
  }, onClose)
  const isWebhook = form.values.kind === 'webhook'
  const sender = isNew && !needsThisComputer(form.values) ? hostName : channel?.host
  return (
    <DialogForm
      form={form}
      onSubmit={(draft) => save.mutateAsync(draft)}
      onCancel={onClose}
      submitLabel={isNew ? 'Add' : 'Save'}
      note={
        isWebhook &&
        (sender === undefined ? (
          secretStorageNote
        ) : (
          <>
            {sender} saves the address. This computer’s copy: {secretStorageNote}
          </>
        ))
      }
    >
      {isNew && (
        <SegmentedControl
          aria-label="Channel type"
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
            ? 'Swarmdeck sends a JSON POST request to this address. The format works with Slack, Mattermost and Discord.'
            : `${hostName === undefined ? 'Runs on the same computer as Swarmdeck. ' : ''}The message is in $ALERT_TEXT (%ALERT_TEXT% on Windows), and the cluster name is in $ALERT_CLUSTER.`
        }
        placeholder={
          isWebhook && channel?.usable
            ? `Leave empty to keep the saved address (${channel.target})`
            : undefined
        }
        {...form.text('target')}
        {...plainText}
      />
      <TextInput
        label="Link to include in messages"
        description="The URL at which recipients can open Swarmdeck. Leave empty for no link."
        placeholder="https://swarmdeck.example.com"
        {...form.text('page')}
        {...plainText}
      />
      <Checkbox label="Send alerts from all rules" {...form.checkbox('isAll')} />
      {!form.values.isAll && (
        <Checkbox.Group label="Send alerts from these rules" {...form.field('chosen')}>
          <div className={classes.choices}>
            {rules.map((rule) => (
              <Checkbox key={rule.id} value={rule.id} label={rule.name} />
            ))}
          </div>
        </Checkbox.Group>
      )}
      {hostName !== undefined && (
        <p>
          {sender === undefined
            ? `Runs on this computer while Swarmdeck is open. It does not report failures on ${hostName}.`
            : `Runs on ${sender}.`}
        </p>
      )}
    </DialogForm>
  )
}
