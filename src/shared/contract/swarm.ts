// Read access to swarm-wide settings. They are changed through actions (shared/actions).
import { z } from 'zod'
import { connectionTest } from '../model/connection.ts'
import {
  backup,
  joinRole,
  joinToken,
  managerDiagnosis,
  nodeCertificate,
  recovery,
  swarmDetails,
} from '../model/swarm/swarm.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './defineMethod.ts'

export const swarmContract = {
  /** Whether the connected engine is outside a swarm, locked, a worker or a manager. Works without a quorum. */
  standing: query(onConnection, connectionTest.pick({ nodeName: true, swarm: true, swarmId: true })),
  /**
   * Lists the addresses at which other nodes may reach this host, with the best candidate first. The list is
   * empty if Swarmdeck has no shell access to the host.
   */
  addresses: query(onConnection, z.array(z.string())),
  details: query(onConnection, swarmDetails),
  /** The unmasked token. Request it only to display or copy it. */
  joinToken: query(onConnection.extend({ role: joinRole }), joinToken, { role: 'admin' }),
  /** The key that unlocks managers (GET /swarm/unlockkey). Empty if autolock is off. */
  unlockKey: query(onConnection, z.object({ key: z.string() }), { role: 'admin' }),
  /**
   * If `keep` is true, saves the current unlock key in the secret store. Otherwise, deletes the saved key.
   */
  keepUnlockKey: command(onConnection.extend({ keep: z.boolean() }), z.object({ persistent: z.boolean() }), {
    role: 'admin',
  }),
  /** Whether an unlock key is saved for the locked engine's swarm. */
  hasKeptUnlockKey: query(onConnection, z.boolean()),
  /** Reads the certificates of all nodes in parallel. Emits the updated list each time a node responds. */
  certificates: stream('latest', onConnection, z.array(nodeCertificate)),
  recovery: query(onConnection, recovery),
  /** The managers last seen on this connection. Cached, so it works while disconnected. */
  knownManagers: query(
    onConnection,
    z.array(managerDiagnosis.pick({ nodeId: true, name: true, address: true })),
  ),
  /**
   * Lists the swarm backups stored on this computer. If a connection is given, lists only the backups of its
   * swarm.
   */
  backups: query(onConnection.partial(), z.array(backup)),
  /** Streams the archive in base64 chunks of up to 256 KiB. It contains all of the swarm's secrets. */
  readBackup: stream('lossless', z.object({ id: z.string() }), z.string(), { role: 'admin' }),
  /** Deletes the archive from this computer. */
  removeBackup: command(z.object({ id: z.string() }), z.void(), { role: 'admin' }),
}
