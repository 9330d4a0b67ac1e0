import { commandLine, type ActionOf } from '#shared/actions/index.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'

type NodeRef = Pick<SwarmNode, 'id' | 'hostname'>

/**
 * Returns the hostname to use for a node in Docker commands. Falls back to the ID if another node has the
 * same hostname, which happens after a server rejoins the swarm.
 */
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
