// Finds nodes whose kernel lacks routing mesh support. Published ports do not work on those nodes.
import type { ClusterState } from '../clusterState.ts'

type MeshState = Pick<ClusterState, 'nodes' | 'pressures'>

/**
 * Returns the hostnames of the ready nodes that are known to lack the ip_vs kernel module. Does not contact
 * any node.
 */
export const findNodesWithoutMesh = ({ nodes, pressures = [] }: MeshState): string[] =>
  pressures.flatMap(({ kind, id }) => {
    const node = kind === 'noMesh' ? nodes.get(id) : undefined
    return node?.state === 'ready' ? [node.hostname] : []
  })

export const meshCause = 'the routing mesh needs the kernel module ip_vs, which is missing'
export const meshRemedy =
  'Publish the port in host mode, or install and load the kernel module on the affected nodes: modprobe ip_vs'
