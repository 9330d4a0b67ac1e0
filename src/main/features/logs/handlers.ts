// A reconnect replaces the Docker client while a log stream is still open. The handlers therefore pass a
// function that returns the current client, instead of the client itself.
import type { Handlers } from '#shared/contract/index.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import { readLogs } from '#core/logs/readLogs.ts'
import { searchHistory } from '#core/logs/searchHistory.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'

export function logsHandlers(
  clusters: ClusterReader,
  links: Pick<NodeConnections, 'host'>,
): Handlers['logs'] {
  return {
    read: ({ connectionId, ...query }, { signal }) =>
      readLogs(
        (requestSignal) => clusters.engine(connectionId, requestSignal),
        query,
        signal,
        async (nodeId, requestSignal) => {
          // A command knows the nodes only after it has read the cluster.
          await clusters.get(connectionId).feed.partiallySynced(requestSignal)
          return (await links.host(connectionId, nodeId, requestSignal)).engine(requestSignal)
        },
      ),
    search: ({ connectionId, ...query }, { signal }) =>
      searchHistory(
        {
          engine: (requestSignal) => clusters.engine(connectionId, requestSignal),
          host: (nodeId, requestSignal) => links.host(connectionId, nodeId, requestSignal),
        },
        query,
        signal,
      ),
  }
}
