// The "Show stopped tasks" checkbox at the right end of a tab bar.
import { Checkbox } from '@mantine/core'
import classes from './StoppedTasksToggle.module.css'

export interface StoppedTasksToggleProps {
  readonly checked: boolean
  readonly onChange: (checked: boolean) => void
}

export function StoppedTasksToggle({ checked, onChange }: StoppedTasksToggleProps) {
  return (
    <Checkbox
      className={classes.toggle}
      label="Show stopped tasks"
      checked={checked}
      onChange={(event) => onChange(event.currentTarget.checked)}
    />
  )
}
