// Error boundary for a page. The rest of the frame stays usable.
import { Button } from '@mantine/core'
import { useEffect, useState } from 'react'
import { useRouteError } from 'react-router'
import { errorData } from '../../api/followStream.ts'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import typography from '../../ui/typography.module.css'
import classes from './Frame.module.css'
import { helpsToLoadAnew, loadAnew } from './missingPart.ts'

export function PageFault() {
  const raised = useRouteError()
  const [isPassing] = useState(() => helpsToLoadAnew(raised, window))
  useEffect(() => {
    if (isPassing) loadAnew(window)
  }, [isPassing])
  if (isPassing) return null
  const error = errorData(raised)
  return (
    <div className={classes.centre}>
      <div className={classes.notice}>
        <h1 className={typography.visuallyHidden}>Error</h1>
        <ErrorNotice
          error={error}
          title="This page could not be displayed."
          action={
            <Button size="xs" onClick={() => window.location.reload()}>
              Reload
            </Button>
          }
        />
      </div>
    </div>
  )
}
