import { setTimeout as pause } from 'node:timers/promises'
import type { Client } from '../../src/shared/contract/index.ts'

/** Makes the same requests as the overview page, including metrics. Resolves once the cluster is synced. */
export async function lookOn(client: Client, connectionId: string, signal: AbortSignal): Promise<void> {
  const look = async (stream: AsyncIterable<unknown>): Promise<void> => {
    for await (const _ of stream);
  }
  const failed = (error: unknown): void => {
    if (!signal.aborted) throw error
  }
  look(client.connections.watch(undefined, { signal })).catch(failed)
  look(client.cluster.watchEvents({ connectionId, limit: 200 }, { signal })).catch(failed)
  const again = async (): Promise<void> => {
    while (!signal.aborted) {
      await client.cluster.singlePoints({ connectionId }, { signal })
      await pause(20_000, undefined, { signal })
    }
  }
  await new Promise<void>((resolve) => {
    const follow = async (): Promise<void> => {
      for await (const { synced } of client.cluster.watch({ connectionId }, { signal })) if (synced) resolve()
    }
    follow().catch(failed)
  })
  again().catch(failed)
  look(client.metrics.watch({ connectionId, tasksOf: null }, { signal })).catch(failed)
}
