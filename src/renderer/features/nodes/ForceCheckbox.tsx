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
 * Returns a render function for each place where the force checkbox can appear. It starts below the error
 * message. Checking it can clear the error, and it then moves into the form to stay visible.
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
