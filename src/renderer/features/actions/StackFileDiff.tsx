// Shows how a change to a service is written to its stack file. The diff loads on request.
import { Button } from '@mantine/core'
import { lazy, Suspense, useState } from 'react'
import type { ActionPreview } from '#shared/state/operation.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import classes from './StackFileDiff.module.css'

const ChangedLines = lazy(async () => ({
  default: (await import('../codeEditor/UnifiedDiff.tsx')).UnifiedDiff,
}))

export function StackFileDiff({ path, now, after }: NonNullable<ActionPreview['stackFile']>) {
  const [isOpen, setOpen] = useState(false)
  return (
    <div className={classes.diff}>
      <div>
        <Button variant="default" size="xs" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {isOpen ? 'Hide' : 'Show'} changes to {path}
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
