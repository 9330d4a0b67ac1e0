// Reads volume and database backups, and manages their destinations. To create, test, restore or remove a
// backup, use an action.
import { z } from 'zod'
import { backUpData } from '../actions/backups.ts'
import { absolutePath } from '../model/containers/containerFile.ts'
import { downloadItem } from '../model/containers/download.ts'
import { reference } from '../model/reference.ts'
import { backupDestination, destinationDraft, destinationName } from '../model/data/backupDestination.ts'
import { backupFolder } from '../storage/backupFiles.ts'
import { backupOverview, destinationState, hostPathSize, newestBackup } from '../storage/backupOverview.ts'
import { definitionSummary } from '../storage/clusterDefinitionManifest.ts'
import { consequence } from '../state/operation.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './defineMethod.ts'

/**
 * Only admins may manage backup destinations. All clusters share the destinations, and a destination can
 * point to any local folder.
 */
const admin = { role: 'admin', clusters: 'all' } as const

/** `copy` is the path of a backup's manifest. `path` starts at the top of the volume or host folder. */
const inBackup = onConnection.extend({
  destination: destinationName,
  copy: z.string().min(1).max(2000),
  path: absolutePath,
})
/** The same access as for a restore, which also reads the data of any swarm's backup. */
const readsContents = { role: 'operator', clusters: 'all' } as const

export const backupsContract = {
  /**
   * Emits the cached list of backups, then queries every node and destination once. Emits an updated list
   * after each response, and ends after the last response. `sizes` also measures the volumes, which can be slow.
   */
  read: stream('latest', onConnection.extend({ sizes: z.boolean().optional() }), backupOverview),
  /**
   * Returns the newest usable backup of each volume and database. Uses the cached backup lists, so no server is
   * contacted.
   */
  newest: query(onConnection, z.array(newestBackup)),
  /**
   * Lists the configuration backups (cluster definitions) of all swarms, newest first. A cluster-scoped token
   * sees only this swarm's backups. If `destination` is omitted, every available destination is read.
   */
  definitions: query(
    onConnection.extend({ destination: destinationName.optional() }),
    z.array(definitionSummary),
  ),
  /**
   * Measures a host path that a service mounts, or a folder inside it. Throws AppError `input.invalid` for any other
   * path. The names of subfolders are user data, so viewers may not call this.
   */
  measureHostPath: query(
    onConnection.extend({
      node: reference,
      path: z
        .string()
        .max(4096)
        .regex(/^\/\P{Cc}*$/u, 'Enter an absolute path.'),
    }),
    hostPathSize,
    { role: 'operator' },
  ),
  /**
   * Lists a folder in an incremental backup of files. restic runs on a node, so read-only connections are refused.
   * Throws AppError `backup.notFound` if the backup or the path does not exist, and `input.invalid` for any other
   * kind of backup or if the path is not a folder.
   */
  files: query(inBackup, backupFolder, readsContents),
  /** Streams one regular file from an incremental backup. Throws the same errors as `files`. */
  download: stream('lossless', inBackup, downloadItem, readsContents),
  /** Describes how a backup would read the data, and what it would skip. The destination need not exist yet. */
  previewData: query(onConnection.extend({ action: backUpData.schema }), z.array(consequence)),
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
   * Confirms that a sudden drop in backup size is expected. Until then, Swarmdeck treats the drop as possible
   * data loss: it raises an alert and does not prune the previous backup.
   * Can throw AppError `backup.notFound`, `connection.readOnly`, or an error from the destination.
   */
  acceptSize: command(onConnection.extend({ dataId: z.string().min(1).max(2000) }), z.void()),
  /**
   * Lists the backup destinations. All real clusters share one list, and the demo cluster has a separate
   * list. For viewers and cluster-scoped tokens, addresses and credentials are replaced with `hidden`.
   */
  destinations: query(onConnection.partial().optional(), z.array(destinationState), { clusters: 'none' }),
  /**
   * Saves a destination after testing it by writing, reading and deleting a small file. Omitted secrets keep
   * their saved values.
   * Throws AppError `input.invalid` if a setting is wrong or the passphrase cannot decrypt any existing
   * backup, and `object.name` if the name is taken. `ssh.*` errors are rethrown.
   */
  saveDestination: command(
    destinationDraft.extend({
      isNew: z.boolean(),
      /** Adds a new destination to the always-on host of the cluster with this connection ID. Only the window can. */
      hostOf: reference.optional(),
    }),
    backupDestination,
    admin,
  ),
  /** The backups at the destination are not deleted. Throws AppError `object.inUse` if a rule uses the destination. */
  removeDestination: command(z.object({ name: destinationName }), z.void(), admin),
}
