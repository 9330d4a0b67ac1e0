// When several nodes are drained or removed together, each action must list the other selected nodes.
// Otherwise the plan could move tasks onto a node that is about to be drained too.
import type { ActionInput } from '#shared/actions/index.ts'

type DrainOrRemove = Extract<ActionInput, { readonly kind: 'node.drain' | 'node.remove' }>

export function withSelectedNodes<A extends DrainOrRemove>([first, ...rest]: readonly [A, ...A[]]): readonly [
  A,
  ...A[],
] {
  if (rest.length === 0) return [first]
  const nodes = [first, ...rest].map(({ node }) => node)
  const addOthers = (each: A): A => ({ ...each, together: nodes.filter((node) => node !== each.node) })
  return [addOthers(first), ...rest.map(addOthers)]
}
