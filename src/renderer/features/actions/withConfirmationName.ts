// Adds the name that the user typed as confirmation to a `swarm.leave` action. The main process checks the
// name again, because a confirmation may have become necessary after the dialog opened.
import type { ActionInput } from '../../../shared/actions/index.ts'

/** @param typed the name that the user typed, or an empty string if no confirmation was required */
export const withConfirmationName = (action: ActionInput, typed: string): ActionInput =>
  action.kind === 'swarm.leave' && typed !== '' ? { ...action, typedName: typed } : action
