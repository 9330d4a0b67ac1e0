// The form wrapper shared by all app settings dialogs.
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm, type DraftActionFormProps } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'

interface SettingsFormProps extends Omit<DraftActionFormProps, 'onClose' | 'confirm'> {
  readonly control: DialogControl
}

export function SettingsForm({ control, ...props }: SettingsFormProps) {
  return <DraftActionForm {...props} onClose={control.close} confirm="Change settings" />
}

export const validateSettings = (app: string, settings: object) =>
  validateAction({ kind: 'app.settings', app, ...settings })

/** Returns only the edited fields, with their first values, so that a colleague's changes are kept. */
export function getEditedSettings(initial: Record<string, unknown>, values: Record<string, unknown>) {
  const edited = Object.keys(values).filter(
    (field) => JSON.stringify(values[field]) !== JSON.stringify(initial[field]),
  )
  const pick = (from: Record<string, unknown>) =>
    Object.fromEntries(edited.map((field) => [field, from[field]]))
  return edited.length === 0 ? null : { ...pick(values), from: pick(initial) }
}
