// Decides what a later operation means for an earlier one on the same object.
import { isRollout } from '#shared/actions/index.ts'
import type { Operation } from '#shared/state/operation.ts'

/** Some targets, such as stacks, have no ID. */
export const hasSameTarget = (a: Operation, b: Operation): boolean =>
  a.connectionId === b.connectionId &&
  a.target.kind === b.target.kind &&
  (a.target.id !== null && b.target.id !== null
    ? a.target.id === b.target.id
    : a.target.name === b.target.name)

export const isInStack = ({ connectionId, target }: Operation, stack: Operation): boolean =>
  connectionId === stack.connectionId && stack.target.kind === 'stack' && target.stack === stack.target.name

const replacesRollout = (later: Operation, earlier: Operation): boolean =>
  isRollout(later.action) &&
  isRollout(earlier.action) &&
  (hasSameTarget(later, earlier) || isInStack(earlier, later))

const changesServiceOf = (later: Operation, stack: Operation): boolean =>
  isInStack(later, stack) && (isRollout(later.action) || later.action.kind === 'service.move')

/** The target of a rotation is the new version, and its action names the version that it replaces. */
const rotatesResultOf = ({ connectionId, action }: Operation, earlier: Operation): boolean =>
  connectionId === earlier.connectionId &&
  action.kind === earlier.action.kind &&
  ((action.kind === 'secret.rotate' && action.secret === earlier.target.name) ||
    (action.kind === 'config.rotate' && action.config === earlier.target.name))

const migratesResultOf = ({ connectionId, action }: Operation, earlier: Operation): boolean =>
  connectionId === earlier.connectionId &&
  action.kind === 'volume.migrate' &&
  earlier.action.kind === 'volume.migrate' &&
  action.volume === earlier.action.name

/** Whether the result of `earlier` no longer describes its object. */
export const supersedes = (later: Operation, earlier: Operation): boolean =>
  replacesRollout(later, earlier) ||
  (later.state === 'converged' &&
    (rotatesResultOf(later, earlier) ||
      migratesResultOf(later, earlier) ||
      (hasSameTarget(later, earlier) &&
        later.action.kind === earlier.action.kind &&
        later.title === earlier.title)))

/** Whether the undo of `earlier` would fail, or would revert `later` instead. */
export function outdatesUndo(later: Operation, earlier: Operation): boolean {
  const kind = earlier.undo?.kind
  if (kind === undefined) return false
  if (replacesRollout(later, earlier) || changesServiceOf(later, earlier)) return kind !== 'compose.restore'
  // The way back to Compose can be repeated, and is needed until it has worked.
  if (kind === 'compose.restore' && later.action.kind === kind && later.state !== 'converged') return false
  return (
    rotatesResultOf(later, earlier) ||
    migratesResultOf(later, earlier) ||
    (hasSameTarget(later, earlier) && (kind === later.action.kind || kind === later.undo?.kind))
  )
}
