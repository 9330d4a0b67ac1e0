// Handlers for cluster-wide requests. Statistics and health are computed from the cached cluster state, so
// they cause no requests to Docker.
import { byName } from '#shared/text/naturalSort.ts'
import type { HandlerContext, Handlers } from '#shared/contract/index.ts'
import { createActivityMatcher } from '#shared/state/activityText.ts'
import type { SwarmEvent } from '#shared/state/cluster.ts'
import { toStackResources, type TokenStackScope } from '#shared/access/stackScope.ts'
import type { ActivityFilter } from './activityStore.ts'
import type { Activity } from './activity.ts'
import type { ClusterReader } from '#core/state/clusterReader.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { readClusterInfo } from '#core/state/read/clusterInfo.ts'
import { listNetworks } from '#core/state/read/networks.ts'
import { getStateForCaller, watchScoped } from '#core/state/scopedState.ts'
import { clusterStatistics } from '#core/state/statistics.ts'
import { getSinglePointsOfFailure } from '../nodes/index.ts'

export function clusterHandlers(
  clusters: ClusterReader,
  activity: Pick<Activity, 'list' | 'listAfterCatchUp' | 'watch'>,
  checkDeploys: (connectionId: string) => Promise<void>,
): Handlers['cluster'] {
  const getSyncedState = async (connectionId: string, signal: AbortSignal): Promise<ClusterState> => {
    await clusters.engine(connectionId, signal)
    return clusters.get(connectionId).feed.synced(signal)
  }
  const getVisibleState = async (
    { connectionId }: { readonly connectionId: string },
    { signal, caller }: HandlerContext,
  ) => getStateForCaller(caller, await getSyncedState(connectionId, signal))
  return {
    info: async ({ connectionId }, { signal }) =>
      readClusterInfo(await clusters.engine(connectionId, signal), signal),
    health: async (input, context) => {
      await getSyncedState(input.connectionId, context.signal)
      await checkDeploys(input.connectionId)
      return clusterHealth(await getVisibleState(input, context))
    },
    singlePoints: async ({ connectionId }, { signal }) =>
      getSinglePointsOfFailure(await getSyncedState(connectionId, signal)),
    statistics: async (input, context) => clusterStatistics(await getVisibleState(input, context)),
    watch: ({ connectionId }, { signal, caller: { access } }) => {
      const { feed } = clusters.get(connectionId)
      return access?.stacks ? watchScoped(access.stacks, feed, signal) : feed.watch(signal)
    },
    networks: async (input, context) =>
      context.caller.access?.stacks
        ? [...(await getVisibleState(input, context)).networks.values()].sort((a, b) =>
            byName(a.name, b.name),
          )
        : listNetworks(await clusters.engine(input.connectionId, context.signal), context.signal),
    events: async ({ connectionId, name, since, until, limit, search }, { signal, caller: { access } }) => {
      const { hasEvent } = createActivityMatcher(search)
      // A gap is dated at its end, but must be listed if it includes `until`.
      const isEarlyEnough = ({ type, at, attributes }: SwarmEvent): boolean =>
        until === undefined ||
        Date.parse((type === 'record' && attributes['since']) || at) <= Date.parse(until)
      const matches = (event: SwarmEvent): boolean =>
        isEarlyEnough(event) &&
        hasEvent(event) &&
        (!access?.stacks || isInScope(access.stacks, connectionId, event))
      const filter = { name, since: since === undefined ? undefined : Date.parse(since), limit, matches }
      return listEvents(connectionId, filter, signal)
    },
    watchEvents: ({ connectionId, name, limit }, { signal, caller: { access } }) => {
      clusters.get(connectionId)
      return access?.stacks
        ? watchScopedEvents(access.stacks, connectionId, { name, limit }, signal)
        : activity.watch(connectionId, { name, limit }, signal)
    },
  }

  async function listEvents(
    connectionId: string,
    filter: ActivityFilter,
    signal: AbortSignal,
  ): Promise<SwarmEvent[]> {
    try {
      await getSyncedState(connectionId, signal)
    } catch (error) {
      // The stored history is still readable while the cluster is unreachable.
      const recorded = activity.list(connectionId, filter)
      if (recorded.length === 0) throw error
      return recorded
    }
    return activity.listAfterCatchUp(connectionId, filter, signal)
  }

  async function* watchScopedEvents(
    scope: TokenStackScope,
    connectionId: string,
    filter: ActivityFilter,
    signal: AbortSignal,
  ): AsyncGenerator<SwarmEvent> {
    const isVisible = (event: SwarmEvent): boolean => isInScope(scope, connectionId, event)
    const past = activity.list(connectionId, { ...filter, matches: isVisible })
    const live = activity.watch(connectionId, { ...filter, limit: 0 }, signal)
    // `live` does not subscribe until its first `next()`. Call it now, so that no new events are missed while
    // the past events are sent.
    let next = live.next()
    try {
      if (filter.limit > 0) yield* past
      for (let step = await next; step.done !== true; step = await (next = live.next()))
        if (isVisible(step.value)) yield step.value
    } finally {
      void live.return()
    }
  }
}

/** Events of type `record` mark gaps in the history. Every caller may see them. */
function isInScope(
  scope: TokenStackScope,
  connectionId: string,
  { type, action, actorName }: SwarmEvent,
): boolean {
  if (action === 'revision') return scope.has(connectionId, toStackResources('stack', actorName))
  if (type === 'node' || type === 'other') return false
  return (
    type === 'record' ||
    scope.has(connectionId, toStackResources(type === 'task' ? 'service' : type, actorName))
  )
}
