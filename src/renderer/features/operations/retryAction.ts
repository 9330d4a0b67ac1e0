// Resumes a multi-step operation that stopped or failed partway.
import type { ActionInput } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'

/**
 * Returns the action that resumes an operation, skipping its finished steps. Returns null if the operation
 * succeeded or cannot be resumed from the tray.
 */
export function getRetryAction({ action, target, state }: Operation): ActionInput | null {
  if (state !== 'stopped' && state !== 'failed') return null
  switch (action.kind) {
    case 'node.drain':
      return {
        kind: 'node.drain',
        node: target.id ?? action.node,
        scaleUpFirst: action.scaleUpFirst,
        moveTo: action.moveTo,
      }
    case 'node.remove':
      return {
        kind: 'node.remove',
        node: target.id ?? action.node,
        // Pass on the node's original role, because the first attempt may already have demoted the node.
        ...(action.was === undefined ? {} : { was: action.was }),
      }
    case 'swarm.backup':
      return { kind: 'swarm.backup', node: target.id ?? action.node }
    case 'node.update':
    case 'alwaysOn.move':
      return action
    default:
      return null
  }
}
