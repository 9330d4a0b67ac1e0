// A checkbox to force an action. It appears only after an error that can be overridden.
import { Checkbox } from '@mantine/core'
import type { ReactNode } from 'react'
import type { AppErrorData } from '../../../shared/errors.ts'

export interface ForceChoiceProps {
  readonly force: boolean
  readonly onChange: (force: boolean) => void
  /** For example `Demote anyway`. */
  readonly label: string
  readonly consequence: string
}

export function ForceChoice({ force, onChange, label, consequence }: ForceChoiceProps) {
  return (
    <Checkbox
      label={label}
      description={consequence}
      checked={force}
      onChange={(event) => onChange(event.currentTarget.checked)}
    />
  )
}

/** Renders the checkbox below the error at first, and with the other fields once it is checked. */
export function forceChoice(choice: ForceChoiceProps): {
  readonly among: (refusal: AppErrorData | null) => ReactNode
  readonly afterRefusal: (refusal: AppErrorData) => ReactNode
} {
  const drawn = <ForceChoice {...choice} />
  return {
    among: (refusal) => (choice.force && refusal === null ? drawn : null),
    afterRefusal: ({ details }) => (choice.force || details?.['forcible'] === true ? drawn : null),
  }
}
