// Offers the override that a refusal names as a checkbox, and adds the selected overrides to the actions.
import { Checkbox } from '@mantine/core'
import { useCallback, useState } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import type { OverrideFix } from '#shared/fix.ts'

export function useOverrides() {
  const [selected, setSelected] = useState<readonly OverrideFix[]>([])
  const apply = useCallback(
    (action: ActionInput): ActionInput => ({
      ...action,
      ...Object.fromEntries(selected.map(({ field }) => [field, true])),
    }),
    [selected],
  )
  /** A selected override ends its refusal, but its checkbox stays. */
  const render = (refusal: AppErrorData | null, onChange: () => void) => {
    const offered = (refusal?.fixes ?? []).filter((fix) => fix.kind === 'override')
    const all = new Map([...offered, ...selected].map((fix) => [fix.field, fix]))
    return [...all.values()].map((fix) => (
      <Checkbox
        key={fix.field}
        label={fix.label}
        description={fix.consequence}
        checked={selected.includes(fix)}
        onChange={({ currentTarget: { checked } }) => {
          setSelected(checked ? [...selected, fix] : selected.filter((each) => each !== fix))
          onChange()
        }}
      />
    ))
  }
  return { apply, render }
}
