// Read access to configs. To change a config, use an action.
import { z } from 'zod'
import { swarmObject } from '../model/swarm/secretOrConfig.ts'
import { onConnection } from './cluster.ts'
import { query, stream } from './defineMethod.ts'
import { scopedByField, filterObjects, filterObjectUsers } from './stackAccessRules.ts'

const onConfig = onConnection.extend({ config: z.string().min(1) })

export const configsContract = {
  list: query(onConnection, z.array(swarmObject), { stacks: filterObjects }),
  /** Finds a config by ID or name. Throws AppError `engine.notFound` if it does not exist. */
  get: query(onConfig, swarmObject, { stacks: { ...scopedByField('config'), show: filterObjectUsers } }),
  /** Emits the full list after every change to a config or to a service that may use a config. */
  watch: stream('latest', onConnection, z.array(swarmObject), { stacks: filterObjects }),
  read: query(onConfig, z.object({ name: z.string(), base64: z.string() }), {
    stacks: scopedByField('config'),
  }),
}
