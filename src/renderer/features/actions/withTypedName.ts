// The main process checks the typed name too, because it may have become necessary after the dialog opened.
import type { ActionInput } from '../../../shared/actions/index.ts'

/** @param typed empty if the dialog required no name */
export const withTypedName = (action: ActionInput, typed: string): ActionInput =>
  action.kind === 'swarm.leave' && typed !== '' ? { ...action, typedName: typed } : action
