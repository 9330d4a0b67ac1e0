// Adds the other selected nodes to each action, so that the plan does not move tasks onto them.
import type { ActionInput } from '../../../shared/actions/index.ts'

type DrainOrRemove = Extract<ActionInput, { readonly kind: 'node.drain' | 'node.remove' }>

export function withBulkNodeIds<A extends DrainOrRemove>([first, ...rest]: readonly [A, ...A[]]): readonly [
  A,
  ...A[],
] {
  if (rest.length === 0) return [first]
  const nodes = [first, ...rest].map(({ node }) => node)
  const addOthers = (each: A): A => ({ ...each, together: nodes.filter((node) => node !== each.node) })
  return [addOthers(first), ...rest.map(addOthers)]
}
