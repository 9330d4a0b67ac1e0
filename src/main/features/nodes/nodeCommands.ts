import { commandLine, type ActionOf } from '../../../shared/actions/index.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'

type NodeRef = Pick<SwarmNode, 'id' | 'hostname'>

/** Names a node in Docker commands. Uses the id if the hostname is ambiguous, as it is after a node rejoins. */
export function getNodeReference({ id, hostname }: NodeRef, nodes: Iterable<NodeRef>): string {
  const isShared = [...nodes].some((other) => other.id !== id && other.hostname === hostname)
  return isShared || hostname === '' ? id : hostname
}

/** The Docker CLI equivalent of a node action. */
export const getNodeCommands = (
  action: ActionOf<'node.role' | 'node.availability' | 'node.labels'>,
  node: NodeRef,
  nodes: Iterable<NodeRef>,
): string[] => commandLine({ ...action, node: getNodeReference(node, nodes) })
