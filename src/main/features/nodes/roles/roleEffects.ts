// Describes how a role change affects services with a `node.role` constraint.
import { eligibleNodes, meetsConstraints } from '#shared/swarm/constraintMatch.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { hostPortsOf } from '#shared/swarm/placement.ts'
import { consequence, pluralize, formatList } from '#core/actions/previewText.ts'
import { liveTasks } from '../../services/index.ts'

export interface RoleContext {
  readonly node: SwarmNode
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly services: ReadonlyMap<string, Service>
  readonly tasks: readonly Task[]
}

export function describeRoleEffects(
  { node, nodes, services, tasks }: RoleContext,
  role: SwarmNode['role'],
): Consequence[] {
  const updatedNode = { ...node, role }
  const updatedNodes = [...nodes.values()].map((each) => (each.id === node.id ? updatedNode : each))
  const activeTasks = liveTasks(tasks)
  const constrained = [...services.values()].filter(({ constraints }) => constraints.some(isRoleConstraint))
  const mustLeave = (service: Service): boolean =>
    !meetsConstraints(updatedNode, service.constraints) && countTasksOnNode(service) > 0
  const staying = [...services.values()].filter(
    (service) => countTasksOnNode(service) > 0 && !mustLeave(service),
  )
  const count = staying.reduce((sum, service) => sum + countTasksOnNode(service), 0)
  return [
    ...constrained.flatMap((service) =>
      mustLeave(service) ? [describeEviction(service)] : describeEligibility(service),
    ),
    ...(count > 0 && constrained.length > 0
      ? [
          consequence(
            'ok',
            `${pluralize(count, 'task')} will stay on ${node.hostname}.`,
            `${formatList(staying.map(({ name }) => name).sort())} can run on ${role}s.`,
          ),
        ]
      : []),
  ]

  function countTasksOnNode(service: Service): number {
    return activeTasks.filter(({ serviceId, nodeId }) => serviceId === service.id && nodeId === node.id)
      .length
  }

  function describeEviction(service: Service): Consequence {
    const serviceTasks = activeTasks.filter(({ serviceId }) => serviceId === service.id)
    const tasksOnNode = countTasksOnNode(service)
    const constraintText = `The service runs on ${role === 'worker' ? 'managers' : 'workers'} only`
    const others = eligibleNodes(updatedNodes, service.constraints)
    const names = formatList(others.map(({ hostname }) => hostname))
    if (service.mode.kind.startsWith('global')) {
      const ports = hostPortsOf(service)
      const openPortsNote =
        ports.length === 0 || others.length === 0 ? '' : `; ${formatList(ports)} will stay open on ${names}`
      return consequence(
        'warn',
        `${service.name} will lose ${tasksOnNode} of ${pluralize(serviceTasks.length, 'task')}.`,
        `${constraintText}${openPortsNote}.`,
      )
    }
    return others.length === 0
      ? consequence(
          'bad',
          `${service.name}: no other node can run ${tasksOnNode === 1 ? 'its task' : `${tasksOnNode} tasks`}.`,
          `${constraintText}, and no other node is eligible.`,
        )
      : consequence(
          'warn',
          `${pluralize(tasksOnNode, 'task')} of ${service.name} will move.`,
          `${constraintText}: ${names}.`,
        )
  }

  function describeEligibility(service: Service): Consequence[] {
    const matchedBefore = meetsConstraints(node, service.constraints)
    if (matchedBefore || !meetsConstraints(updatedNode, service.constraints)) return []
    return [
      service.mode.kind.startsWith('global')
        ? consequence(
            'busy',
            `${service.name} will start a task on this node.`,
            `The service runs on every ${role}.`,
          )
        : consequence(
            'ok',
            `${service.name} will be able to run on this node.`,
            'Existing tasks will not move.',
          ),
    ]
  }
}

const isRoleConstraint = (constraint: string): boolean => /^\s*node\.role\s*[!=]=/i.test(constraint)
