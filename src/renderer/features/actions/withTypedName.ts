// Some actions require the user to type a name to confirm. This adds the typed name to the action. The
// main process checks it too, because confirmation may have become necessary after the dialog opened.
import type { ActionInput } from '../../../shared/actions/index.ts'

/** @param typed the name that the user typed, or an empty string if no confirmation was required */
export const withTypedName = (action: ActionInput, typed: string): ActionInput =>
  action.kind === 'swarm.leave' && typed !== '' ? { ...action, typedName: typed } : action
