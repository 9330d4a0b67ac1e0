// A checkbox for also writing a service change to the stack file. The user can expand a diff of the file.
import { Button, Checkbox } from '@mantine/core'
import { lazy, Suspense, useState } from 'react'
import type { ActionPreview } from '../../../shared/state/operation.ts'
import { LoadingRows } from '../../ui/LoadingRows.tsx'
import classes from './UpdateStackFileCheckbox.module.css'

const ChangedLines = lazy(async () => ({
  default: (await import('../codeEditor/UnifiedDiff.tsx')).UnifiedDiff,
}))

export interface StackFileChoiceProps {
  readonly file: NonNullable<ActionPreview['stackFile']>
  readonly checked: boolean
  readonly onChange: (checked: boolean) => void
}

export function UpdateStackFileCheckbox({
  file: { path, now, after },
  checked,
  onChange,
}: StackFileChoiceProps) {
  const [isOpen, setOpen] = useState(false)
  return (
    <div className={classes.choice}>
      <div className={classes.line}>
        <Checkbox
          label={`Also update ${path}`}
          checked={checked}
          onChange={(event) => onChange(event.currentTarget.checked)}
        />
        <Button variant="subtle" size="xs" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Hide changes' : 'Show changes'}
        </Button>
      </div>
      {isOpen && (
        <div className={classes.lines}>
          <Suspense fallback={<LoadingRows label="Loading changes" rows={2} />}>
            <ChangedLines label={`Changes to ${path}`} now={now} after={after} />
          </Suspense>
        </div>
      )}
    </div>
  )
}
