// A checkbox to force an action. It appears only after an error that can be overridden.
import { Checkbox } from '@mantine/core'
import type { ReactNode } from 'react'
import type { AppErrorData } from '../../../shared/errors.ts'

export interface ForceCheckboxProps {
  readonly force: boolean
  readonly onChange: (force: boolean) => void
  /** For example `Demote anyway`. */
  readonly label: string
  readonly consequence: string
}

export function ForceCheckbox({ force, onChange, label, consequence }: ForceCheckboxProps) {
  return (
    <Checkbox
      label={label}
      description={consequence}
      checked={force}
      onChange={(event) => onChange(event.currentTarget.checked)}
    />
  )
}

/**
 * Returns render functions for the two locations of the force checkbox. The checkbox first appears below the
 * error message. If the user checks it and the error disappears, the checkbox moves into the form.
 */
export function createForceSlots(props: ForceCheckboxProps): {
  readonly inForm: (error: AppErrorData | null) => ReactNode
  readonly afterError: (error: AppErrorData) => ReactNode
} {
  const checkbox = <ForceCheckbox {...props} />
  return {
    inForm: (error) => (props.force && error === null ? checkbox : null),
    afterError: ({ details }) => (props.force || details?.['forcible'] === true ? checkbox : null),
  }
}
