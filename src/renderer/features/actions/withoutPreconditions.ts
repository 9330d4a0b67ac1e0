// Lets the user run an action despite a conflict. Removes the `from` field, which makes the action fail if
// someone else has changed the value.
import type { ActionInput } from '#shared/actions/index.ts'

export function withoutPreconditions<A extends ActionInput>(
  actions: readonly [A, ...A[]],
): readonly [A, ...A[]] {
  const [first, ...rest] = actions
  return [dropPrecondition(first), ...rest.map(dropPrecondition)]
}

function dropPrecondition<A extends ActionInput>(action: A): A {
  if (action.kind === 'service.edit') {
    return { ...action, changes: action.changes.map((each) => ({ ...each, from: undefined })) }
  }
  if (!('from' in action)) return action
  const copy = { ...action }
  delete copy.from
  return copy
}
