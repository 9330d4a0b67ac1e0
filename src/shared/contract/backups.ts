// Backups of volumes and databases, and where they are kept. What makes, tests, restores and removes them are actions.
import { z } from 'zod'
import { backUpData } from '../actions/backups.ts'
import { reference } from '../actions/describe.ts'
import { backupDestination, destinationDraft, destinationName } from '../model/backupDestination.ts'
import { backupsReading, destinationState, newestBackup } from '../model/backupReading.ts'
import { consequence } from '../model/operation.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './define.ts'

/** They are those of all clusters, and may lie in any folder of the machine with Swarmdeck. */
const admin = { role: 'admin', clusters: 'all' } as const

export const backupsContract = {
  /**
   * Begins with the copies that were last seen, then asks every node for its data and every destination for its copies, once;
   * the whole again with each answer, and ends.
   */
  read: stream('latest', onConnection, backupsReading),
  /** The newest usable backup of each volume and database, from the last listing of the destinations. Contacts no server. */
  newest: query(onConnection, z.array(newestBackup)),
  /** The backups that a rule's next run deletes if the rule has this action. `nextAt` is null if it has no schedule. */
  previewRetention: query(
    onConnection.extend({
      ruleId: reference,
      nextAt: z.iso.datetime().nullable(),
      action: backUpData.schema,
    }),
    consequence,
  ),
  /**
   * Accepts that the data is now empty or smaller. This ends the alert, and retention may delete the last full backup.
   * Errors: `backup.notFound`, `connection.readOnly`, those of a destination.
   */
  acceptSize: command(onConnection.extend({ dataId: z.string().min(1).max(2000) }), z.void()),
  /** For viewers and for tokens of some clusters, addresses and logins are replaced with `hidden`. All clusters share the destinations, except that the demo has its own. */
  destinations: query(onConnection.partial().optional(), z.array(destinationState), { clusters: 'none' }),
  /**
   * Writes, reads and removes a small file there, then saves it. Secrets that are left out stay.
   * Errors: `input.invalid` at the field that is wrong (also for a passphrase that opens no existing backup), `object.name`, `ssh.*`.
   */
  saveDestination: command(destinationDraft.extend({ isNew: z.boolean() }), backupDestination, admin),
  /** Its copies stay where they are. Errors: `object.inUse` where a rule backs up to it. */
  removeDestination: command(z.object({ name: destinationName }), z.void(), admin),
}
