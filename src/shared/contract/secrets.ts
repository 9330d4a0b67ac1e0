// Read access to secrets. They are changed through actions. Docker never returns their values.
import { z } from 'zod'
import { swarmObject } from '../model/swarmObject.ts'
import { onConnection } from './cluster.ts'
import { query, stream } from './define.ts'
import { named, ownObjects, ownUsers } from './forStacks.ts'

export const secretsContract = {
  list: query(onConnection, z.array(swarmObject), { stacks: ownObjects }),
  /** By id or name. Errors: `engine.notFound`. */
  get: query(onConnection.extend({ secret: z.string().min(1) }), swarmObject, {
    stacks: { ...named('secret'), show: ownUsers },
  }),
  /** Emits the full list whenever a secret, or a service that may use one, changes. */
  watch: stream('latest', onConnection, z.array(swarmObject), { stacks: ownObjects }),
}
