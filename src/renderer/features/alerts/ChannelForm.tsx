// Adds or edits a notification channel, and selects the alert rules that notify it.
import { Checkbox, SegmentedControl, TextInput } from '@mantine/core'
import { alertChannel, type AlertChannel, type AlertRule, type ChannelDraft } from '#shared/state/alert.ts'
import { needsThisComputer } from '#shared/state/channelEndpoint.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { mapErrorToFields } from '#ui/form/validation.ts'
import { useSecretStorageNote } from '../connections/secretStorageNote.ts'
import { ChannelFields } from './ChannelFields.tsx'
import { canKeepCredentials, KIND_LABELS, startKind, toFormValues, validateChannel } from './channelValues.ts'
import { useRuleChange } from './useAlerts.ts'
import classes from './Alerts.module.css'
import { useHostOffer } from '#api/hostOffer.ts'

interface ChannelFormProps {
  /** Null when adding a channel. */
  readonly channel: AlertChannel | null
  readonly rules: readonly AlertRule[]
  /** The name of the always-on host, if there is one. */
  readonly hostName?: string
  readonly onClose: () => void
}

export const openChannelForm = (props: Omit<ChannelFormProps, 'onClose'>): void =>
  openDialog(
    props.channel === null ? 'Add a channel' : `Edit ${props.channel.name}`,
    ({ close }) => <ChannelForm {...props} onClose={close} />,
    600,
  )

function ChannelForm({ channel, rules, hostName, onClose }: ChannelFormProps) {
  const client = useClient()
  const hostOffer = useHostOffer()
  const secretStorageNote = useSecretStorageNote()
  const isNew = channel === null
  const form = useFormState({
    initial: toFormValues(channel, rules),
    validate: (values) => validateChannel(values, channel),
    toFieldErrors: mapErrorToFields('user', 'password', 'topic', 'token'),
    showErrors: 'afterSubmit',
  })
  const save = useRuleChange(async (to: ChannelDraft) => {
    await (isNew ? client.alerts.addChannel(to) : client.alerts.changeChannel({ id: channel.id, to }))
    if (isNew && to.kind !== 'command') hostOffer.make()
  })
  const { kind, hasLogin } = form.values
  const hasCredentials = kind === 'email' ? hasLogin : kind !== 'command'
  const sender = isNew && !needsThisComputer(form.values) ? hostName : channel?.host
  return (
    <DialogForm
      form={form}
      onSubmit={(draft) => save.mutateAsync(draft).then(onClose)}
      onCancel={onClose}
      submitLabel={isNew ? 'Add' : 'Save'}
      showDetails={form.errors['page'] !== undefined}
      details={
        <TextInput
          label="Link to include in messages"
          description="The URL at which recipients can open Swarmdeck. Leave empty for no link."
          placeholder="https://swarmdeck.example.com"
          {...form.text('page')}
          {...plainText}
        />
      }
      note={
        hasCredentials &&
        (sender === undefined ? (
          secretStorageNote
        ) : (
          <>
            {sender} saves the credentials. This computer’s copy: {secretStorageNote}
          </>
        ))
      }
    >
      {isNew && (
        <SegmentedControl
          aria-label="Channel type"
          value={kind}
          onChange={(next) => form.set(startKind(next))}
          data={alertChannel.shape.kind.options.map((value) => ({ value, label: KIND_LABELS[value] }))}
        />
      )}
      <TextInput label="Name" placeholder={KIND_LABELS[kind]} {...form.text('name')} data-autofocus />
      <ChannelFields form={form} saved={canKeepCredentials(form.values, channel) ? channel : null} />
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
