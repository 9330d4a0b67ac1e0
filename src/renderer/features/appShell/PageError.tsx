// Error boundary for a page. The rest of the frame stays usable.
import { Button } from '@mantine/core'
import { useEffect, useState } from 'react'
import { useRouteError } from 'react-router'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import typography from '#ui/typography.module.css'
import classes from './Frame.module.css'
import { shouldReload, reloadPage } from './chunkLoadError.ts'

export function PageError() {
  const thrown = useRouteError()
  const [willReload] = useState(() => shouldReload(thrown, window))
  useEffect(() => {
    if (willReload) reloadPage(window)
  }, [willReload])
  if (willReload) return null
  const error = errorData(thrown)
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
