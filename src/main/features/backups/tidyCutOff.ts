// Cleans up after a process that was killed during a backup or restore: removes its containers and staging
// volumes, and unpauses the containers it had paused. Runs as soon as the cluster is connected.
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Log } from '../../core/deps.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import { removeAbandonedStaging } from './restoreStaging.ts'
import { tidyScratch } from './scratch.ts'

interface Parts {
  readonly clusters: Pick<Clusters, 'connection' | 'picture' | 'onChange'>
  readonly tools: (connection: ActionTools['connection']) => Pick<ActionTools, 'nodeHost' | 'logins'>
  readonly log: Log
}

/** Deleting a partly loaded backup from a share can take a long time. */
const TIMEOUT_MS = 30 * 60_000

/**
 * @param connectionIds the clusters with interrupted backups
 * @returns a function that unsubscribes
 */
export function tidyCutOff(connectionIds: Iterable<string>, { clusters, tools, log }: Parts): () => void {
  const left = new Set(connectionIds)
  const look = (): void => {
    for (const id of left) {
      const picture = clusters.picture(id)
      if (picture?.synced !== true) continue
      left.delete(id)
      const { name } = clusters.connection(id)
      for (const node of picture.nodes.values()) {
        const signal = AbortSignal.timeout(TIMEOUT_MS)
        const nodeTools = tools({ id, name })
        nodeTools
          .nodeHost(node.id, signal)
          .then(async (host) => {
            await tidyScratch(await host.engine(signal), signal)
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
    if (left.size === 0) stop()
  }
  const stop = clusters.onChange(look)
  look()
  return stop
}
