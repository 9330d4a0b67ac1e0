// Forms use this placeholder action while their fields are invalid. The action is never previewed or run. It
// names a network that does not exist, so it would be harmless if it did run.
import type { ActionInput } from '../../../shared/actions/index.ts'

export const placeholderAction: ActionInput = { kind: 'network.remove', network: 'nothing/yet' }
