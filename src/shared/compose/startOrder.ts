// The service label that takes the place of Compose's `depends_on`, such as `db:healthy,migrate:completed`.
import { STACK_LABEL } from '../util/dockerLabels.ts'

export const AFTER_LABEL = 'swarmdeck.after'

const CONDITIONS = ['started', 'healthy', 'completed'] as const

export interface Dependency {
  /** The key in the stack file, without the stack's name, so that the label is also valid in a copy. */
  readonly service: string
  readonly condition: (typeof CONDITIONS)[number]
}

/** The default condition is `started`. Returns null if the label is invalid. */
export function parseStartOrder(label: string): Dependency[] | null {
  const dependencies: Dependency[] = []
  for (const entry of label.trim() === '' ? [] : label.split(',')) {
    const [, service, name = 'started'] = /^\s*([\w.-]+)(?::(\w+))?\s*$/.exec(entry) ?? []
    const condition = CONDITIONS.find((each) => each === name)
    if (service === undefined || condition === undefined) return null
    dependencies.push({ service, condition })
  }
  return dependencies
}

/** Returns the full names of the services that must complete before the service with these labels. */
export const listAwaitedJobs = (labels: Readonly<Record<string, string | undefined>>): string[] =>
  (parseStartOrder(labels[AFTER_LABEL] ?? '') ?? []).flatMap(({ service, condition }) =>
    condition === 'completed' ? `${labels[STACK_LABEL] ?? ''}_${service}` : [],
  )

export const formatStartOrder = (dependencies: readonly Dependency[]): string =>
  dependencies.map(({ service, condition }) => `${service}:${condition}`).join(',')

/** Returns a path that ends with its first service, such as `['a', 'b', 'a']`, or null if there is no cycle. */
export function findCycle(needs: ReadonlyMap<string, readonly string[]>): string[] | null {
  const visited = new Set<string>()
  const visit = (services: Iterable<string>, path: readonly string[]): string[] | null => {
    for (const service of services) {
      if (path.includes(service)) return [...path.slice(path.indexOf(service)), service]
      if (visited.has(service)) continue
      visited.add(service)
      const cycle = visit(needs.get(service) ?? [], [...path, service])
      if (cycle !== null) return cycle
    }
    return null
  }
  return visit(needs.keys(), [])
}
