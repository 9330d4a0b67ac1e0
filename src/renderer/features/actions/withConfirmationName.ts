// The user confirms a `swarm.leave` action by typing a name. This module adds that name to the action, so
// that the main process can check it again. The dialog's own check is not enough, because a confirmation can
// become necessary after the dialog has opened.
import type { ActionInput } from '#shared/actions/index.ts'

/** @param typed the name that the user typed, or an empty string if no confirmation was required */
export const withConfirmationName = (action: ActionInput, typed: string): ActionInput =>
  action.kind === 'swarm.leave' && typed !== '' ? { ...action, typedName: typed } : action
