// Reads from service specs which services wait for which.
import { listAwaitedJobs, AFTER_LABEL, parseStartOrder, type Dependency } from '#shared/compose/startOrder.ts'
import { RUN_ONCE_LABEL } from '#shared/model/swarm/service.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { Gate } from '#core/actions/steps.ts'

/** By service name. It includes indirect dependencies, and has no cycles. */
export type StartOrder = ReadonlyMap<string, ReadonlyMap<string, Dependency['condition']>>

/** Returns the direct dependencies with their full names, or null if the label is invalid. */
export function readDependencies(spec: ServiceSpec): Dependency[] | null {
  const label = (key: string): string => spec.Labels?.[key] ?? ''
  const dependencies = parseStartOrder(label(AFTER_LABEL))
  return dependencies?.map((each) => ({ ...each, service: `${label(STACK_LABEL)}_${each.service}` })) ?? null
}

/** Ignores invalid labels and cycles. A plan refuses them, but the Docker CLI can deploy them. */
export function readStartOrder(specs: readonly ServiceSpec[]): StartOrder {
  const direct = new Map(specs.map((spec) => [spec.Name ?? '', readDependencies(spec) ?? []]))
  const order = new Map([...direct.keys()].map((name) => [name, new Map<string, Dependency['condition']>()]))
  for (const [name, found] of order) {
    const queue = [...(direct.get(name) ?? [])]
    for (const { service, condition } of queue) {
      if (found.has(service) || !direct.has(service)) continue
      found.set(service, condition)
      queue.push(...(direct.get(service) ?? []))
    }
  }
  return new Map(
    [...order].map(([name, found]) => [
      name,
      new Map([...found].filter(([service]) => order.get(service)?.has(name) === false)),
    ]),
  )
}

const GOALS = { started: 'to start', healthy: 'to be healthy', completed: 'to complete' }

/** @param steps the services that have a step. Its ID must be the service's name. */
export const toGates = (order: StartOrder, name: string, steps: ReadonlySet<string>): Gate[] =>
  [...(order.get(name) ?? [])].flatMap(([id, condition]) =>
    steps.has(id) ? { id, label: `${id} ${GOALS[condition]}` } : [],
  )

export const runsOnce = (spec: ServiceSpec): boolean =>
  spec.Labels?.[RUN_ONCE_LABEL] === 'true' &&
  spec.TaskTemplate?.RestartPolicy?.Condition === 'none' &&
  spec.Mode?.Replicated !== undefined

/** A migration is a replicated run-once service that another service waits for with `completed`. */
export function findMigrations(specs: readonly ServiceSpec[]): Set<string> {
  const awaited = specs.flatMap((spec) => listAwaitedJobs(spec.Labels ?? {}))
  return new Set(
    specs
      .filter(runsOnce)
      .map((spec) => spec.Name ?? '')
      .filter((name) => awaited.includes(name)),
  )
}
