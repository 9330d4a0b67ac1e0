// Updates and removes nodes in the simulated swarm, with the same validation as Docker.
import { DockerApiError, rpcError } from '../dockerApiError.ts'
import type { DemoNode, NodeSpec } from '../swarmObjectSchemas.ts'
import { emitNodeEvent } from './emitEvents.ts'
import type { Cluster } from './cluster.ts'
import type { Orchestrator } from './orchestrator.ts'

/** Handles POST /nodes/{id}/update, which changes a node's availability, role or labels. */
export function updateNode(
  cluster: Cluster,
  orchestrator: Orchestrator,
  node: DemoNode,
  version: number,
  spec: NodeSpec,
): void {
  checkNodeSpec(spec)
  if (version !== node.Version.Index) throw rpcError(500, 'Unknown', 'update out of sequence')
  const isDemotion = node.Spec.Role === 'manager' && spec.Role === 'worker'
  if (isDemotion && managers(cluster).length === 1)
    throw rpcError(400, 'FailedPrecondition', 'attempting to demote the last manager of the swarm')
  const before = getEventFields(node)
  node.Spec = spec
  cluster.touch(node)
  emitNodeEvent(cluster, node, before)
  if (before.role !== spec.Role) cluster.clock.after(800, () => applyRoleChange(cluster, node))
  orchestrator.nodeChanged(node)
}

/** When a node leaves the swarm, the managers report it as down with a heartbeat failure. */
export function markNodeDown(cluster: Cluster, node: DemoNode): void {
  node.Status = { ...node.Status, State: 'down', Message: 'heartbeat failure' }
  cluster.touch(node)
  const name = node.Description.Hostname
  cluster.emit('node', 'update', node.ID, { name, 'state.new': 'down', 'state.old': 'ready' })
}

/** Handles DELETE /nodes/{id}. Only workers can be removed. `force` is required unless the node is down. */
export function removeNode(cluster: Cluster, node: DemoNode, force: boolean): void {
  checkNodeRemoval(node, force)
  cluster.removeNode(node.ID)
  cluster.emit('node', 'remove', node.ID, { name: node.Description.Hostname })
}

export function checkNodeSpec(spec: NodeSpec): void {
  if (!['worker', 'manager'].includes(spec.Role))
    throw new DockerApiError(400, `invalid Role: "${spec.Role}"`)
  if (!['active', 'pause', 'drain'].includes(spec.Availability))
    throw new DockerApiError(400, `invalid Availability: "${spec.Availability}"`)
}

export function checkNodeRemoval(
  node: { ID: string; Spec: { Role: string }; Status: { State: string } },
  force: boolean,
): void {
  if (node.Spec.Role === 'manager')
    throw rpcError(
      400,
      'FailedPrecondition',
      `node ${node.ID} is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal`,
    )
  if (!force && node.Status.State !== 'down')
    throw rpcError(400, 'FailedPrecondition', `node ${node.ID} is not down and can't be removed`)
}

/** Updates Raft membership shortly after a role change. If the leader is demoted, another manager takes over. */
function applyRoleChange(cluster: Cluster, node: DemoNode): void {
  const before = getEventFields(node)
  if (node.Spec.Role === 'manager') {
    node.ManagerStatus ??= { Reachability: 'reachable', Addr: `${node.Status.Addr}:2377` }
  } else if (node.ManagerStatus) {
    const wasLeader = node.ManagerStatus.Leader === true
    delete node.ManagerStatus
    const successor = managers(cluster).find((other) => other.ManagerStatus)
    if (wasLeader && successor?.ManagerStatus) {
      const successorBefore = getEventFields(successor)
      successor.ManagerStatus = { Leader: true, ...successor.ManagerStatus }
      cluster.touch(successor)
      emitNodeEvent(cluster, successor, successorBefore)
    }
  }
  cluster.touch(node)
  emitNodeEvent(cluster, node, before)
}

function managers(cluster: Cluster): DemoNode[] {
  return [...cluster.nodes.values()].filter((node) => node.Spec.Role === 'manager')
}

function getEventFields(node: DemoNode): { availability: string; role: string; leader: boolean } {
  return {
    availability: node.Spec.Availability,
    role: node.Spec.Role,
    leader: node.ManagerStatus?.Leader === true,
  }
}
