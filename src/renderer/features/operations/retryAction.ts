// Resumes a multi-step operation that stopped or failed partway.
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { Operation } from '../../../shared/model/operation.ts'

/** Whether Swarmdeck exited during the operation. It is listed after the restart, so that the user can decide. */
export const wasInterrupted = ({ error }: Pick<Operation, 'error'>): boolean =>
  error?.details?.['cutOff'] === true

/**
 * Null if the operation succeeded, or if it must be restarted from its own page. The returned actions check
 * their progress first, so they do not repeat finished steps.
 */
export function getRetryAction({ action, target, state }: Operation): ActionInput | null {
  if (state !== 'stopped' && state !== 'failed') return null
  switch (action.kind) {
    case 'node.drain':
      return { kind: 'node.drain', node: target.id ?? action.node, scaleUpFirst: action.scaleUpFirst }
    case 'node.remove':
      return {
        kind: 'node.remove',
        node: target.id ?? action.node,
        // The node may have been demoted since. Keep its original role in case the retry is interrupted too.
        ...(action.was === undefined ? {} : { was: action.was }),
      }
    case 'swarm.backup':
      return { kind: 'swarm.backup', node: target.id ?? action.node }
    case 'alwaysOn.move':
      return action
    default:
      return null
  }
}
