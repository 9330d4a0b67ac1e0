// The problems of an open file: a failed read or save, or a change by someone else.
import { Button, Group } from '@mantine/core'
import { lazy, Suspense } from 'react'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { Banner } from '#ui/notice/Banner.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import type { FileEdit } from './useFileEdit.ts'
import classes from './Files.module.css'

const UnifiedDiff = lazy(async () => ({
  default: (await import('../codeEditor/UnifiedDiff.tsx')).UnifiedDiff,
}))

interface FileEditNoticesProps {
  readonly name: string
  readonly edit: FileEdit
  readonly disabledReason: string | null
}

export function FileEditNotices({ name, edit, disabledReason }: FileEditNoticesProps) {
  const { content, conflictingText, draftError, saveError } = edit
  return (
    <>
      {conflictingText !== null && (
        <Banner
          status="warn"
          actions={
            <>
              <Button
                size="xs"
                variant="default"
                onClick={() => openComparison(name, conflictingText, edit.text ?? '')}
              >
                Compare…
              </Button>
              <DisabledReason reason={disabledReason}>
                <Button size="xs" variant="default" disabled={edit.isSaving} onClick={edit.overwrite}>
                  Overwrite
                </Button>
              </DisabledReason>
            </>
          }
        >
          <b>{name} changed after you started editing.</b> Overwrite it with your text, or discard your
          changes.
        </Banner>
      )}
      {draftError !== null && (
        <Banner status="warn" detail={draftError.message}>
          Your changes exist only in this window, so keep it open until you save the file.
        </Banner>
      )}
      <div className={classes.errors}>
        {content.error === null ? (
          <LoadError error={saveError} errorTitle={`${name} could not be saved.`} />
        ) : (
          <LoadError
            error={content.error}
            errorTitle={`${name} could not be read.`}
            onRetry={() => void content.refetch()}
          />
        )}
      </div>
    </>
  )
}

function openComparison(name: string, now: string, after: string): void {
  const title = `How overwriting would change ${name}`
  openDialog(
    title,
    (control) => (
      <>
        <div className={classes.diff}>
          <Suspense fallback={<LoadingRows label="Comparing" />}>
            <UnifiedDiff label={title} now={now} after={after} />
          </Suspense>
        </div>
        <Group justify="end">
          <Button variant="default" size="md" onClick={control.close} data-autofocus>
            Close
          </Button>
        </Group>
      </>
    ),
    860,
  )
}
