// The page for an object that does not exist. If the user just removed the object, this page redirects to the
// list instead.
import { Button } from '@mantine/core'
import type { ReactNode } from 'react'
import { Link, Navigate } from 'react-router'
import type { TargetKind } from '#shared/actions/describeAction.ts'
import { useConnectionId, useOperations } from '#api/clusterHooks.ts'
import { EmptyState } from './EmptyState.tsx'

export interface NotFoundProps {
  readonly kind: TargetKind
  /** The name or ID from the URL. */
  readonly reference: string
  /** The list page for this kind of object, such as `nodes`. */
  readonly list: { readonly to: string; readonly name: string }
  /** Shown instead of the default link to the `list` page. */
  readonly action?: ReactNode
  /** Replaces the default explanation. */
  readonly children?: ReactNode
}

export function NotFound({ kind, reference, list, action, children }: NotFoundProps) {
  const connectionId = useConnectionId()
  const isRemoved = useOperations().some(
    ({ action: operationAction, target, connectionId: operationConnectionId }) =>
      operationAction.kind.endsWith('.remove') &&
      operationConnectionId === connectionId &&
      target.kind === kind &&
      (target.id === reference || target.name === reference),
  )
  if (isRemoved) return <Navigate to={list.to} replace />
  return (
    <EmptyState
      isPage
      title={`There is no ${kind} “${reference}”`}
      action={
        action ?? (
          <Button component={Link} to={list.to} variant="default">
            Show {list.name}
          </Button>
        )
      }
    >
      {children ?? 'It may have been removed, or the URL may be wrong.'}
    </EmptyState>
  )
}
