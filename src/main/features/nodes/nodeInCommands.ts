// What the docker commands that are shown call a node.
import { commandLine, type ActionOf } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'

type Named = Pick<SwarmNode, 'id' | 'hostname'>

/** Its host name; its id where another entry has that name too, as after a machine left and joined again. */
export function nodeInCommands({ id, hostname }: Named, nodes: Iterable<Named>): string {
  const isShared = [...nodes].some((other) => other.id !== id && other.hostname === hostname)
  return isShared || hostname === '' ? id : hostname
}

/** The commands that do the same as an action on one node. */
export const commandsOnNode = (
  action: ActionOf<'node.role' | 'node.availability' | 'node.labels'>,
  node: Named,
  nodes: Iterable<Named>,
): string[] => commandLine({ ...action, node: nodeInCommands(node, nodes) })
