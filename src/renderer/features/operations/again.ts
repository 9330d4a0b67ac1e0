// What takes up an operation of several steps again that ended in the middle. Pure.
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { Operation } from '../../../shared/model/operation.ts'

/** Ended with the program that took its steps; this run lists it so that the user can decide. */
export const wasCutOff = ({ error }: Pick<Operation, 'error'>): boolean => error?.details?.['cutOff'] === true

/**
 * The same wish once more; null where it is done, or must be asked for anew in its own place. Each of these first looks how
 * far it is, so that what was done already is not done again.
 */
export function againOf({ action, target, state }: Operation): ActionInput | null {
  if (state !== 'stopped' && state !== 'failed') return null
  switch (action.kind) {
    case 'node.drain':
      return { kind: 'node.drain', node: target.id ?? action.node, scaleUpFirst: action.scaleUpFirst }
    case 'node.remove':
      return {
        kind: 'node.remove',
        node: target.id ?? action.node,
        // It may have been demoted since: what it was at first is what is told, should this be cut off too.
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
