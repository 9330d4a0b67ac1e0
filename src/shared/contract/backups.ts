// Volume and database backups, and their destinations. Actions create, test, restore and remove backups.
import { z } from 'zod'
import { backUpData } from '../actions/backups.ts'
import { reference } from '../actions/describeAction.ts'
import { backupDestination, destinationDraft, destinationName } from '../model/backupDestination.ts'
import { backupOverview, destinationState, newestBackup } from '../model/backupOverview.ts'
import { definitionSummary } from '../model/definitionManifest.ts'
import { consequence } from '../model/operation.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './define.ts'

/** Managing destinations requires an admin, because all clusters share them and they can point to any local folder. */
const admin = { role: 'admin', clusters: 'all' } as const

export const backupsContract = {
  /**
   * Emits the cached list of backups first, then queries every node and destination once. Emits the full result
   * after each response, then ends.
   */
  read: stream('latest', onConnection, backupOverview),
  /**
   * Returns the newest usable backup of each volume and database. Uses the cached backup lists, so no server is
   * contacted.
   */
  newest: query(onConnection, z.array(newestBackup)),
  /**
   * The cluster definitions of all swarms, newest first. Cluster-scoped tokens see only this swarm's definitions.
   * An unavailable destination is skipped, unless the caller requested it in `destination`.
   */
  definitions: query(
    onConnection.extend({ destination: destinationName.optional() }),
    z.array(definitionSummary),
  ),
  /** Lists the backups that the rule's next run would delete. `nextAt` is null if the rule has no schedule. */
  previewRetention: query(
    onConnection.extend({
      ruleId: reference,
      nextAt: z.iso.datetime().nullable(),
      action: backUpData.schema,
    }),
    consequence,
  ),
  /**
   * Confirms that a drop in data size is expected. This resolves the alert and allows the retention policy to delete
   * the last backup from before the drop.
   * Errors: `backup.notFound`, `connection.readOnly`, destination errors.
   */
  acceptSize: command(onConnection.extend({ dataId: z.string().min(1).max(2000) }), z.void()),
  /**
   * All clusters share the destinations, except that the demo has its own. For viewers and cluster-scoped
   * tokens, addresses and credentials are replaced with `hidden`.
   */
  destinations: query(onConnection.partial().optional(), z.array(destinationState), { clusters: 'none' }),
  /**
   * Tests the destination by writing, reading and deleting a small file, then saves it. Omitted secrets are kept.
   * Errors: `input.invalid` (also if the passphrase decrypts no existing backup), `object.name`, `ssh.*`.
   */
  saveDestination: command(destinationDraft.extend({ isNew: z.boolean() }), backupDestination, admin),
  /** Does not delete the backups. Errors: `object.inUse` if a rule uses the destination. */
  removeDestination: command(z.object({ name: destinationName }), z.void(), admin),
}
