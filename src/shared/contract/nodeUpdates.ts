// Pending operating system updates. The `node.update` action installs them.
import { z } from 'zod'
import { nodeUpdates } from '../model/nodeUpdates.ts'
import { onConnection } from './cluster.ts'
import { command, query } from './defineMethod.ts'

export const nodeUpdatesContract = {
  /** Lists pending updates without downloading new package lists on the nodes. Results are cached. */
  list: query(onConnection, z.array(nodeUpdates)),
  get: query(onConnection.extend({ node: z.string().min(1).max(256) }), nodeUpdates),
  /** Downloads new package lists on the nodes, as root. Can throw AppError `connection.readOnly`. */
  check: command(onConnection, z.array(nodeUpdates), { role: 'admin' }),
}
