// Inspects the last failed container of a service.
// If the container ran out of memory, suggests a higher limit.
import { useQuery } from '@tanstack/react-query'
import { z } from 'zod'
import type { MetricsHistory } from '#shared/model/metrics.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { PlacementRemedy } from '#shared/state/explainPlacement.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { useMetrics, type LiveMetrics } from '#api/useMetrics.ts'
import { keys, metricsQuery } from '#api/queries.ts'
import { formatBytes, formatList } from '#ui/format.ts'

const exitedContainer = z.object({
  State: z.object({ OOMKilled: z.boolean().default(false) }),
  HostConfig: z.object({ Memory: z.number().default(0) }).default({ Memory: 0 }),
})

export interface ContainerExit {
  /** Set if the container was killed for exceeding its memory limit. */
  readonly memory: { readonly limit: number; readonly remedy: PlacementRemedy } | null
}

/** Inspects the container, because Docker's task object has no out-of-memory flag. */
export function useContainerExit(service: Service, tasks: readonly Task[] | null): ContainerExit {
  const client = useClient()
  const connectionId = useConnectionId()
  const lastFailedTask = (tasks ?? [])
    .filter(({ phase }) => phase === 'failed')
    .toSorted((a, b) => b.since.localeCompare(a.since))[0]
  const isUnhealthy = /unhealthy container/i.test(lastFailedTask?.error ?? '')
  const isKilled = service.crashLoop !== null && lastFailedTask?.exitCode === 137 && !isUnhealthy
  const container = useQuery({
    queryKey: [...keys.connection(connectionId), 'ended', lastFailedTask?.id],
    queryFn: async ({ signal }) =>
      exitedContainer.parse(
        await client.tasks.inspect(
          { connectionId, task: lastFailedTask?.id ?? '', of: 'container' },
          { signal },
        ),
      ),
    enabled: service.reason !== null && isKilled,
    staleTime: Infinity,
    retry: false,
  }).data
  const limit = isKilled && container?.State.OOMKilled === true ? container.HostConfig.Memory : 0
  const subject = { kind: 'service', id: service.id } as const
  const history = useQuery({ ...metricsQuery(client, connectionId, subject, '30d'), enabled: limit > 0 })
  const metrics = useMetrics()
  const nodes = useClusterSelect((state) => state.nodesById)
  const names = new Map([...nodes].map(([id, node]) => [id, node.hostname]))
  return {
    memory:
      limit === 0
        ? null
        : {
            limit,
            remedy: suggestMemoryLimit(
              service.name,
              limit,
              history.data?.memory ?? [],
              getFreeMemory(metrics, names),
            ),
          },
  }
}

interface NodeMemory {
  readonly name: string
  readonly free: number
}

/** Sorted by free memory, descending. */
const getFreeMemory = (metrics: LiveMetrics, names: ReadonlyMap<string, string>): readonly NodeMemory[] =>
  [...metrics.nodes.values()]
    .flatMap(({ nodeId, memoryTotal, memoryUsed }) =>
      memoryTotal === null || memoryUsed === null
        ? []
        : { name: names.get(nodeId) ?? nodeId, free: memoryTotal - memoryUsed },
    )
    .toSorted((a, b) => b.free - a.free)

/**
 * Suggests a higher memory limit. If the service once ran with a higher limit, its peak usage shows how much
 * it needs. Without such a peak, the suggestion is to double `limit`.
 * @param memory the usage history of the service's tasks
 */
export function suggestMemoryLimit(
  service: string,
  limit: number,
  memory: MetricsHistory['memory'],
  nodes: readonly NodeMemory[],
): PlacementRemedy {
  const peak = memory
    .filter(({ name }) => name !== '')
    .flatMap(({ values }) => values)
    .reduce<number>((max, value) => Math.max(max, value ?? 0), 0)
  const isPeakKnown = peak > 1.1 * limit
  const requiredBytes = isPeakKnown ? peak * 1.25 : limit * 2
  const step = (requiredBytes < 1024 * MIB ? 64 : 256) * MIB
  const suggestedLimit = Math.ceil(requiredBytes / step) * step
  const nodesWithCapacity = nodes.filter(({ free }) => free > suggestedLimit).slice(0, 2)
  const usageText = isPeakKnown
    ? `Peak memory usage per task was ${formatBytes(peak)} in the last 30 days.`
    : 'The service has not run with a higher limit, so Swarmdeck cannot tell how much memory it needs.'
  const free =
    nodes.length === 0
      ? ''
      : nodesWithCapacity.length === 0
        ? ' No node has that much free memory.'
        : ` ${formatList(nodesWithCapacity.map((each) => `${each.name} (${formatBytes(each.free)} free)`))} ${nodesWithCapacity.length === 1 ? 'has' : 'have'} enough memory.`
  return {
    title: `Raise the memory limit to ${formatBytes(suggestedLimit)}`,
    detail: `${usageText}${free}`,
    button: {
      label: 'Raise limit…',
      does: {
        kind: 'service.edit',
        service,
        changes: [{ field: 'limits.memoryBytes', from: limit, to: suggestedLimit }],
      },
    },
  }
}
