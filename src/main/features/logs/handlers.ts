// Log streams survive reconnects, so they look up the engine each time they need it.
import type { Handlers } from '../../../shared/contract/index.ts'
import type { NodeLinks } from '../../core/nodeLinks/nodeLinks.ts'
import { readLogs } from '../../core/logs/logs.ts'
import { searchPast } from '../../core/logs/searchPast.ts'
import type { ReadClusters } from '../../core/state/readClusters.ts'

export function logsHandlers(
  clusters: ReadClusters,
  links: Pick<NodeLinks, 'hostUnlessRefused'>,
): Handlers['logs'] {
  return {
    read: ({ connectionId, ...query }, { signal }) =>
      readLogs(
        (until) => clusters.engine(connectionId, until),
        query,
        signal,
        async (nodeId, until) => (await links.hostUnlessRefused(connectionId, nodeId, until)).engine(until),
      ),
    search: ({ connectionId, ...query }, { signal }) =>
      searchPast(
        {
          engine: (until) => clusters.engine(connectionId, until),
          host: (nodeId, until) => links.hostUnlessRefused(connectionId, nodeId, until),
        },
        query,
        signal,
      ),
  }
}
