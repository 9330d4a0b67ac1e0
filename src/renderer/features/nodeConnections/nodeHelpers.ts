// Display text and action builders for nodes.
import type { ActionInput } from '#shared/actions/index.ts'
import type { Availability, SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeReadStatus } from '#shared/model/data/volume.ts'
import { formatPlural } from '#ui/format.ts'

/**
 * The text to show if a node has no known tasks. A down node gets "Tasks unknown", because it may still be
 * running containers.
 */
export const formatNoTasks = ({ state }: Pick<SwarmNode, 'state'>): string =>
  state === 'down' ? 'Tasks unknown' : 'No tasks'

export const formatRole = (node: Pick<SwarmNode, 'role' | 'manager'>): 'Leader' | 'Manager' | 'Worker' =>
  node.manager?.leader === true ? 'Leader' : node.role === 'manager' ? 'Manager' : 'Worker'

const availabilityLabels: Readonly<Record<Availability, string>> = {
  active: 'Active',
  pause: 'Paused',
  drain: 'Drained',
}
export const formatAvailability = (availability: Availability): string => availabilityLabels[availability]

export const availabilityVerbs: Readonly<Record<Availability, string>> = {
  active: 'Activate',
  pause: 'Pause',
  drain: 'Drain',
}

/** The action refers to the node by ID, because hostnames are not unique. */
export const toAvailabilityAction = (node: SwarmNode, availability: Availability): ActionInput => ({
  kind: 'node.availability',
  node: node.id,
  availability,
  from: node.availability,
})

export const toDrainAction = (node: SwarmNode): ActionInput => ({
  kind: 'node.drain',
  node: node.id,
  from: node.availability,
})

/** Returns the action that promotes a worker or demotes a manager. */
export const toRoleAction = (node: SwarmNode): ActionInput => ({
  kind: 'node.role',
  node: node.id,
  role: node.role === 'manager' ? 'worker' : 'manager',
  from: node.role,
})

export const toRemoveAction = (node: SwarmNode): ActionInput => ({ kind: 'node.remove', node: node.id })

export function getRoleDisabledReason(nodes: readonly SwarmNode[], managers: number): string | null {
  const [first] = nodes
  if (nodes.length > 1) {
    return first?.role === 'manager'
      ? 'Demote one node at a time, because each demotion changes the quorum'
      : 'Promote one node at a time, so that each new manager is ready before you add the next'
  }
  return first?.role === 'manager' && managers === 1 ? 'This node is the only manager' : null
}

export function getRemoveDisabledReason(
  nodes: readonly SwarmNode[],
  connectedNodeId: string | null,
): string | null {
  const connectedNode = nodes.find(({ id }) => id === connectedNodeId)
  if (connectedNode !== undefined)
    return `Swarmdeck is connected through ${connectedNode.hostname}. Connect to another manager to remove this node`
  return nodes.length > 1 && nodes.some(({ role }) => role === 'manager')
    ? 'Remove managers one at a time'
    : null
}

/** Returns entries such as `disk=ssd`, or just the key if the value is empty. */
export const formatLabels = (labels: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(labels).map(([key, value]) => (value === '' ? key : `${key}=${value}`))

/** Describes the progress of querying all nodes, such as `Reading 8 nodes, 6 responded`. */
export function formatReadProgress(nodes: readonly NodeReadStatus[]): string {
  const responded = nodes.filter(({ state }) => state !== 'waiting').length
  if (nodes.length === 0) return 'Reading the nodes'
  return `Reading ${formatPlural(nodes.length, 'node')}, ${responded} responded`
}
