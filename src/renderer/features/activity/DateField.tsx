// Chooses the day with which Activity starts. Later entries are omitted.
import { Button, TextInput } from '@mantine/core'
import { useState } from 'react'
import { formatFileTime } from '../logs/logTime.ts'

interface DateFieldProps {
  readonly until: string | undefined
  /** Receives the end of the day in the user's time zone, or null for the latest activity. */
  readonly onChange: (until: number | null) => void
}

export function DateField({ until, onChange }: DateFieldProps) {
  // A partly typed year gives a date such as 0020-01-05, which the field must show but not search for.
  const [typed, setTyped] = useState<string | null>(null)
  const day = until === undefined ? '' : formatFileTime(Date.parse(until)).slice(0, 10)
  return (
    <>
      <TextInput
        type="date"
        aria-label="Date"
        max="2999-12-31"
        value={typed ?? day}
        onBlur={() => setTyped(null)}
        onChange={({ currentTarget: { value } }) => {
          setTyped(value)
          if (value === '') onChange(null)
          else if (value >= '2000') onChange(Date.parse(`${value}T23:59:59.999`))
        }}
      />
      {until !== undefined && (
        <Button variant="default" onClick={() => onChange(null)}>
          Show the latest
        </Button>
      )}
    </>
  )
}
