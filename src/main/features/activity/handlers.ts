// Cluster-wide handlers. Statistics and health come from the live cluster state, so they need no extra reads.
import { byName } from '../../../shared/text/byName.ts'
import type { HandlerContext, Handlers } from '../../../shared/contract/index.ts'
import type { SwarmEvent } from '../../../shared/model/cluster.ts'
import { parts, type OwnStacks } from '../../../shared/access/stackParts.ts'
import type { ActivityFilter } from './activityBook.ts'
import type { Activity } from './activity.ts'
import type { ReadClusters } from '../../core/state/readClusters.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { clusterHealth } from '../../core/state/health/health.ts'
import { clusterInfo } from '../../core/state/read/info.ts'
import { listNetworks } from '../../core/state/read/networks.ts'
import { pictureFor, watchOwn } from '../../core/state/ownPicture.ts'
import { clusterStatistics } from '../../core/state/statistics.ts'
import { singlePoints } from '../nodes/index.ts'

export function clusterHandlers(
  clusters: ReadClusters,
  activity: Pick<Activity, 'list' | 'listWhole' | 'watch'>,
): Handlers['cluster'] {
  const synced = async (connectionId: string, signal: AbortSignal): Promise<ClusterState> => {
    await clusters.engine(connectionId, signal)
    return clusters.get(connectionId).feed.synced(signal)
  }
  const seen = async (
    { connectionId }: { readonly connectionId: string },
    { signal, caller }: HandlerContext,
  ) => pictureFor(caller, await synced(connectionId, signal))
  return {
    info: async ({ connectionId }, { signal }) =>
      clusterInfo(await clusters.engine(connectionId, signal), signal),
    health: async (ask, context) => clusterHealth(await seen(ask, context)),
    singlePoints: async ({ connectionId }, { signal }) => singlePoints(await synced(connectionId, signal)),
    statistics: async (ask, context) => clusterStatistics(await seen(ask, context)),
    watch: ({ connectionId }, { signal, caller: { access } }) => {
      const { feed } = clusters.get(connectionId)
      return access?.stacks ? watchOwn(access.stacks, feed, signal) : feed.watch(signal)
    },
    networks: async (ask, context) =>
      context.caller.access?.stacks
        ? [...(await seen(ask, context)).networks.values()].sort((a, b) => byName(a.name, b.name))
        : listNetworks(await clusters.engine(ask.connectionId, context.signal), context.signal),
    events: async ({ connectionId, name, since, limit }, { signal, caller: { access } }) => {
      const filter = { name, since: since === undefined ? undefined : Date.parse(since), limit }
      const own = access?.stacks
      if (!own) return events(connectionId, filter, signal)
      const all = await events(connectionId, { ...filter, limit: mostSifted }, signal)
      return all.filter((event) => isOwn(own, connectionId, event)).slice(-limit)
    },
    watchEvents: ({ connectionId, name, limit }, { signal, caller: { access } }) => {
      clusters.get(connectionId)
      return access?.stacks
        ? watchOwnEvents(access.stacks, connectionId, { name, limit }, signal)
        : activity.watch(connectionId, { name, limit }, signal)
    },
  }

  async function events(
    connectionId: string,
    filter: ActivityFilter,
    signal: AbortSignal,
  ): Promise<SwarmEvent[]> {
    try {
      await synced(connectionId, signal)
    } catch (error) {
      // The stored history is still readable while the cluster is unreachable.
      const recorded = activity.list(connectionId, filter)
      if (recorded.length === 0) throw error
      return recorded
    }
    return activity.listWhole(connectionId, filter, signal)
  }

  async function* watchOwnEvents(
    own: OwnStacks,
    connectionId: string,
    filter: ActivityFilter,
    signal: AbortSignal,
  ): AsyncGenerator<SwarmEvent> {
    const keeps = (event: SwarmEvent): boolean => isOwn(own, connectionId, event)
    const past = activity.list(connectionId, { ...filter, limit: mostSifted }).filter(keeps)
    const coming = activity.watch(connectionId, { ...filter, limit: 0 }, signal)
    // The generator subscribes on its first `next()`, so call that before yielding the past events.
    let next = coming.next()
    try {
      if (filter.limit > 0) yield* past.slice(-filter.limit)
      for (let step = await next; step.done !== true; step = await (next = coming.next()))
        if (keeps(step.value)) yield step.value
    } finally {
      void coming.return()
    }
  }
}

/** For a token limited to some stacks, this many recent events are searched. */
const mostSifted = 5000

/** Gap markers are visible to every caller. */
function isOwn(own: OwnStacks, connectionId: string, { type, actorName }: SwarmEvent): boolean {
  if (type === 'node' || type === 'other') return false
  return type === 'record' || own.has(connectionId, parts(type === 'task' ? 'service' : type, actorName))
}
