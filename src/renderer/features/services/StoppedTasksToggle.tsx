// The "Show stopped tasks" checkbox at the right end of a tab bar.
import { Checkbox } from '@mantine/core'

export interface StoppedTasksToggleProps {
  readonly checked: boolean
  readonly onChange: (checked: boolean) => void
}

export function StoppedTasksToggle({ checked, onChange }: StoppedTasksToggleProps) {
  return (
    <Checkbox
      label="Show stopped tasks"
      checked={checked}
      onChange={(event) => onChange(event.currentTarget.checked)}
    />
  )
}
