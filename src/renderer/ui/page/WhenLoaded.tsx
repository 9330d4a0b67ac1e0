import type { UseQueryResult } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import { LoadingRows } from './LoadingRows.tsx'
import { LoadError } from './Page.tsx'

interface WhenLoadedProps {
  readonly query: UseQueryResult
  /** Such as `builds`. */
  readonly subject: string
  readonly children: ReactNode
}

/** Holds back content, such as an empty state, until the query has loaded. A disabled query counts as loaded. */
export function WhenLoaded({ query, subject, children }: WhenLoadedProps) {
  if (query.data !== undefined || !query.isEnabled) return children
  if (query.error === null) return <LoadingRows label={`Loading ${subject}`} rows={2} />
  return (
    <LoadError
      error={query.error}
      errorTitle={`The ${subject} could not be loaded.`}
      onRetry={() => void query.refetch()}
    />
  )
}
