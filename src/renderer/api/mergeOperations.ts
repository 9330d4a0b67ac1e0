// Applies the changes from `actions.watch` to the list of operations.
import type { Operation } from '#shared/state/operation.ts'

export interface OperationsChange {
  readonly reset: boolean
  readonly operations: readonly Operation[]
  readonly removed: readonly string[]
}

/** The result is sorted newest first. */
export function mergeOperations(
  operations: readonly Operation[],
  change: OperationsChange,
): readonly Operation[] {
  const byId = new Map(change.reset ? [] : operations.map((each) => [each.id, each]))
  for (const id of change.removed) byId.delete(id)
  for (const each of change.operations) byId.set(each.id, each)
  return [...byId.values()].sort((a, b) => (a.startedAt < b.startedAt ? 1 : -1))
}
