import { Select } from '@mantine/core'
import type { Availability } from '#shared/model/swarm/node.ts'

export interface AvailabilitySelectProps {
  readonly value: Availability
  readonly onChange: (value: Availability) => void
}

const choices = [
  { value: 'active', label: 'Active: accepts tasks' },
  { value: 'pause', label: 'Paused: accepts no new tasks' },
  { value: 'drain', label: 'Drained: runs no tasks' },
] as const satisfies readonly { readonly value: Availability; readonly label: string }[]

export function AvailabilitySelect({ value, onChange }: AvailabilitySelectProps) {
  return (
    <Select
      label="Availability"
      description="You can change this at any time."
      data={choices}
      value={value}
      onChange={(next) => onChange(choices.find((each) => each.value === next)?.value ?? 'active')}
    />
  )
}
