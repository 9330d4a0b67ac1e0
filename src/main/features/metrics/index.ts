// Live and historical metrics of nodes and services.
import { isLive } from '#shared/model/connection.ts'
import { isNodeDisconnected } from '#shared/swarm/capabilities.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Activity } from '../activity/index.ts'
import type { Core } from '#core/core.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import { metricsHandlers } from './handlers.ts'
import { openHistory } from './history/historyClient.ts'
import { Metrics, type MetricsDeps } from './metrics.ts'
import { groupReachable, recordInBackground } from './recordInBackground.ts'

export type { MetricsSnapshot } from './clusterCollector.ts'
export { OOM_REPORT_MS, PRESSURE_RULES } from './pressureMonitor.ts'
export type { Charts } from './history/buildCharts.ts'
export type { Metrics } from './metrics.ts'
export { selectClusters } from './recordInBackground.ts'

interface MetricsFeatureDeps extends Pick<MetricsDeps, 'measurePrune'> {
  readonly activity: Activity
}

export function createMetricsFeature(
  { deps, store, clusters, nodeConnections }: Core,
  { activity, measurePrune }: MetricsFeatureDeps,
) {
  const history = openHistory(deps.dataDir, deps.log)
  const metrics = new Metrics({
    engine: (id, signal) => clusters.engine(id, signal),
    waitForState: async (id, signal) => {
      await clusters.engine(id, signal)
      return clusters.get(id).feed.synced(signal)
    },
    currentState: (id) => {
      const state = clusters.fullSnapshot(id)
      return isLive(state) ? state : null
    },
    lastState: (id) => clusters.snapshot(id),
    nodeConnections,
    audit: store.audit,
    activity,
    measurePrune,
    history,
    followNode: (...args) => clusters.followNode(...args),
    setPressures: (id, pressures) => clusters.setPressures(id, pressures),
  })
  /**
   * Returns the connections to monitor in the background. A connection is skipped if it has never
   * reached a swarm, or if the user disconnected it.
   */
  const candidates = () =>
    clusters
      .all()
      .map(({ id }) => id)
      .filter((id) => store.swarms.get(id) !== null && !clusters.route(id).parked)
      .sort(metrics.byLastViewed)
      .map((id) => ({
        id,
        nodeCount: nodeConnections.known(id).length,
        isReachable: isLive(clusters.snapshot(id)),
      }))
  return {
    metrics,
    /** The clusters within the node limit, toward which unreachable clusters do not count. */
    watched: (): Set<string> => {
      const all = candidates()
      return new Set([
        ...(groupReachable(all)[0] ?? []),
        ...all.flatMap(({ id, isReachable }) => (isReachable ? [] : id)),
      ])
    },
    tools: ({ id }: ActionTools['connection']) => ({
      nodeMetrics: () => metrics.latest(id)?.nodes ?? [],
      unreachableNodes: () =>
        new Set(
          metrics
            .latest(id)
            ?.missing.flatMap(({ nodeId, error }) => (isNodeDisconnected(error) ? nodeId : [])),
        ),
    }),
    handlers: { metrics: metricsHandlers(metrics) },
    background: (lease: Lease) => recordInBackground({ metrics, history, candidates, lease, log: deps.log }),
    /** Runs at shutdown, after the other features have closed. */
    stop: () => metrics.close(),
  }
}
