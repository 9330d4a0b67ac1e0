// Where a database service keeps its data, and how it is backed up.
import { z } from 'zod'

/** `mysql` includes MariaDB, and `redis` includes Valkey. */
export const databaseKind = z.enum(['postgres', 'mysql', 'mongodb', 'redis'])
export type DatabaseKind = z.infer<typeof databaseKind>

const dataMount = z.object({ type: z.string(), source: z.string(), target: z.string() })

export const databaseStorage = z.object({
  kind: databaseKind,
  /** Whether the database is backed up with a dump. If false, its volumes are copied as files. */
  dumped: z.boolean(),
  whyNotDumped: z.string().nullable(),
  /**
   * The volume or host folder that the database dump covers. It needs no separate file backup.
   * Null if the service has several tasks, because a dump reads from only one task.
   */
  dumpedVolume: z.string().nullable(),
  /** Set if a configuration file or an option may move the files of a database other than Redis. */
  hasCustomConfig: z.boolean().optional(),
  /** The data folder in the container. */
  folder: z.string(),
  /** The named volume or bind mount that holds the data folder. */
  mount: dataMount.nullable(),
  /** The container path of `mount`. If there is no mount, this is the path at which to add one. */
  mountAt: z.string(),
  /**
   * A mount that looks as if it holds the database's files, but does not. For example, the user mounts
   * /var/lib/postgresql, but Docker puts the `data` subfolder in a separate anonymous volume.
   */
  hiddenMount: dataMount.nullable(),
  /** If `mount` is null, explains why and names the path to mount. */
  whyNoMount: z.string().nullable(),
  /** A path that exists only if the volume contains database files. The path is relative to `mountAt`. */
  marker: z.string(),
})
export type DatabaseStorage = z.infer<typeof databaseStorage>
