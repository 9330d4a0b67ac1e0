// Confirms an action that needs no further input, such as restart, remove or drain.
import { useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { ActionForm } from './ActionForm.tsx'
import { provisionalTitle } from './actionLabels.ts'
import { withoutPreconditions } from './withoutPreconditions.ts'

export interface PreviewDialogProps {
  readonly connectionId: string
  readonly actions: readonly [ActionInput, ...ActionInput[]]
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

export function PreviewDialog({ actions: initial, ...common }: PreviewDialogProps) {
  const [actions, setActions] = useState(initial)
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={provisionalTitle(actions)}
      onRecheck={() => setActions(withoutPreconditions(actions))}
    />
  )
}
