// Shows an error with its cause and hint, and optionally a retry button or another action.
import { Button } from '@mantine/core'
import { IconRefresh } from '@tabler/icons-react'
import type { ReactNode } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import { CopyButton } from '../CopyButton.tsx'
import { StatusGlyph } from '../status/StatusGlyph.tsx'
import { Fixes } from './Fixes.tsx'
import classes from './Notice.module.css'

export interface ErrorNoticeProps {
  readonly error: AppErrorData
  /** What failed, such as `Volumes of node6 could not be read.` Defaults to the error's message. */
  readonly title?: string | undefined
  readonly onRetry?: (() => void) | undefined
  readonly retryLabel?: string
  /** An additional button that helps to fix the error. */
  readonly action?: ReactNode
  /** Set it in a dialog, because the confirm button stays on screen while the error may be scrolled out of view. */
  readonly scrollIntoView?: boolean
}

function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'nearest' })
}

export function ErrorNotice({
  error,
  title,
  onRetry,
  retryLabel = 'Retry',
  action,
  scrollIntoView = false,
}: ErrorNoticeProps) {
  return (
    <div
      ref={scrollIntoView ? reveal : undefined}
      className={classes.notice}
      data-tone="bad"
      role="alert"
      data-code={error.code}
    >
      <StatusGlyph status="bad" size={16} />
      <div className={classes.content}>
        <p className={classes.title}>{title ?? error.message}</p>
        {title !== undefined && <p className={classes.detail}>{error.message}</p>}
        <p className={classes.detail}>{error.hint}</p>
        <Fixes fixes={error.fixes} />
        <div className={classes.actions}>
          {onRetry !== undefined && (
            <Button
              variant="default"
              size="xs"
              leftSection={<IconRefresh size={13} stroke={1.8} aria-hidden />}
              onClick={onRetry}
            >
              {retryLabel}
            </Button>
          )}
          {action}
          <CopyButton text={errorReport(error, title)} label="Copy details" variant="text" />
        </div>
      </div>
    </div>
  )
}

/** Formats an error for a bug report. It is safe to include `details`, which never contains secrets. */
export function errorReport(error: AppErrorData, title?: string): string {
  const lines = [
    ...(title === undefined ? [] : [title]),
    `${error.code}: ${error.message}`,
    error.hint,
    ...(error.field === undefined ? [] : [`field: ${error.field}`]),
    ...(error.details === undefined ? [] : [JSON.stringify(error.details, null, 2)]),
  ]
  return lines.join('\n')
}
