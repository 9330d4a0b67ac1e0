// The cluster behind one connection.
import { z } from 'zod'
import { clusterChange, clusterHealth, clusterInfo, clusterStatistics, swarmEvent } from '../state/cluster.ts'
import { singlePoint } from '../state/nodeFailure.ts'
import { network } from '../model/swarm/network.ts'
import { query, stream } from './defineMethod.ts'
import { scopedByHandler, stackIndependent } from './stackAccessRules.ts'

export const onConnection = z.object({ connectionId: z.string().min(1) })

/** Filters events by the name of a service, node or other object. */
const nameFilter = z.string().min(1).optional()

/** Selects the entries of the whole history that contain each of these words. */
export const activitySearch = z.string().max(500).optional()

export const clusterContract = {
  info: query(onConnection, clusterInfo, { stacks: stackIndependent }),
  health: query(onConnection, clusterHealth, { stacks: scopedByHandler }),
  /** Single points of failure, computed from the live state. */
  singlePoints: query(onConnection, z.array(singlePoint)),
  statistics: query(onConnection, clusterStatistics, { stacks: scopedByHandler }),
  /** Streams nodes, services, tasks and networks until it is canceled. Connects first if necessary. */
  watch: stream('coalesced', onConnection, clusterChange, { stacks: scopedByHandler }),
  networks: query(onConnection, z.array(network), { stacks: scopedByHandler }),
  /** Returns the events that Swarmdeck recorded and the events still in Docker's history, oldest first. */
  events: query(
    onConnection.extend({
      name: nameFilter,
      search: activitySearch,
      since: z.iso.datetime().optional(),
      until: z.iso.datetime().optional(),
      limit: z.number().int().min(1).max(1000).default(300),
    }),
    z.array(swarmEvent),
    { stacks: scopedByHandler },
  ),
  /**
   * Emits past events, then new events as they occur. Repeated task exits are combined into one event, which
   * is emitted again with the same ID after each exit.
   */
  watchEvents: stream(
    'lossless',
    onConnection.extend({ name: nameFilter, limit: z.number().int().min(0).max(1000).default(300) }),
    swarmEvent,
    { stacks: scopedByHandler },
  ),
}
