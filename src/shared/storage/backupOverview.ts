// A cluster's data and its backups, as shown on the Backups page.
import { z } from 'zod'
import { savedSecrets } from '../model/connection.ts'
import { appErrorData } from '../errors.ts'
import { backupManifest, clusterData, fileProblem, restoreTest, unsupportedMount } from './backup.ts'
import { backupDestination } from '../model/data/backupDestination.ts'
import { DAY_MS } from '../util/unitSizes.ts'
import { nodeReadStatus } from '../model/data/volume.ts'

/** Actions identify a backup by `path`, the path of its manifest at the destination. */
export const backupSummary = backupManifest
  .pick({
    createdAt: true,
    node: true,
    bytes: true,
    storedBytes: true,
    encrypted: true,
    tested: true,
    earlierTest: true,
    empty: true,
    inconsistent: true,
    withoutData: true,
  })
  .extend({
    destination: z.string(),
    path: z.string(),
    /** The version of the database that was backed up, from its image tag. */
    version: z.string().nullish(),
    /**
     * How the backup was started. `legacy` means that an earlier release made the backup and did not record
     * its origin. Legacy backups are never deleted automatically.
     */
    origin: z.enum(['rule', 'manual', 'legacy']).optional(),
    /** If true, `storedBytes` is only the size that the backup added. */
    incremental: z.boolean().optional(),
    fileProblem: fileProblem.optional(),
    /**
     * True if the backup is empty or much smaller than an earlier one. Cleared once the user confirms that
     * the size is expected.
     */
    undersized: z.boolean().optional(),
    /**
     * A sudden drop in size suggests data loss, so the last backup before the drop is protected from pruning.
     */
    protected: z.boolean().optional(),
  })
export type BackupSummary = z.infer<typeof backupSummary>

export const newestBackup = backupManifest
  .pick({ kind: true, name: true, createdAt: true, hostPath: true })
  .extend({ dataId: z.string() })
export type NewestBackup = z.infer<typeof newestBackup>

/** Without a schedule, an older backup is out of date. */
export const MAX_UNSCHEDULED_AGE_DAYS = 7
export const isOldBackup = (createdAt: string): boolean =>
  Date.now() - Date.parse(createdAt) > MAX_UNSCHEDULED_AGE_DAYS * DAY_MS
export const OLD_BACKUP_TEXT = `The last backup is more than ${MAX_UNSCHEDULED_AGE_DAYS} days old, and none is scheduled.`

export const dataWithBackups = clusterData.extend({
  /** Identifies the data within its swarm. */
  dataId: z.string(),
  /**
   * - `untrusted`: the last test or restore failed.
   * - `damaged`: the file of the newest backup is missing or has the wrong size, its repository is damaged, or a
   *   SQLite database changed while it was read.
   * - `undersized`: a backup was empty or much smaller than the previous one.
   * - `outOfDate`: the newest backup is older than its rule allows, or is old and has no schedule.
   * - `unreached`: the node that has the data is unreachable.
   * - `unused`: old backups exist, but the data is gone, not in use, included in a database dump, or in
   *   another swarm.
   * - `unknown`: the always-on host has not reported its backups. The REST API never returns this state.
   */
  state: z.enum([
    'none',
    'untrusted',
    'damaged',
    'undersized',
    'unreached',
    'outOfDate',
    'unknown',
    'backedUp',
    'excluded',
    'unused',
  ]),
  /** True if the data is out of date only because its backup is old and has no schedule. */
  isUnscheduled: z.boolean().optional(),
  /** True if the data is unused because its services have their current data on another node. */
  isOld: z.boolean().optional(),
  /** True if the data has no backup yet, and a rule will back it up on its next run. */
  isScheduled: z.boolean().optional(),
  /** Explains the problem in one or two sentences. Null if there is no problem. */
  why: z.string().nullable(),
  /**
   * If another swarm made the backups, this is that swarm's name. Otherwise null. Swarm names are not unique.
   */
  cluster: z.string().nullable(),
  /**
   * The ID of the other swarm that made the backups. Omitted if this swarm made them, or if the ID is
   * unknown.
   */
  otherSwarmId: z.string().optional(),
  /** The latest test or restore of a backup that still exists, in the newest backup's destination and repository. */
  lastTest: restoreTest.optional(),
  /** Newest first. */
  copies: z.array(backupSummary),
})
export type DataWithBackups = z.infer<typeof dataWithBackups>

/** A destination's last known state. If it is unreachable, the counts come from the last successful listing. */
export const destinationState = backupDestination.extend({
  /** The name of the always-on host, if it has the destination. The REST API never sets it. */
  host: z.string().optional(),
  /** True if this computer does not have the destination. */
  isHostOnly: z.boolean().optional(),
  savedSecrets,
  seenAt: z.iso.datetime().nullable(),
  problem: appErrorData.nullable(),
  /** True if the destination is encrypted, and its passphrase must be entered again. */
  lacksPassphrase: z.boolean().optional(),
  /** The names of the enabled rules that back up to it. Omitted for tokens that are limited to specific clusters. */
  rules: z.array(z.string()).optional(),
  /** The number of backups, across all clusters. */
  copies: z.number().int(),
  /** Omitted if there are none. */
  incrementalCopies: z.number().int().optional(),
  /** Too low if there are incremental backups, because they also use the data that deleted backups added. */
  storedBytes: z.number(),
})
export type DestinationState = z.infer<typeof destinationState>

/** A destination whose only problem is a damaged manifest still counts as available. */
export const isAvailable = (problem: DestinationState['problem']): boolean =>
  problem === null || problem.code === 'backup.damaged'

/** A size is the space on disk, or null if it could not be measured. */
export const hostPathSize = z.object({
  bytes: z.number().nullable(),
  /** The largest subfolders, after those that could not be measured. */
  subfolders: z.array(z.object({ name: z.string(), bytes: z.number().nullable() })),
})
export type HostPathSize = z.infer<typeof hostPathSize>

export const backupOverview = z.object({
  nodes: z.array(nodeReadStatus),
  data: z.array(dataWithBackups),
  unsupported: z.array(unsupportedMount),
  destinations: z.array(destinationState),
  ended: z.boolean(),
  /** The name of the always-on host, if its backups are missing or listed as last seen. The REST API never sets it. */
  missingHost: z.string().optional(),
})
export type BackupOverview = z.infer<typeof backupOverview>
