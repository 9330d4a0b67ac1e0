import { setTimeout as pause } from 'node:timers/promises'
import type { Client } from '#shared/contract/index.ts'

/** Makes the same requests as the overview page, including metrics. Resolves once the cluster is synced. */
export async function simulateViewer(
  client: Client,
  connectionId: string,
  signal: AbortSignal,
): Promise<void> {
  const drain = async (stream: AsyncIterable<unknown>): Promise<void> => {
    for await (const _ of stream);
  }
  const throwUnlessAborted = (error: unknown): void => {
    if (!signal.aborted) throw error
  }
  drain(client.connections.watch(undefined, { signal })).catch(throwUnlessAborted)
  drain(client.cluster.watchEvents({ connectionId, limit: 200 }, { signal })).catch(throwUnlessAborted)
  const pollSinglePoints = async (): Promise<void> => {
    while (!signal.aborted) {
      await client.cluster.singlePoints({ connectionId }, { signal })
      await pause(20_000, undefined, { signal })
    }
  }
  await new Promise<void>((resolve) => {
    const watchCluster = async (): Promise<void> => {
      for await (const { synced } of client.cluster.watch({ connectionId }, { signal })) if (synced) resolve()
    }
    watchCluster().catch(throwUnlessAborted)
  })
  pollSinglePoints().catch(throwUnlessAborted)
  drain(client.metrics.watch({ connectionId, tasksOf: null }, { signal })).catch(throwUnlessAborted)
}
