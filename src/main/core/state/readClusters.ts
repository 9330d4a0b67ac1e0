// The open clusters, for whoever only reads them.
import type { Engine } from '../docker/engine.ts'
import type { ClusterFeed } from './clusterFeed.ts'

export interface ReadClusters {
  /** Connects if needed; throws what keeps it from that. */
  engine(id: string, signal: AbortSignal): Promise<Engine>
  /** Begins to connect if nobody did yet. */
  get(id: string): { readonly feed: ClusterFeed }
}
