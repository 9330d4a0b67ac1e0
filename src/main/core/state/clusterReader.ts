// Read-only access to the open clusters.
import type { Engine } from '../docker/engine.ts'
import type { ClusterFeed } from './clusterFeed.ts'

export interface ClusterReader {
  /** Connects if needed, and throws if that fails. */
  engine(id: string, signal: AbortSignal): Promise<Engine>
  /** Starts connecting on first use. */
  get(id: string): { readonly feed: ClusterFeed }
}
