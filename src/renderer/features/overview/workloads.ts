// Selects the stacks, apps and standalone services that get a card on Overview.
import { isApp } from '#shared/apps/appStateLabels.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { mayHaveSites } from '#shared/network/siteCheckUrls.ts'
import { memoize } from '#shared/util/memoize.ts'
import { findWorstSeverity, type Severities, type Severity } from '../problems/problemSeverities.ts'

export interface Workload {
  /** An app that belongs to a stack is part of the stack's card. */
  readonly kind: 'stack' | 'app' | 'service'
  /** A stack's name, or else the service's ID. */
  readonly id: string
  readonly name: string
  readonly services: readonly Service[]
}

export const groupWorkloads = memoize((all: readonly Service[]): Workload[] =>
  [...Map.groupBy(all, (service) => service.stack ?? service)].map(([key, services]) =>
    typeof key === 'string'
      ? { kind: 'stack', id: key, name: key, services }
      : { kind: isApp(key.labels) ? 'app' : 'service', id: key.id, name: key.name, services },
  ),
)

export const findSeverity = ({ id, services }: Workload, severities: Severities): Severity | null =>
  severities.size === 0
    ? null
    : findWorstSeverity(severities, [
        `stack ${id}`,
        ...services.flatMap((each) => [`service ${each.id}`, `service ${each.name}`]),
      ])

/** Picks the workloads with problems, then the websites, and then the largest. Stopped ones are shown last. */
export const pickWorkloads = memoize(
  (all: readonly Workload[], severities: Severities, max: number): Workload[] =>
    all
      .map((workload) => {
        const rank = findSeverity(workload, severities) ? 0 : workload.services.some(mayHaveSites) ? 1 : 2
        const tasks = workload.services.reduce((sum, { desired }) => sum + desired, 0)
        return { workload, rank, tasks, isLast: rank > 0 && tasks === 0 }
      })
      .sort((a, b) => a.rank - b.rank || b.tasks - a.tasks)
      .slice(0, max)
      .sort((a, b) => Number(a.isLast) - Number(b.isLast))
      .map(({ workload }) => workload),
)
