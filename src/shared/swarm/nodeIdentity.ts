// Names nodes. A server that joins again gets a new node ID, and Docker keeps listing its old entry.
import { getNodeAddress, type SwarmNode } from '../model/swarm/node.ts'

type Nodes = ReadonlyMap<string, SwarmNode>

/** Whether `node` has taken the place of `old`. That does not mean that it has the data of `old`. */
export const replaces = (node: SwarmNode, old: SwarmNode): boolean =>
  old.state === 'down' &&
  old.hostname === node.hostname &&
  (node.formerEntries?.some(({ id }) => id === old.id) === true ||
    (old.createdAt < node.createdAt &&
      getNodeAddress(old) !== '' &&
      getNodeAddress(old) === getNodeAddress(node)))

/** The node that the entry's server has rejoined as, if it still has its data. */
export const findRejoinedNode = (oldId: string, nodes: Iterable<SwarmNode>): SwarmNode | undefined =>
  [...nodes].find(({ formerEntries }) => formerEntries?.some(({ id, hasData }) => id === oldId && hasData))

/** Docker ignores case when it matches a constraint. */
export const hostnameKey = ({ hostname }: SwarmNode): string => hostname.toLowerCase()

/** The hostname, which outlasts a rejoin. If another server has the same hostname, the node ID. */
export const nodeReference = (node: SwarmNode, nodes: Nodes): string =>
  [...nodes.values()].every(
    (other) => other.id === node.id || hostnameKey(other) !== hostnameKey(node) || replaces(node, other),
  )
    ? node.hostname
    : node.id

export const constraintFor = (node: SwarmNode, nodes: Nodes): string =>
  nodeReference(node, nodes) === node.hostname && /^[\w.-]+$/.test(node.hostname)
    ? `node.hostname==${node.hostname}`
    : `node.id==${node.id}`

/** The constraint as a stack file usually spells it. */
export const suggestPin = (node: SwarmNode, nodes: readonly SwarmNode[]): string =>
  constraintFor(node, new Map(nodes.map((each) => [each.id, each]))).replace('==', ' == ')

/** Finds a node by its ID, its hostname, or the ID that it had before it rejoined. */
export function resolveNode(reference: string, nodes: Nodes): SwarmNode | undefined {
  const named = [...nodes.values()].filter(({ hostname }) => hostname === reference)
  return (
    findRejoinedNode(reference, nodes.values()) ??
    nodes.get(reference) ??
    named.find((old) => !named.some((node) => replaces(node, old)))
  )
}
