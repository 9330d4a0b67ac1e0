// Reads the metrics of a demo node. The demo engine simulates the output of the metrics script that runs on
// real nodes. It also simulates the metrics history.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { parseRecord } from '#core/docker/fieldSchemas.ts'
import type { Host } from '#core/hosts/host.ts'
import type { Batch } from './history/series.ts'
import type { Reader } from './nodeMetricsReader.ts'
import { ReaderOutput } from './parseMetricsOutput.ts'

const count = z.number()
const counters = z.object({ lines: z.string() })

export function demoReader({ simulated }: Pick<Host, 'simulated'>): Reader {
  return {
    read: async (containers, signal) => {
      if (simulated === undefined) throw new AppError('internal', 'This node is not simulated.')
      const { lines } = parseRecord(counters, await simulated('counters', signal), 'the demo counters')
      const output = new ReaderOutput()
      for (const line of lines.split('\n')) output.addLine(line)
      return { ...output.reading(Date.now(), output.disk, ({ id }) => id, containers), partialError: null }
    },
    close: () => {},
  }
}

const historySchema = z.object({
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

/** A month of simulated history, and a year for nodes. The demo restarts with Swarmdeck, so it has no real history. */
export async function readDemoHistory(
  connectionId: string,
  { simulated }: Pick<Host, 'simulated'>,
  signal: AbortSignal,
): Promise<Batch[]> {
  if (simulated === undefined) return []
  const { spans, lines } = parseRecord(historySchema, await simulated('past', signal), 'the demo history')
  return spans.map(({ from, to }, index) => ({
    connectionId,
    from,
    to,
    samples: lines.flatMap(({ values, ...key }) => (values[index] ? { ...key, values: values[index] } : [])),
  }))
}
