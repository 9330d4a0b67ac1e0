// The cluster state for a token that is limited to some stacks: their services, tasks and networks, and all
// nodes. Health and totals are computed from it in the same way as from the full state.
import type { Caller, CoalescedSource } from '../../../shared/contract/index.ts'
import type { ClusterChange } from '../../../shared/model/cluster.ts'
import { volumeNames } from '../../../shared/model/service.ts'
import { remembered } from '../../../shared/util/remembered.ts'
import { isIn, type OwnStacks } from '../../../shared/access/stackParts.ts'
import type { ClusterFeed } from './clusterFeed.ts'
import type { ClusterState } from './clusterState.ts'
import { changeSource } from './feed/changeSource.ts'
import { differences, wholePicture } from './feed/clusterChanges.ts'

type Own = Pick<OwnStacks, 'names'>

/** Returns the state unchanged for an unrestricted caller. */
export const pictureFor = ({ access }: Caller, state: ClusterState): ClusterState =>
  access?.stacks ? ownPicture(access.stacks, state) : state

function ownPicture(own: Own, state: ClusterState): ClusterState {
  const services = ownServices(state.services, own)
  return {
    ...state,
    services,
    tasks: ownTasks(services, state.tasks),
    networks: ownNetworks(services, state.networks, own),
    taskStates: only(state.taskStates, (_, id) => services.has(id)),
    // A node's resource usage would reveal data about other stacks.
    strains: (state.strains ?? []).filter(
      ({ id, kind }) => services.has(id) || kind === 'lost' || kind === 'noMesh',
    ),
    brokenWays: [],
    shares: ownShares(services, state.shares),
    backups: null,
  }
}

const ownShares = remembered((services: ClusterState['services'], all: ClusterState['shares']) => {
  const used = new Set([...services.values()].flatMap(({ data }) => volumeNames(data)))
  return (all ?? [])
    .map((share) => ({ ...share, volumes: share.volumes.filter((name) => used.has(name)) }))
    .filter(({ volumes }) => volumes.length > 0)
})

const only = <T>(
  all: ReadonlyMap<string, T>,
  keeps: (each: T, id: string) => boolean,
): ReadonlyMap<string, T> => new Map([...all].filter(([id, each]) => keeps(each, id)))

const ownServices = remembered((all: ClusterState['services'], own: Own) =>
  only(all, (each) => isIn(own, each)),
)
const ownTasks = remembered((services: ClusterState['services'], all: ClusterState['tasks']) =>
  only(all, ({ serviceId }) => services.has(serviceId)),
)
const ownNetworks = remembered(
  (services: ClusterState['services'], all: ClusterState['networks'], own: Own) => {
    const used = new Set([...services.values()].flatMap(({ networks }) => networks))
    return only(all, (each) => isIn(own, each) || used.has(each.id) || used.has(each.name))
  },
)

/** Like `ClusterFeed.watch`. A service that leaves the scope is reported as removed. */
export function watchOwn(
  own: Own,
  feed: Pick<ClusterFeed, 'state' | 'onDifference'>,
  signal: AbortSignal,
): CoalescedSource<ClusterChange> {
  let told: ClusterState
  const whole = (): ClusterChange => wholePicture((told = ownPicture(own, feed.state)))
  const next = ({ reset, synced, asOf }: ClusterChange): ClusterChange => {
    if (reset) return whole()
    const before = told
    told = ownPicture(own, feed.state)
    return differences(before, told) ?? { reset, synced, asOf }
  }
  return changeSource(whole, (listener) => feed.onDifference((change) => listener(next(change))), signal)
}
