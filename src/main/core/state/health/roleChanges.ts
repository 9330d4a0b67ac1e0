// Raft lists a new manager before the leader has contacted it, and Docker reports it as unreachable until then.
// A demoted manager is disconnected before it leaves the list. Both cases look like a failed manager, so
// this module compares snapshots to find the nodes whose role has just changed.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ClusterState } from '../clusterState.ts'

const ROLE_CHANGE_GRACE_MS = 60_000

const isUnreachable = ({ manager }: SwarmNode): boolean =>
  manager !== null && manager.reachability !== 'reachable'

function hasNewRole(node: SwarmNode, old: SwarmNode | undefined): boolean {
  if (node.manager === null) return false
  return !old?.manager || (old.role !== node.role && !isUnreachable(old))
}

export function withRoleChanges(before: ClusterState, after: ClusterState): ClusterState {
  if (!before.synced || (before.nodes === after.nodes && before.roleChanges === undefined)) return after
  const now = Date.parse(after.asOf ?? '')
  const recent = (before.roleChanges ?? []).filter(({ at }) => Math.abs(now - at) < ROLE_CHANGE_GRACE_MS)
  const added = [...after.nodes.values()]
    .filter((node) => hasNewRole(node, before.nodes.get(node.id)))
    .map(({ id }) => ({ id, at: now }))
  const all =
    added.length === 0 && recent.length === before.roleChanges?.length
      ? before.roleChanges
      : [...recent, ...added]
  const roleChanges = all.length === 0 ? undefined : all
  return roleChanges === after.roleChanges ? after : { ...after, roleChanges }
}

/** Whether the node is unreachable as a manager only because it is joining or leaving the managers. */
export const isChangingRole = (node: SwarmNode, { roleChanges = [] }: ClusterState): boolean =>
  isUnreachable(node) && node.state !== 'down' && roleChanges.some(({ id }) => id === node.id)
