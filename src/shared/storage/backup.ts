// Backups of volumes and databases, stored off the node.
import { z } from 'zod'
import type { Volume } from '../model/data/volume.ts'
import { reference } from '../model/reference.ts'
import { isHostPath, isInFolder } from './hostPaths.ts'

/** Databases are dumped with their own tools, and volumes are copied as files. `mysql` includes MariaDB. */
export const dataKind = z.enum(['volume', 'postgres', 'mysql', 'mongodb', 'redis'])
export type DataKind = z.infer<typeof dataKind>

/**
 * The data to back up. A volume is identified by its name and node, and a bind mount by its host path, which
 * is given as `volume`. A database is identified only by its
 * service, so it can be on any node.
 */
export const dataSource = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('volume'), volume: reference, node: reference }),
  z.object({ kind: z.literal('database'), service: reference }),
])
export type DataSource = z.infer<typeof dataSource>

/** Returns a backup source for each live copy, also if it is unreachable. Without one, returns all copies. */
export const sourcesOf = ({ name, on, liveNodes = [] }: Volume): DataSource[] =>
  (liveNodes.length > 0 ? liveNodes : on.map(({ nodeId }) => nodeId)).map((id) => ({
    kind: 'volume',
    volume: name,
    node: on.find(({ nodeId }) => nodeId === id)?.hostname ?? id,
  }))

/** A volume or database in the cluster that can be backed up. */
export const clusterData = z.object({
  source: dataSource,
  kind: dataKind,
  /** The name of the volume or database service. Its backups have the same name. */
  name: z.string(),
  /** Names of the services that use the data. */
  services: z.array(z.string()),
  stack: z.string().nullable(),
  /** The hostname of the node with the data. Null for a database that is not running. */
  node: z.string().nullable(),
  /** The image of the first service in `services`. Null for a volume that only standalone containers use. */
  image: z.string().nullable(),
  /** The database version from the image tag. Null for volumes and untagged images. */
  version: z.string().nullable(),
  /** Null if the node did not report it. For a database, this is the size of its volumes. */
  sizeBytes: z.number().nullable(),
  /** Set for a database of an app. Earlier backups with its name belong to a database that was removed. */
  createdAt: z.string().optional(),
  /** True if the volume, or every service that uses it, has the label `swarmdeck.backup=false`. */
  excluded: z.boolean(),
  /**
   * The normalized address of the share, if this is an NFS or CIFS volume. For such a volume, `node` is any
   * node that can read the share.
   */
  share: z.string().nullish(),
  /**
   * The host path of a bind mount, or of a volume that binds a folder. If the path is on a network file system,
   * it is also the value of `share`.
   */
  hostPath: z.string().optional(),
  /** True if `hostPath` is a single file. */
  isFile: z.boolean().optional(),
  /** Set for a host path that only standalone containers write to. Lists their names. */
  containers: z.array(z.string()).optional(),
  /** The running standalone containers whose database is in this data. It is copied as files, not dumped. */
  databaseContainers: z.array(z.string()).optional(),
  /** Set if the share or disk with the data is not mounted, so that the data cannot be backed up. */
  missingMount: z.object({ message: z.string(), hint: z.string() }).optional(),
})
export type ClusterData = z.infer<typeof clusterData>

/** Ignores the node when matching a network share, because any node can read it. */
export const matchesSource = (source: DataSource, { source: dataSource, share }: ClusterData): boolean =>
  source.kind === 'volume'
    ? dataSource.kind === 'volume' &&
      source.volume === dataSource.volume &&
      (typeof share === 'string' || source.node === dataSource.node)
    : dataSource.kind === 'database' && source.service === dataSource.service

/** @param exclude clean volume names and host paths. They never apply to a database dump. */
export const isLeftOut = (
  { excluded, kind, name, hostPath }: ClusterData,
  exclude: readonly string[],
): boolean =>
  excluded ||
  (kind === 'volume' && exclude.some((each) => each === name || isInFolder(hostPath ?? name, each)))

/** Whether a backup without a list of sources includes this type of data. */
export const includesType = (
  { hostFolders, containerFolders }: Partial<Record<'hostFolders' | 'containerFolders', boolean | undefined>>,
  { name, containers }: ClusterData,
): boolean => !isHostPath(name) || (containers === undefined ? hostFolders : containerFolders) === true

/** A service mount whose data Swarmdeck cannot back up. */
export const unsupportedMount = z.object({
  service: z.string(),
  stack: z.string().nullable(),
  kind: z.enum(['bind', 'anonymous', 'cluster']),
  /** The host path of a bind mount, or the name of a cluster volume. */
  source: z.string().nullable(),
  target: z.string(),
  /** True if the service has the label `swarmdeck.backup=false`. */
  excluded: z.boolean(),
})
export type UnsupportedMount = z.infer<typeof unsupportedMount>

/** The result of a backup's last test restore. */
export const restoreTest = z.object({
  at: z.iso.datetime(),
  passed: z.boolean(),
  /** A summary of the contents, such as `3 databases with 42 tables`, or of the failure. */
  detail: z.string(),
  /**
   * The error code, if the test failed. Results from earlier releases have no code, and their `detail` may
   * contain user data.
   */
  code: z.string().optional(),
  /** True if this backup was not loaded, but its repository is damaged. The backup may still be intact. */
  inferred: z.boolean().optional(),
})
export type RestoreTest = z.infer<typeof restoreTest>

/** A path that a backup omits, relative to the host folder. A restore leaves it in place, or creates it empty. */
export const keptPath = z.object({
  path: z.string().refine((path) => path.split('/').every((part) => !['', '.', '..'].includes(part))),
  owner: z
    .string()
    .regex(/^\d+:\d+$/)
    .optional(),
  mode: z
    .string()
    .regex(/^[0-7]{1,4}$/)
    .optional(),
})
export type KeptPath = z.infer<typeof keptPath>

/** Stored as a .json file next to each backup, so that the backup can be restored without Swarmdeck. */
export const backupManifest = z.object({
  /** Incremental backups have format 2, so that earlier releases neither restore nor delete them. */
  format: z.literal([1, 2]),
  kind: dataKind,
  /** The connection's name when the backup was made. */
  cluster: z.string(),
  /** `swarmId` and `dataId` are absent in backups made by earlier releases. */
  swarmId: z.string().optional(),
  dataId: z.string().optional(),
  /** The rule that made the backup. Absent in manual backups. */
  ruleId: z.string().optional(),
  /** The name of the volume or database service. All of its backups share this name. */
  name: z.string(),
  service: z.string().nullable(),
  /** The node's name. */
  node: z.string(),
  /** The service's image. A test restore runs this image. */
  image: z.string().nullable(),
  /** The volume's definition, with passwords removed from its options. Null for a database backup. */
  volume: z
    .object({
      name: z.string(),
      driver: z.string(),
      options: z.record(z.string(), z.string()),
      labels: z.record(z.string(), z.string()),
    })
    .nullable(),
  /**
   * The services that mounted the volume, and their mount paths. If the data is later migrated to a new
   * volume, a restore uses these mounts to find the new volume.
   */
  mounts: z.array(z.object({ service: z.string(), target: z.string() })).optional(),
  /** Set for the files of a bind mount, or of a volume that binds a folder. */
  hostPath: z.object({ path: z.string(), isFile: z.boolean(), excluded: z.array(keptPath) }).optional(),
  createdAt: z.iso.datetime(),
  /** The size of the data before compression. */
  bytes: z.number(),
  /**
   * The name, size and SHA-256 of the data file next to the manifest. For an incremental backup, `file` and
   * `sha256` are the ID of its snapshot, and `storedBytes` is the size that it added to the repository.
   */
  file: z.string(),
  storedBytes: z.number(),
  sha256: z.string(),
  /** Set for an incremental backup. */
  restic: z
    .object({
      /** The repository's path at the destination. */
      repository: z.string(),
      /** The SHA-256 of the repository's password, with which a passphrase is checked. */
      passwordHash: z.string(),
      /** The size of the snapshot's file. */
      snapshotBytes: z.number(),
    })
    .optional(),
  /** If true, the file can be decrypted with `age -d`. restic encrypts every incremental backup. */
  encrypted: z.boolean(),
  /** True if the backup contains no files, tables, documents or keys. */
  empty: z.boolean().optional(),
  /** Set for Redis. True if its data has no mount or is marked as disposable, so that a drop in size is expected. */
  cache: z.boolean().optional(),
  /** The server options that a dump needs, for a restore while its service is not running. */
  configOptions: z.array(z.string()).optional(),
  /** The database image that `image` was built from. */
  baseImage: z.string().optional(),
  /** Set if the dump contains only this database, because the root password was unknown. */
  onlyDatabase: z.string().optional(),
  /**
   * True if a SQLite database changed while it was read. A test cannot show whether it is corrupt. The other files
   * can be restored, so the backup stays usable.
   */
  inconsistent: z.boolean().optional(),
  /** True if the service had left its data behind, so that this is a backup of an empty or old copy. */
  withoutData: z.boolean().optional(),
  /** The last test or restore of this backup. */
  tested: restoreTest.optional(),
  /**
   * The latest test result of an earlier backup of the same data. With this copy, retention still knows of a
   * failure after that backup is deleted.
   */
  earlierTest: restoreTest.optional(),
  /**
   * The creation time of the last backup whose drop in size the user accepted. Only drops after this time are
   * reported. New backups inherit the value.
   */
  sizeAcceptedAt: z.iso.datetime().optional(),
})
export type BackupManifest = z.infer<typeof backupManifest>

/**
 * A problem with a backup's data file, detected by comparing the destination's file list with the manifest.
 */
export const fileProblem = z.enum(['missing', 'wrongSize'])
export type FileProblem = z.infer<typeof fileProblem>

interface Checks {
  readonly fileProblem?: FileProblem | undefined
  readonly tested?: RestoreTest | undefined
}

/** A backup is usable if its file is intact and its last test or restore did not fail. */
export const isUsable = (backup: Checks): boolean =>
  backup.fileProblem === undefined && backup.tested?.passed !== false

/**
 * Returns the usable backups. If there are none, returns the backups that may have survived damage to their
 * repository. Trying one is safe, because a restore verifies the data.
 */
export function findRestoreCandidates<T extends Checks>(backups: readonly T[]): T[] {
  const usable = backups.filter(isUsable)
  if (usable.length > 0) return usable
  return backups.filter(({ fileProblem, tested }) => fileProblem === undefined && tested?.inferred === true)
}

/** Only these backups count toward retention, and they are preferred for a restore. */
export const isSound = (backup: Checks & Pick<BackupManifest, 'inconsistent'>): boolean =>
  isUsable(backup) && backup.inconsistent !== true

/** Whether a check, test or restore found that the backup's stored data has changed or is missing. */
export const hasDamagedData = ({ tested }: Checks): boolean =>
  tested?.code === 'backup.damaged' || tested?.code === 'backup.notFound'

export const isDamaged = (backup: Checks): boolean =>
  backup.fileProblem !== undefined || hasDamagedData(backup)

/**
 * `copies` is the number of recent usable backups to keep for each volume or database. All backups from the
 * last `days` days are kept as well.
 */
export const retentionPolicy = z.object({
  copies: z.number().int().min(1).max(1000).default(7),
  days: z.number().int().min(0).max(3650).default(0),
})
export type RetentionPolicy = z.infer<typeof retentionPolicy>
