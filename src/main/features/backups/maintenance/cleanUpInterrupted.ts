// Cleans up if Swarmdeck was killed during a backup or restore. Removes the temporary containers and staging
// volumes, and unpauses any containers that were left paused. The cleanup runs as soon as the cluster is
// connected.
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Log } from '#core/deps.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { cleanUpScratch } from '#core/containers/scratchContainers.ts'
import { removeAbandonedReaders } from '#core/containers/readSecretValues.ts'
import { removeAbandonedStaging } from '../restore/restoreStaging.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'

interface CleanupDeps {
  readonly clusters: Pick<Clusters, 'connection' | 'snapshot' | 'onChange'>
  readonly tools: (connection: ActionTools['connection']) => Pick<ActionTools, 'nodeHost' | 'logins'>
  readonly log: Log
}

/** The timeout is long, because deleting partly restored data from a network share can be slow. */
const TIMEOUT_MS = 30 * 60_000

/**
 * @param connectionIds the clusters with interrupted backups
 * @returns a function that unsubscribes
 */
export function cleanUpInterrupted(
  connectionIds: Iterable<string>,
  { clusters, tools, log }: CleanupDeps,
): () => void {
  const pending = new Set(connectionIds)
  const cleanUpConnected = (): void => {
    for (const id of pending) {
      const state = clusters.snapshot(id)
      if (state?.synced !== true) continue
      pending.delete(id)
      const { name } = clusters.connection(id)
      for (const node of state.nodes.values()) {
        const signal = abortAfter(TIMEOUT_MS)
        const nodeTools = tools({ id, name })
        nodeTools
          .nodeHost(node.id, signal)
          .then(async (host) => {
            await cleanUpScratch(await host.engine(signal), signal)
            if (node.id === state.info?.nodeId)
              await removeAbandonedReaders(await host.engine(signal), signal)
            return removeAbandonedStaging(host, nodeTools.logins, signal)
          })
          .catch((error: unknown) =>
            log('warn', 'The leftovers of an interrupted backup could not be removed', {
              node: node.hostname,
              error: String(error),
            }),
          )
      }
    }
    if (pending.size === 0) stop()
  }
  const stop = clusters.onChange(cleanUpConnected)
  cleanUpConnected()
  return stop
}
