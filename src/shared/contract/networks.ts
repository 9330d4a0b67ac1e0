// Reads the details of one network. The list of all networks comes from the live cluster state, and networks
// are changed through actions.
import { z } from 'zod'
import { network as networkSchema, networkDetails } from '../model/swarm/network.ts'
import { onConnection } from './cluster.ts'
import { query } from './defineMethod.ts'
import { scopedByField } from './stackAccessRules.ts'
import { toStackResources, serviceOfTask } from '../access/stackScope.ts'

export const networksContract = {
  /** The networks that exist only on one node, such as its bridges. */
  local: query(onConnection.extend({ nodeId: z.string().min(1).max(64) }), z.array(networkSchema)),
  /**
   * Finds a network by ID or name, and lists its containers on every connected node. Throws AppError
   * `engine.notFound` if the network does not exist.
   */
  get: query(onConnection.extend({ network: z.string().min(1) }), networkDetails, {
    stacks: {
      ...scopedByField('network'),
      show: (network, scope, { connectionId }) => ({
        ...network,
        services: network.services.filter(({ id }) =>
          scope.has(connectionId, toStackResources('service', id)),
        ),
        containers: network.containers.filter(({ name }) => scope.has(connectionId, serviceOfTask(name))),
      }),
    },
  }),
}
