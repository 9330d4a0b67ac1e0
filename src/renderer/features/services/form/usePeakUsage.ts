// Peak memory and CPU usage per task over the last 24 hours, shown next to the service's resource limits.
import { useQuery } from '@tanstack/react-query'
import type { MetricsHistory } from '#shared/model/metrics.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { metricsQuery } from '#api/queries.ts'
import { formatAge, formatBytes, formatCores } from '#ui/format.ts'

/** For example, `peak 118 MiB in the last 24 h`. Undefined if there are no metrics. */
export interface PeakUsage {
  readonly memory?: string | undefined
  readonly cpu?: string | undefined
}

export function usePeakUsage(serviceId: string): PeakUsage {
  const subject = { kind: 'service', id: serviceId } as const
  const { data } = useQuery(metricsQuery(useClient(), useConnectionId(), subject, '24h'))
  if (data === undefined) return {}
  return {
    memory: formatPeak(data, 'memory', formatBytes),
    // Convert the percentage to nano CPUs: 100% is one core, or 1e9 nano CPUs.
    cpu: formatPeak(data, 'cpu', (percent) => formatCores(percent * 1e7)),
  }
}

export function formatPeak(
  { times, ...series }: Pick<MetricsHistory, 'times' | 'cpu' | 'memory'>,
  measure: 'cpu' | 'memory',
  format: (amount: number) => string,
): string | undefined {
  // Skip the series without a name. It is the total of all tasks, but limits apply to each task.
  const tasks = series[measure].filter(({ name }) => name !== '')
  const samples = tasks.flatMap(({ values }) => values.flatMap((value) => value ?? []))
  const firstSampleTime = times.find((_, index) =>
    tasks.some(({ values }) => typeof values[index] === 'number'),
  )
  if (samples.length === 0 || firstSampleTime === undefined) return undefined
  const span = formatAge(new Date(firstSampleTime).toISOString(), times.at(-1) ?? firstSampleTime)
  const peak = `peak ${format(samples.reduce((max, value) => Math.max(max, value)))}`
  return span === 'now' ? peak : `${peak} in the last ${span}`
}
