// Read access to secrets. They are changed through actions. Docker never returns their values.
import { z } from 'zod'
import { reference } from '../model/reference.ts'
import { swarmObject } from '../model/swarm/secretOrConfig.ts'
import { onConnection } from './cluster.ts'
import { query, stream } from './defineMethod.ts'
import { scopedByField, filterObjects, filterObjectUsers } from './stackAccessRules.ts'

export const secretsContract = {
  list: query(onConnection, z.array(swarmObject), { stacks: filterObjects }),
  /** Finds a secret by ID or name. Throws AppError `engine.notFound` if it does not exist. */
  get: query(onConnection.extend({ secret: z.string().min(1) }), swarmObject, {
    stacks: { ...scopedByField('secret'), show: filterObjectUsers },
  }),
  /** Finds the service's secret or config that holds a certificate. Throws AppError `engine.notFound` otherwise. */
  findCertificate: query(onConnection.extend({ service: reference, fingerprint: z.string() }), swarmObject, {
    role: 'operator',
  }),
  /** Emits the full list after every change to a secret or to a service that may use a secret. */
  watch: stream('latest', onConnection, z.array(swarmObject), { stacks: filterObjects }),
}
