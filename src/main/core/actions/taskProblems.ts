// Explains why a service's tasks are not running. Each explanation is a short reason followed by Docker's
// message.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { ExitRules } from '#shared/services/taskExits.ts'
import { describeTaskFailure, isNodeFault } from '../state/health/taskFailure.ts'
import { findUnresolvedFailures } from '../state/health/explainServiceState.ts'
import { describeSchedulingError } from '../state/health/schedulingError.ts'
import { formatList } from './previewText.ts'
import type { Nodes } from './progressPoller.ts'

export interface ProblemContext {
  readonly service: ExitRules & Pick<Service, 'constraints'>
  readonly tasks: readonly Task[]
  readonly nodes: ReadonlyMap<string, Pick<SwarmNode, 'hostname'>>
}

/** Returns a reason such as `no node meets its constraints (node.role==x): …`, or null if there is no problem. */
export function describeTaskProblem({ service, tasks, nodes }: ProblemContext): string | null {
  const stuck = tasks.find((task) => task.phase === 'pending' && task.error !== null)
  if (stuck !== undefined && stuck.error !== null) {
    return withDockerMessage(describeSchedulingError(stuck.error, service), stuck.error)
  }
  const [failure] = findUnresolvedFailures(tasks, service)
  if (failure === undefined) return null
  return explainTaskFailure(failure, service, nodes)
}

/** Explains why a single task failed, in the same format as `describeTaskProblem`. */
export function explainTaskFailure(
  task: Task,
  service: ProblemContext['service'],
  nodes: ProblemContext['nodes'],
): string {
  const node = task.nodeId === null ? null : (nodes.get(task.nodeId)?.hostname ?? null)
  // The error of a `complete` task comes from Swarmdeck. The error of a node's fault is long, so it goes to the log.
  const dockerMessage = task.state === 'complete' || isNodeFault(task.error) ? '' : (task.error ?? '')
  return withDockerMessage(describeTaskFailure(task, { node, ports: service.ports }), dockerMessage)
}

type TaskPlacement = Pick<Task, 'nodeId'>

const hostnames = (tasks: readonly TaskPlacement[], nodes: ProblemContext['nodes']): string[] => [
  ...new Set(tasks.flatMap(({ nodeId }) => nodes.get(nodeId ?? '')?.hostname ?? [])),
]

/** Returns a suffix such as ` on node1 and node2`, or an empty string if no node is known. */
export function onNodes(tasks: readonly TaskPlacement[], nodes: ProblemContext['nodes']): string {
  const names = hostnames(tasks, nodes)
  return names.length === 0 ? '' : ` on ${formatList(names)}`
}

/**
 * Returns a message such as `node3 is down` if any of these tasks is on a node that is down. Otherwise
 * returns null.
 */
export function describeDownNodes(tasks: readonly TaskPlacement[], nodes: Nodes): string | null {
  const tasksOnDownNodes = tasks.filter(({ nodeId }) => nodes.get(nodeId ?? '')?.state === 'down')
  const names = hostnames(tasksOnDownNodes, nodes)
  return names.length === 0 ? null : `${formatList(names)} ${names.length === 1 ? 'is' : 'are'} down`
}

function withDockerMessage(reason: string, dockerMessage: string): string {
  const clause = reason.charAt(0).toLowerCase() + reason.slice(1)
  const quote = /: (.+)$/s.exec(reason)?.[1]
  const isQuoted =
    quote !== undefined && quote.length > dockerMessage.length / 2 && dockerMessage.includes(quote)
  return isQuoted || reason.includes(dockerMessage) ? clause : `${clause} (engine: ${dockerMessage})`
}
