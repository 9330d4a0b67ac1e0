// Decides the order in which nodes are updated, and whether a node can be taken out of service.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { availability, type Availability, type SwarmNode } from '#shared/model/swarm/node.ts'
import { localData } from '#shared/model/swarm/service.ts'
import type { PendingUpdates } from '#shared/model/nodeUpdates.ts'
import { hostPortsOf } from '#shared/swarm/placement.ts'
import { byName } from '#shared/text/naturalSort.ts'
import { formatList } from '#core/actions/previewText.ts'
import { quorumOf, RESTORE_LABEL, type DrainContext, type ServiceMove } from '../nodes/index.ts'
import { isLive } from '../services/index.ts'
import { selectPackages } from './packageScripts.ts'
import type { Proposal } from '#core/actions/proposal.ts'

export type UpdateAction = ActionOf<'node.update'>

export const getPreviousAvailability = (node: SwarmNode): Availability =>
  availability.safeParse(node.labels[RESTORE_LABEL]).data ?? node.availability

export const isUnfinished = (node: SwarmNode): boolean => getPreviousAvailability(node) !== node.availability

export function findNode(nodes: readonly SwarmNode[], reference: string): SwarmNode {
  const [node, other] = nodes.filter(({ id, hostname }) => id === reference || hostname === reference)
  if (node === undefined) throw new AppError('engine.notFound', `Node ${reference} is not in this swarm.`)
  if (other !== undefined)
    throw new AppError('input.invalid', `Several nodes are named ${reference}.`, { hint: 'Use the node ID.' })
  return node
}

/**
 * Returns the nodes in update order. A node whose earlier update did not finish comes first. Managers come
 * before workers, so that no worker runs a newer Docker version than the managers. The leader is the last
 * manager, which avoids extra elections.
 */
export function selectNodes(all: readonly SwarmNode[], action: UpdateAction, isRule: boolean): SwarmNode[] {
  const rank = (node: SwarmNode) =>
    isUnfinished(node) ? 0 : node.manager === null ? 3 : node.manager.leader ? 2 : 1
  const nodes = [...new Set(action.nodes?.map((each) => findNode(all, each)) ?? all)].sort(
    (a, b) => rank(a) - rank(b) || byName(a.hostname, b.hostname),
  )
  assertNoOtherUpdate(all, isRule ? undefined : nodes[0])
  const down = nodes.find((node) => node.state === 'down' && !isUnfinished(node))
  if (down !== undefined)
    throw new AppError('engine.conflict', `${down.hostname} is down.`, {
      hint: 'Start the node, or select only the other nodes.',
    })
  const { managers } = quorumOf(all)
  if (managers < 3 && action.acceptQuorumLoss !== true && nodes.some(({ manager }) => manager !== null)) {
    throw new AppError(
      'swarm.quorumAtRisk',
      `A swarm with ${managers === 1 ? 'one manager' : 'two managers'} loses its quorum while a manager restarts.`,
      {
        hint: 'Use three managers, select only workers, or set “acceptQuorumLoss” to allow the interruption.',
      },
    )
  }
  return nodes
}

export function assertNoOtherUpdate(all: readonly SwarmNode[], current: SwarmNode | undefined): void {
  const other = all.find((node) => node.id !== current?.id && isUnfinished(node))
  if (other === undefined) return
  throw new AppError('engine.conflict', `An earlier update of ${other.hostname} has not finished.`, {
    hint: `If the update has stopped, run it again manually for ${other.hostname}, or set the node’s availability back to ${getPreviousAvailability(other)} in Swarmdeck.`,
  })
}

/**
 * Explains why restarting the node now would break quorum, or returns null if the node may restart. In a
 * swarm with two managers, the user can accept the loss of quorum, but the other manager must still be
 * available.
 */
export function findQuorumProblem(
  all: readonly SwarmNode[],
  node: SwarmNode,
  { acceptQuorumLoss }: UpdateAction,
): string | null {
  if (node.manager === null) return null
  const { managers, needed } = quorumOf(all)
  const { reachable } = quorumOf(all.filter(({ id }) => id !== node.id))
  const required = managers < 3 && acceptQuorumLoss === true ? managers - 1 : needed
  return reachable >= required
    ? null
    : `without ${node.hostname}, only ${reachable} of the ${needed} required managers would be available`
}

export const hasWork = (pending: PendingUpdates, { dockerMajor }: UpdateAction): boolean =>
  selectPackages(pending, dockerMajor).install.length > 0 ||
  pending.incomplete ||
  (pending.rebootRequired && !pending.runsSwarmdeck)

export function assertSameRelease({ hostname }: SwarmNode, { newRelease }: PendingUpdates): void {
  if (!newRelease) return
  throw new AppError(
    'engine.conflict',
    `The package sources on ${hostname} point to a newer release of its Linux distribution.`,
    {
      hint: 'Swarmdeck does not upgrade distributions. Upgrade the node manually, or correct its package sources.',
    },
  )
}

export const hasLocalData = ({ fate, service: { data } }: ServiceMove): boolean =>
  fate === 'moves' && localData(data).length > 0

export const isNeverReplaced = ({ fate, service }: ServiceMove): boolean =>
  fate === 'ends' && service.mode.kind === 'replicated'

export const findTaskNodes = (tasks: DrainContext['tasks'], serviceId: string): string[] => [
  ...new Set(
    tasks.flatMap((task) => (task.serviceId === serviceId && isLive(task) ? (task.nodeId ?? []) : [])),
  ),
]

/**
 * Throws AppError `engine.conflict` if draining the node would separate a task from its data,
 * or would cause downtime that the user has not accepted.
 */
export function assertDrainable(
  { node, tasks }: DrainContext,
  moves: readonly ServiceMove[],
  action: UpdateAction,
): void {
  for (const { service, to } of moves.filter(hasLocalData)) {
    // A replica must not move to a node that holds another replica's data. Placement constraints cannot
    // prevent that, because they apply to the whole service, so the drain is rejected.
    const dataNodes = findTaskNodes(tasks, service.id)
    if (!to.some(({ id }) => dataNodes.includes(id))) continue
    throw new AppError(
      'engine.conflict',
      `${service.name} has local data on several nodes. Its task on ${node.hostname} would move to a different node and leave its data behind.`,
      {
        hint: `Limit the service’s replicas per node first, for example: docker service update --replicas-max-per-node 1 ${service.name}`,
      },
    )
  }
  const isSpread = ({ service, runsOnlyHere }: ServiceMove) =>
    !runsOnlyHere && (service.needs.maxPerNode > 0 || [...hostPortsOf(service)].length > 0)
  const stranded = moves.filter(
    (move) =>
      isNeverReplaced(move) ||
      (move.fate === 'moves' && move.placed < move.tasks && !hasLocalData(move) && !isSpread(move)),
  )
  if (stranded.length === 0 || action.acceptDowntime === true) return
  throw new AppError(
    'engine.conflict',
    `Tasks of ${formatList(stranded.map(({ service }) => service.name))} cannot move from ${node.hostname} to another node.`,
    {
      hint: 'Add capacity, change the placement constraints, or select “Continue if tasks cannot move” (acceptDowntime).',
    },
  )
}

/** The update itself keeps services with local data on their node. */
export const proposeMaintenance = (node: SwarmNode): Proposal => ({
  node: { after: { ...node, availability: 'drain' } },
  managesData: true,
})
