// The form wrapper shared by all app settings dialogs.
import type { DialogControl } from '../../ui/dialog/openDialog.tsx'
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
