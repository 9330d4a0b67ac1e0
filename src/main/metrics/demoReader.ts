// Reads a simulated node: its engine tells what /proc and the cgroups would hold, and what would have been recorded.
import { z } from 'zod'
import { AppError } from '../../shared/errors.ts'
import { parseRecord } from '../engine/fields.ts'
import type { Host } from '../engine/hosts/host.ts'
import type { Batch } from './history/lines.ts'
import type { Reader } from './reader.ts'

const count = z.number()
const pressure = z.object({ cpu: count, memory: count, io: count })
const answer = z.object({
  machine: z.object({
    coreSeconds: z.array(count),
    load: z.tuple([count, count, count]),
    memoryUsed: count,
    memoryTotal: count,
    swapUsed: count,
    swapTotal: count,
    diskUsed: count,
    diskTotal: count,
    networkReceived: count,
    networkSent: count,
    pressure,
    uptimeSeconds: count,
  }),
  containers: z.array(
    z.object({
      taskId: z.string(),
      cpuSeconds: count,
      periods: count,
      throttledPeriods: count,
      memoryUsed: count,
      memoryLimit: count.nullable(),
      diskRead: count,
      diskWritten: count,
      networkReceived: count,
      networkSent: count,
    }),
  ),
})

export function demoReader({ simulated }: Pick<Host, 'simulated'>): Reader {
  return {
    read: async (asked, signal) => {
      if (simulated === undefined) throw new AppError('internal', 'This machine is not simulated.')
      const { machine, containers } = parseRecord(answer, await simulated('counters', signal), 'its counters')
      const counted = new Map(containers.map((container) => [container.taskId, container]))
      const at = Date.now()
      const clock = at / 1000
      const perCore = machine.coreSeconds.map((used) => ({ used, of: clock }))
      const { coreSeconds, ...levels } = machine
      return {
        at,
        clock,
        machine: {
          ...levels,
          cpu: { used: coreSeconds.reduce((sum, one) => sum + one, 0), of: clock * coreSeconds.length },
          perCore,
          cores: coreSeconds.length,
        },
        tasks: asked.flatMap(({ taskId, serviceId }) => {
          const own = counted.get(taskId)
          if (own === undefined) return []
          return {
            taskId,
            serviceId,
            clock,
            cpuSeconds: own.cpuSeconds,
            throttled: { used: own.throttledPeriods, of: own.periods },
            memoryUsed: own.memoryUsed,
            memoryLimit: own.memoryLimit,
            oomKills: 0,
            diskRead: own.diskRead,
            diskWritten: own.diskWritten,
            networkReceived: own.networkReceived,
            networkSent: own.networkSent,
          }
        }),
        lacking: null,
      }
    },
    close: () => {},
  }
}

const past = z.object({
  spans: z.array(z.object({ from: count, to: count })),
  lines: z.array(
    z.object({
      kind: z.enum(['node', 'service', 'task']),
      name: z.string(),
      owner: z.string(),
      nodeId: z.string(),
      values: z.array(z.array(count)),
    }),
  ),
})

/** A past to look at, as a swarm has that was recorded for a month; the demo begins with each start of the program. */
export async function demoPast(
  connectionId: string,
  { simulated }: Pick<Host, 'simulated'>,
  signal: AbortSignal,
): Promise<Batch[]> {
  if (simulated === undefined) return []
  const { spans, lines } = parseRecord(past, await simulated('past', signal), 'its past')
  return spans.map(({ from, to }, at) => ({
    connectionId,
    from,
    to,
    samples: lines.map(({ values, ...key }) => ({ ...key, values: values[at] ?? [] })),
  }))
}
