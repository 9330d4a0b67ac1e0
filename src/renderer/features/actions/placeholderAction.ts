// Forms use this placeholder action while their fields are invalid. It is never previewed or run. As a
// safeguard, it names a network that does not exist.
import type { ActionInput } from '../../../shared/actions/index.ts'

export const placeholderAction: ActionInput = { kind: 'network.remove', network: 'nothing/yet' }
