// Sets the daily period in which a channel receives no notifications.
import { Checkbox, Switch, TextInput } from '@mantine/core'
import { quietHours, type AlertChannel, type QuietHours } from '#shared/state/alert.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validate } from '#ui/form/validation.ts'
import { TimeZoneSelect } from '../ruleTriggers/TriggerFields.tsx'
import { localTimeZone } from '../ruleTriggers/useTrigger.ts'
import { useRuleChange } from './useAlerts.ts'
import classes from './Alerts.module.css'

export interface QuietHoursFormProps {
  readonly channel: AlertChannel
  readonly onClose: () => void
}

export function QuietHoursForm({ channel, onClose }: QuietHoursFormProps) {
  const client = useClient()
  const quiet: QuietHours = channel.quiet ?? { from: '22:00', to: '07:00', exceptCritical: true }
  const form = useFormState({
    initial: { ...quiet, timeZone: quiet.timeZone ?? localTimeZone, isOn: channel.quiet !== null },
    validate: ({ isOn, ...hours }) => validate(quietHours.nullable(), isOn ? hours : null),
  })
  const { isOn } = form.values
  const save = useRuleChange(
    (next: QuietHours | null) => client.alerts.setQuietHours({ id: channel.id, quiet: next }),
    onClose,
  )
  return (
    <DialogForm
      form={form}
      onSubmit={(hours) => save.mutateAsync(hours)}
      onCancel={onClose}
      submitLabel="Save"
    >
      <Switch label="Use daily quiet hours" {...form.checkbox('isOn')} data-autofocus />
      <div className={classes.times}>
        <TextInput type="time" label="From" disabled={!isOn} {...form.text('from')} />
        <TextInput type="time" label="To" disabled={!isOn} {...form.text('to')} />
      </div>
      {isOn && (
        <TimeZoneSelect value={form.values.timeZone} onChange={(timeZone) => form.set({ timeZone })} />
      )}
      <Checkbox
        label="Always send critical alerts"
        description="Non-critical alerts are sent when quiet hours end, if they are still firing."
        {...form.checkbox('exceptCritical')}
        disabled={!isOn}
      />
    </DialogForm>
  )
}
