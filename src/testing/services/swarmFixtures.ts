// Builders for valid nodes, services and tasks, so that tests specify only the fields that matter.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { sampleNode, sampleService, sampleTask } from '../shared/samples.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { summarizeSpec, type SpecSummary } from '../../main/features/services/specSummary.ts'

export const nodeOf = (hostname: string, overrides: Partial<SwarmNode> = {}): SwarmNode =>
  sampleNode({ id: `id-${hostname}`, hostname, address: `${hostname}.lab`, ...overrides })

export const manager = (hostname: string, overrides: Partial<SwarmNode> = {}): SwarmNode =>
  nodeOf(hostname, {
    role: 'manager',
    manager: { leader: hostname === 'node1', reachability: 'reachable', address: '' },
    ...overrides,
  })

export const serviceOf = (name: string, overrides: Partial<Service> = {}): Service =>
  sampleService({
    id: `id-${name}`,
    name,
    image: 'web:1',
    mode: { kind: 'replicated', replicas: 1 },
    running: 1,
    desired: 1,
    ...overrides,
  })

/** For example, `taskOf('web.1', 'node2')`. */
export const taskOf = (name: string, hostname: string | null, overrides: Partial<Task> = {}): Task =>
  sampleTask({
    id: `id-${name}`,
    name,
    serviceId: `id-${name.split('.')[0] ?? ''}`,
    slot: Number(name.split('.')[1]),
    nodeId: hostname === null ? null : `id-${hostname}`,
    ...overrides,
  })

export const byId = <T extends { readonly id: string }>(items: readonly T[]): Map<string, T> =>
  new Map(items.map((each) => [each.id, each]))

/** Derives a service's placement requirements and node-local data from its task template. */
export function requirementsOf(
  template: Record<string, unknown>,
): Pick<Service, 'constraints' | 'needs' | 'data'> {
  const { constraints, needs, written, localVolumes, hostPaths } = factsOf(template)
  return { constraints: [...constraints], needs, data: { written, localVolumes, hostPaths } }
}

export const factsOf = (
  template: Record<string, unknown> = {},
  overrides: Record<string, unknown> = {},
): SpecSummary =>
  summarizeSpec({ TaskTemplate: { ContainerSpec: { Image: 'web:1' }, ...template }, ...overrides })
