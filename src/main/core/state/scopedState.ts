// Filters the cluster state for an access token that is limited to some stacks. The result contains all
// nodes, but only the services, tasks and networks of those stacks.
import type { Caller, CoalescedSource } from '#shared/contract/index.ts'
import type { ClusterChange } from '#shared/state/cluster.ts'
import { volumeNames } from '#shared/model/swarm/service.ts'
import { memoize } from '#shared/util/memoize.ts'
import { isInStackScope, type TokenStackScope } from '#shared/access/stackScope.ts'
import type { ClusterFeed } from './clusterFeed.ts'
import type { ClusterState } from './clusterState.ts'
import { streamClusterChanges } from './feed/streamClusterChanges.ts'
import { diffStates, toResetChange } from './feed/clusterChanges.ts'

type StackScope = Pick<TokenStackScope, 'names'>

/** Returns the state unchanged for an unrestricted caller. */
export const getStateForCaller = ({ access }: Caller, state: ClusterState): ClusterState =>
  access?.stacks ? scopeState(access.stacks, state) : state

function scopeState(scope: StackScope, state: ClusterState): ClusterState {
  const services = scopeServices(state.services, scope)
  return {
    ...state,
    isScoped: true,
    services,
    tasks: scopeTasks(services, state.tasks),
    networks: scopeNetworks(services, state.networks, scope),
    taskStates: filterMap(state.taskStates, (_, id) => services.has(id)),
    // Omit node resource usage, because it would reveal information about other stacks.
    pressures: (state.pressures ?? []).filter(
      ({ id, kind }) => services.has(id) || kind === 'lost' || kind === 'noMesh',
    ),
    brokenRoutes: [],
    overlayTest: null,
    hostAccessFailures: [],
    shares: scopeShares(services, state.shares),
    sites: state.sites?.filter(({ serviceId }) => services.has(serviceId)),
    backups: null,
    unfinishedDeploys: (state.unfinishedDeploys ?? []).filter((each) => isInStackScope(scope, each)),
  }
}

const scopeShares = memoize((services: ClusterState['services'], all: ClusterState['shares']) => {
  const used = new Set([...services.values()].flatMap(({ data }) => volumeNames(data)))
  return (all ?? [])
    .map((share) => ({ ...share, volumes: share.volumes.filter((name) => used.has(name)) }))
    .filter(({ volumes }) => volumes.length > 0)
})

const filterMap = <T>(
  all: ReadonlyMap<string, T>,
  predicate: (each: T, id: string) => boolean,
): ReadonlyMap<string, T> => new Map([...all].filter(([id, each]) => predicate(each, id)))

const scopeServices = memoize((all: ClusterState['services'], scope: StackScope) =>
  filterMap(all, (each) => isInStackScope(scope, each)),
)
const scopeTasks = memoize((services: ClusterState['services'], all: ClusterState['tasks']) =>
  filterMap(all, ({ serviceId }) => services.has(serviceId)),
)
const scopeNetworks = memoize(
  (services: ClusterState['services'], all: ClusterState['networks'], scope: StackScope) => {
    const used = new Set([...services.values()].flatMap(({ networks }) => networks))
    return filterMap(all, (each) => isInStackScope(scope, each) || used.has(each.id) || used.has(each.name))
  },
)

/** Streams changes to the given stacks only. A service that leaves those stacks is reported as removed. */
export function watchScoped(
  scope: StackScope,
  feed: Pick<ClusterFeed, 'state' | 'onDifference'>,
  signal: AbortSignal,
): CoalescedSource<ClusterChange> {
  let lastSent: ClusterState
  const resetChange = (): ClusterChange => toResetChange((lastSent = scopeState(scope, feed.state)))
  const next = ({ reset, synced, asOf }: ClusterChange): ClusterChange => {
    if (reset) return resetChange()
    const before = lastSent
    lastSent = scopeState(scope, feed.state)
    return diffStates(before, lastSent) ?? { reset, synced, asOf }
  }
  return streamClusterChanges(
    resetChange,
    (listener) => feed.onDifference((change) => listener(next(change))),
    signal,
  )
}
