// Asks the user to confirm turning on autolock or rotating the unlock key. Shows the new key when the
// operation finishes.
import { Button } from '@mantine/core'
import { useEffect, useMemo, useState } from 'react'
import { AppError } from '#shared/errors.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'
import { useOperations } from '#api/clusterHooks.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { provisionalTitle } from '../actions/actionLabels.ts'
import { UnlockKey } from '../setup/UnlockKey.tsx'
import classes from './Cluster.module.css'

export interface UnlockKeyDialogProps {
  readonly connectionId: string
  readonly action: ActionInput
  readonly control: DialogControl
}

export function UnlockKeyDialog({ connectionId, action, control }: UnlockKeyDialogProps) {
  const actions = useMemo<readonly [ActionInput]>(() => [action], [action])
  const [operation, setOperation] = useState<Operation | null>(null)
  if (operation === null) {
    return (
      <ActionForm
        connectionId={connectionId}
        actions={actions}
        onTitle={control.setTitle}
        onClose={control.close}
        onAccepted={([accepted]) => setOperation(accepted ?? null)}
        confirm={provisionalTitle(actions)}
      />
    )
  }
  return <NewKey connectionId={connectionId} operation={operation} control={control} />
}

interface NewKeyProps {
  readonly connectionId: string
  /** A snapshot of the operation from when it started. The component subscribes to later updates. */
  readonly operation: Operation
  readonly control: DialogControl
}

/** Shows the new unlock key when the operation finishes, or the error if the operation fails. */
export function NewKey({ connectionId, operation: accepted, control }: NewKeyProps) {
  const operation = useOperations().find((each) => each.id === accepted.id) ?? accepted
  const { state, error, detail, title } = operation
  const failed = state === 'failed' || state === 'stopped'
  useEffect(() => {
    // Keep the dialog open, so that the user cannot miss the new key.
    control.setLocked(!failed)
    control.setTitle(failed ? title : 'Store the new unlock key')
    // `control` is left out of the dependencies. It is a new object on every render, but always behaves the same.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [failed, title])
  if (failed) {
    return (
      <div className={classes.form}>
        <ErrorNotice error={error ?? new AppError('engine.failed', detail).toData()} />
        <div className={classes.foot}>
          <span className={classes.note}>
            For details, see the operations tray at the bottom of the window.
          </span>
          <Button size="md" variant="default" onClick={control.close}>
            Close
          </Button>
        </div>
      </div>
    )
  }
  if (state === 'running') return <LoadingRows label={detail === '' ? title : detail} rows={2} />
  return <UnlockKey connectionId={connectionId} onClose={control.close} isNew />
}
