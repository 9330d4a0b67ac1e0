// A form uses this placeholder while its fields are invalid. It is never previewed or run. Even if it were,
// Docker would reject it, because no network has this name.
import type { ActionInput } from '../../../shared/actions/index.ts'

export const placeholderAction: ActionInput = { kind: 'network.remove', network: 'nothing/yet' }
