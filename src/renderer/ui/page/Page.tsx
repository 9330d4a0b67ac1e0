import type { ReactNode } from 'react'
import type { AppErrorData } from '#shared/errors.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice, type ErrorNoticeProps } from '../notice/ErrorNotice.tsx'
import classes from './Page.module.css'

export interface PageProps {
  /** If true, the whole page scrolls. By default, the page fits the window and only its main content scrolls. */
  readonly scrolls?: boolean | undefined
  readonly className?: string | undefined
  readonly children?: ReactNode
}

export function Page({ scrolls = false, className = '', children }: PageProps) {
  return (
    <div
      className={`${scrolls ? classes.scroll : classes.fill} ${className}`}
      data-fill={!scrolls || undefined}
    >
      {children}
    </div>
  )
}

export interface LoadErrorProps {
  readonly error?: Error | AppErrorData | null | undefined
  readonly errorTitle?: string | undefined
  readonly onRetry?: (() => void) | undefined
}

/** Explains why a page or tab failed to load. Renders nothing if there is no error. */
export function LoadError({
  error = null,
  errorTitle,
  onRetry,
  action,
}: LoadErrorProps & Pick<ErrorNoticeProps, 'action'>) {
  if (error === null) return null
  return (
    <div className={classes.error}>
      <ErrorNotice
        error={error instanceof Error ? errorData(error) : error}
        title={errorTitle}
        onRetry={onRetry}
        action={action}
      />
    </div>
  )
}
