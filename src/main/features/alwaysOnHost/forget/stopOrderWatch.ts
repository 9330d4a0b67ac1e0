// Runs on the always-on host. After each gap in a cluster's connection, its rules wait until the swarm is known to
// have no stop order for this host.
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { isLive } from '#shared/model/connection.ts'
import { pause } from '#shared/util/pause.ts'
import type { Core } from '#core/core.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'
import { stopOrder } from './stopOrder.ts'

const RETRY_DELAY_MS = 5_000

export function createStopOrderWatch({ clusters, deps, work }: Core, localClient: () => Client) {
  const waiting = new Set<string>()

  /** Returns a function that stops following. */
  function follow(id: string, feed: ClusterFeed): () => void {
    if (deps.host !== 'browser' || !deps.worksInBackground || clusters.connection(id).demo) return () => {}
    const order = stopOrder(clusters, { localId: id, remoteId: id })
    let current: AbortController | null = null

    async function check(): Promise<void> {
      current?.abort()
      current = new AbortController()
      const signal = AbortSignal.any([current.signal, work.signal])
      for (let hasFailed = false; !signal.aborted; await pause(RETRY_DELAY_MS, signal))
        try {
          const exists = await order.exists().catch((error: unknown) => {
            // A socket proxy that forbids configs must not stop the rules for good.
            if (error instanceof AppError && error.details?.['status'] === 403) return false
            throw error
          })
          if (signal.aborted) return
          if (!exists) return void waiting.delete(id)
          waiting.add(id)
          if (await order.apply(localClient()))
            return deps.log(
              'warn',
              'This host was forgotten, so it turned off a cluster’s rules and disconnected',
              { connectionId: id },
            )
        } catch (error) {
          if (!hasFailed && !signal.aborted)
            deps.log('warn', 'Could not check whether this host was forgotten', { error: String(error) })
          hasFailed = true
        }
    }
    function suspend(): void {
      current?.abort()
      current = null
      waiting.add(id)
    }

    suspend()
    const stops = [
      feed.onChange(() => {
        if (!isLive(feed.state)) suspend()
        else if (current === null) void check()
      }),
      feed.onInternalConfig((name) => {
        if (current !== null && (name === null || name === order.name)) void check()
      }),
      suspend,
    ]
    return () => stops.forEach((stop) => stop())
  }

  return { follow, mayRunRules: (id: string): boolean => !waiting.has(id) }
}
