// A dialog title with hostnames instead of ids, shown while the preview loads or if it fails.
import type { ActionInput } from '../../../shared/actions/index.ts'
import { nodeOf, useLivePictures } from '../../api/cluster.ts'
import { provisionalTitle } from '../actions/actionWords.ts'

type OnNode = Extract<ActionInput, { readonly node: string }>

/** For example `Remove node3`. */
export function useNamedTitle(connectionId: string, actions: readonly [OnNode, ...OnNode[]]): string {
  const picture = useLivePictures().find(({ connection }) => connection.id === connectionId)
  const named = (action: OnNode): OnNode => ({
    ...action,
    node: (picture === undefined ? null : nodeOf(picture, action.node))?.hostname ?? action.node,
  })
  const [first, ...rest] = actions
  return provisionalTitle([named(first), ...rest.map(named)])
}
