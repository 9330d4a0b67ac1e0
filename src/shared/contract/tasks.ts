// Access to a task's container through the node that runs it.
import { z } from 'zod'
import { containerProcess } from '../model/containers/process.ts'
import { onConnection } from './cluster.ts'
import { query } from './defineMethod.ts'
import { scopedByField } from './stackAccessRules.ts'

/** `task` is a task ID. */
const onTask = onConnection.extend({ task: z.string().min(1) })

export const tasksContract = {
  /**
   * Returns the raw Docker object for the task or its container. Throws AppError `engine.notFound` if
   * it does not exist.
   */
  inspect: query(onTask.extend({ of: z.enum(['task', 'container']).default('task') }), z.unknown(), {
    stacks: scopedByField('task'),
  }),
  /** One address per network, such as `10.0.3.17`. */
  addresses: query(onTask, z.array(z.object({ network: z.string(), address: z.string() })), {
    stacks: scopedByField('task'),
  }),
  /** Throws AppError `engine.notFound` if the task does not exist, and `engine.conflict` if it is not running. */
  processes: query(onTask, z.array(containerProcess), { stacks: scopedByField('task') }),
}
