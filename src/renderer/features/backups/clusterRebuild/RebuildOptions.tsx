// Offers remedies for the services that cannot start as they were backed up.
import { Checkbox } from '@mantine/core'
import type { ActionPreview } from '#shared/state/operation.ts'
import { formatList } from '#ui/format.ts'

type Offers = NonNullable<ActionPreview['rebuildOffers']>
export type RebuildOptionValues = Readonly<Partial<Record<keyof Offers, boolean>>>

const OPTIONS = [
  { key: 'dropConstraints', label: 'Drop the constraints that no node meets' },
  { key: 'useCurrentImages', label: 'Use the tag’s current image' },
] as const

interface RebuildOptionsProps {
  readonly offers: Offers | undefined
  readonly values: RebuildOptionValues
  readonly onChange: (values: RebuildOptionValues) => void
}

export function RebuildOptions({ offers, values, onChange }: RebuildOptionsProps) {
  if (offers === undefined) return null
  return OPTIONS.filter(({ key }) => offers[key].length > 0).map(({ key, label }) => (
    <Checkbox
      key={key}
      label={`${label} (${formatList(offers[key], 3)})`}
      checked={values[key] === true}
      onChange={(event) => onChange({ ...values, [key]: event.currentTarget.checked })}
    />
  ))
}
