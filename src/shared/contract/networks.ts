// One network in full; all of them come with the live picture, and what changes them are actions.
import { z } from 'zod'
import { networkDetails } from '../model/network.ts'
import { onConnection } from './cluster.ts'
import { query } from './define.ts'
import { named } from './forStacks.ts'
import { parts, serviceOfTask } from '../access/stackParts.ts'

export const networksContract = {
  /** By id or name, with the containers on every node that has a link. Errors: `engine.notFound`. */
  get: query(onConnection.extend({ network: z.string().min(1) }), networkDetails, {
    stacks: {
      ...named('network'),
      show: (network, own, { connectionId }) => ({
        ...network,
        services: network.services.filter(({ id }) => own.has(connectionId, parts('service', id))),
        containers: network.containers.filter(({ name }) => own.has(connectionId, serviceOfTask(name))),
      }),
    },
  }),
}
