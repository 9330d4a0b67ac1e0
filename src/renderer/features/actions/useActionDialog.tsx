// Pages use this hook to open the dialog that previews, confirms and runs an action.
import { createContext, createElement, useCallback, useContext, type ComponentType } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Operation } from '#shared/state/operation.ts'
import { ClusterContext } from '#api/clusterHooks.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { provisionalTitle } from './actionLabels.ts'

/**
 * Returns a function that opens the dialog for one action, or for several actions of the same kind.
 *
 * In a scale or image action, set both the new value and `from` to the service's current value. The user
 * edits the new value, and `from` detects concurrent changes.
 * @param connectionId defaults to the current cluster
 * @param follows the ID of the always-on host's operation that the action undoes or retries
 * @param undoes the ID of the operation that the action undoes
 */
export function useActionDialog(
  connectionId?: string,
  follows?: string,
  undoes?: string,
): (action: ActionInput | readonly ActionInput[]) => void {
  const store = useContext(ClusterContext)
  return useCallback(
    (input) => {
      const actions = isList(input) ? input : [input]
      const id = connectionId ?? store?.get().connection.id
      if (id === undefined) throw new AppError('internal', 'An action was requested outside a cluster.')
      const [first] = actions
      if (first !== undefined) openActionDialog(id, [first, ...actions.slice(1)], { follows, undoes })
    },
    [connectionId, store, follows, undoes],
  )
}

/** Returns a function that opens the dialog for the operation's undo. */
export function useUndoDialog(operation: Operation | undefined): () => void {
  const act = useActionDialog(operation?.connectionId, operation?.host && operation.id, operation?.id)
  return () => act(operation?.undo ?? [])
}

const isList = (input: ActionInput | readonly ActionInput[]): input is readonly ActionInput[] =>
  Array.isArray(input)

/** Extra input for the previews and runs of a dialog. */
export const ActionOriginContext = createContext<ActionOrigin>({})

interface ActionOrigin {
  readonly follows?: string | undefined
  readonly undoes?: string | undefined
}

function openActionDialog(
  connectionId: string,
  actions: readonly [ActionInput, ...ActionInput[]],
  origin: ActionOrigin,
): void {
  openDialog(provisionalTitle(actions), ({ close, setTitle }) => (
    <ActionOriginContext value={origin}>
      <ActionDialog connectionId={connectionId} actions={actions} onTitle={setTitle} onClose={close} />
    </ActionOriginContext>
  ))
}

export interface ActionDialogProps {
  readonly connectionId: string
  readonly actions: readonly [ActionInput, ...ActionInput[]]
  /** Called with the dialog's title when the preview of the action has loaded. */
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

/** Provides the component that selects an action's dialog. The dialogs belong to features that use this hook. */
export const ActionDialogContext = createContext<ComponentType<ActionDialogProps> | null>(null)

export function ActionDialog(props: ActionDialogProps) {
  const dialog = useContext(ActionDialogContext)
  if (dialog === null) throw new AppError('internal', 'An action dialog was opened outside the frame.')
  return createElement(dialog, props)
}
