// Builds a fallback title for a node action dialog, using hostnames instead of node IDs.
// The dialog shows this title while the preview is loading or after the preview fails.
import type { ActionInput } from '#shared/actions/index.ts'
import { nodeOf, useClusterSnapshots } from '#api/clusterHooks.ts'
import { provisionalTitle } from '../actions/actionLabels.ts'

type NodeAction = Extract<ActionInput, { readonly node: string }>

/** For example `Remove node3`. */
export function useNodeActionTitle(
  connectionId: string,
  actions: readonly [NodeAction, ...NodeAction[]],
): string {
  const state = useClusterSnapshots().find(({ connection }) => connection.id === connectionId)
  const withHostname = (action: NodeAction): NodeAction => ({
    ...action,
    node: (state === undefined ? null : nodeOf(state, action.node))?.hostname ?? action.node,
  })
  const [first, ...rest] = actions
  return provisionalTitle([withHostname(first), ...rest.map(withHostname)])
}
