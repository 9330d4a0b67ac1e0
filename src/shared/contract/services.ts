// Read access to services and their tasks.
import { z } from 'zod'
import { service } from '../model/swarm/service.ts'
import { task } from '../model/swarm/task.ts'
import { onConnection } from './cluster.ts'
import { query, stream } from './defineMethod.ts'
import { scopedByField, filterByStack } from './stackAccessRules.ts'

const byReference = onConnection.extend({ service: z.string().min(1) })

export const servicesContract = {
  list: query(onConnection, z.array(service), { stacks: filterByStack }),
  get: query(byReference, service, { stacks: scopedByField('service') }),
  /** The variables of all services, for searching. A value that may be secret is empty. */
  variables: query(
    onConnection,
    z.array(
      z.object({ service: z.string(), stack: z.string().nullable(), name: z.string(), value: z.string() }),
    ),
    { stacks: filterByStack },
  ),
  /** The raw Docker object. */
  inspect: query(byReference, z.unknown(), { stacks: scopedByField('service') }),
  /** All of the service's tasks in Docker's history, including stopped ones, newest first within each slot. */
  tasks: query(byReference, z.array(task), { stacks: scopedByField('service') }),
  /** Like `tasks`, but emits again on every change. */
  watchTasks: stream('latest', byReference, z.array(task), { stacks: scopedByField('service') }),
}
