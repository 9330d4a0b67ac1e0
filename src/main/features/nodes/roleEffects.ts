// Describes how a role change affects services with a `node.role` constraint.
import { fittingNodes, meetsConstraints } from '../../../shared/swarm/constraintMatch.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Service } from '../../../shared/model/service.ts'
import type { Task } from '../../../shared/model/task.ts'
import { hostPortsOf } from '../../../shared/swarm/placement.ts'
import { consequence, counted, listed } from '../../core/actions/consequence.ts'
import { liveTasks } from '../services/index.ts'

export interface RoleScene {
  readonly node: SwarmNode
  readonly nodes: ReadonlyMap<string, SwarmNode>
  readonly services: ReadonlyMap<string, Service>
  readonly tasks: readonly Task[]
}

export function roleEffects(
  { node, nodes, services, tasks }: RoleScene,
  role: SwarmNode['role'],
): Consequence[] {
  const next = { ...node, role }
  const after = [...nodes.values()].map((each) => (each.id === node.id ? next : each))
  const live = liveTasks(tasks)
  const asking = [...services.values()].filter(({ constraints }) => constraints.some(asksForRole))
  const leaves = (service: Service): boolean =>
    !meetsConstraints(next, service.constraints) && countHere(service) > 0
  const staying = [...services.values()].filter((service) => countHere(service) > 0 && !leaves(service))
  const count = staying.reduce((sum, service) => sum + countHere(service), 0)
  return [
    ...asking.flatMap((service) => (leaves(service) ? [leaving(service)] : coming(service))),
    ...(count > 0 && asking.length > 0
      ? [
          consequence(
            'ok',
            `${counted(count, 'task')} ${count === 1 ? 'stays' : 'stay'} on ${node.hostname}.`,
            `${listed(staying.map(({ name }) => name).sort())} can run on ${role}s.`,
          ),
        ]
      : []),
  ]

  function countHere(service: Service): number {
    return live.filter(({ serviceId, nodeId }) => serviceId === service.id && nodeId === node.id).length
  }

  function leaving(service: Service): Consequence {
    const own = live.filter(({ serviceId }) => serviceId === service.id)
    const here = countHere(service)
    const only = `It runs on ${role === 'worker' ? 'managers' : 'workers'} only`
    const others = fittingNodes(after, service.constraints)
    const names = listed(others.map(({ hostname }) => hostname))
    if (service.mode.kind.startsWith('global')) {
      const ports = hostPortsOf(service)
      const open =
        ports.length === 0 || others.length === 0
          ? ''
          : `; ${listed(ports)} ${ports.length === 1 ? 'stays' : 'stay'} open on ${names}`
      return consequence(
        'warn',
        `${service.name} loses ${here} of ${counted(own.length, 'task')}.`,
        `${only}${open}.`,
      )
    }
    return others.length === 0
      ? consequence(
          'bad',
          `${service.name} has no other node for ${here === 1 ? 'its task' : `${here} tasks`}.`,
          `${only}, and no other node is eligible.`,
        )
      : consequence(
          'warn',
          `${counted(here, 'task')} of ${service.name} ${here === 1 ? 'moves' : 'move'}.`,
          `${only}: ${names}.`,
        )
  }

  function coming(service: Service): Consequence[] {
    const did = meetsConstraints(node, service.constraints)
    if (did || !meetsConstraints(next, service.constraints)) return []
    return [
      service.mode.kind.startsWith('global')
        ? consequence('busy', `${service.name} starts a task there.`, `It runs on every ${role}.`)
        : consequence('ok', `${service.name} can now run there.`, 'Existing tasks do not move.'),
    ]
  }
}

const asksForRole = (constraint: string): boolean => /^\s*node\.role\s*[!=]=/i.test(constraint)
