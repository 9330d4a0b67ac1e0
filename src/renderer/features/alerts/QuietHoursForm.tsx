// When a channel is left in peace: every day between two times.
import { Checkbox, Switch, TextInput } from '@mantine/core'
import { quietHours, type AlertChannel, type QuietHours } from '../../../shared/model/alert.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { DialogForm } from '../../ui/form/DialogForm.tsx'
import { useFormState } from '../../ui/form/useFormState.ts'
import { validate } from '../../ui/form/validation.ts'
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
    initial: { ...quiet, isOn: channel.quiet !== null },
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
      note="By the clock of the machine that runs Swarmdeck."
    >
      <Switch label="Quiet hours, every day" {...form.checkbox('isOn')} data-autofocus />
      <div className={classes.times}>
        <TextInput type="time" label="From" disabled={!isOn} {...form.text('from')} />
        <TextInput type="time" label="To" disabled={!isOn} {...form.text('to')} />
      </div>
      <Checkbox
        label="Except critical alerts"
        description="All others wait until the quiet hours are over, and are sent if they still last."
        {...form.checkbox('exceptCritical')}
        disabled={!isOn}
      />
    </DialogForm>
  )
}
