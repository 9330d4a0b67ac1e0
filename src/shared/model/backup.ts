// Backups: copies of volumes and databases that are kept away from their node.
import { z } from 'zod'
import { reference } from '../actions/describe.ts'

/** How data is read: databases by their own tools, everything else as files. `mysql` is MariaDB, too. */
export const dataKind = z.enum(['volume', 'postgres', 'mysql', 'mongodb', 'redis'])
export type DataKind = z.infer<typeof dataKind>

/** Data of a cluster: a volume on a node, or the database of a service, wherever its task runs. */
export const dataSource = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('volume'), volume: reference, node: reference }),
  z.object({ kind: z.literal('database'), service: reference }),
])
export type DataSource = z.infer<typeof dataSource>

/** Data that a backup can hold, as it is found in a cluster. */
export const clusterData = z.object({
  source: dataSource,
  kind: dataKind,
  /** The volume's name, or that of the database's service: its copies have the same. */
  name: z.string(),
  /** Those that use it, by name. */
  services: z.array(z.string()),
  stack: z.string().nullable(),
  /** Host name of the node that has it; null for a database that does not run. */
  node: z.string().nullable(),
  /** What the first of its services runs; null where containers alone use it. */
  image: z.string().nullable(),
  /** Of the database, as its image's tag says it; null for volumes and images without a tag. */
  version: z.string().nullable(),
  /** Where its node told it. A database's is that of its volumes. */
  sizeBytes: z.number().nullable(),
  /** By the label `swarmdeck.backup=false` on the volume, or on all its services. */
  excluded: z.boolean(),
  /** The normalized address of an NFS or CIFS volume. `node` is then only one of the nodes that can read it. */
  share: z.string().nullish(),
})
export type ClusterData = z.infer<typeof clusterData>

/** A mount of a service that Swarmdeck cannot back up. */
export const unsupportedMount = z.object({
  service: z.string(),
  stack: z.string().nullable(),
  kind: z.enum(['bind', 'anonymous', 'cluster']),
  /** The host path of a bind mount, or the name of a cluster volume. */
  source: z.string().nullable(),
  target: z.string(),
  /** By the service label `swarmdeck.backup=false`. */
  excluded: z.boolean(),
})
export type UnsupportedMount = z.infer<typeof unsupportedMount>

/** How the last tested restore of a copy went. */
export const copyTest = z.object({
  at: z.iso.datetime(),
  passed: z.boolean(),
  /** One clause: what it held, as in `3 databases with 42 tables`, or what failed. */
  detail: z.string(),
  /** The error code of a failure. Absent in manifests of earlier versions, whose `detail` may quote user data. */
  code: z.string().optional(),
})
export type CopyTest = z.infer<typeof copyTest>

/** What lies beside each copy as `….json`, so that it can be understood and restored without this program. */
export const backupManifest = z.object({
  format: z.literal(1),
  kind: dataKind,
  /** The connection's name when the backup was made. */
  cluster: z.string(),
  /** Absent in backups of earlier versions, as is `dataId`. See `backups/identity.ts`. */
  swarmId: z.string().optional(),
  dataId: z.string().optional(),
  /** The rule that made the backup. Absent in manual backups. */
  ruleId: z.string().optional(),
  /** What is copied again and again under one name: the volume's, or the database's service. */
  name: z.string(),
  service: z.string().nullable(),
  /** The node's name. */
  node: z.string(),
  /** What the service ran; a tested restore runs it again. */
  image: z.string().nullable(),
  /** With its driver, options without passwords, and labels; null for databases. */
  volume: z
    .object({
      name: z.string(),
      driver: z.string(),
      options: z.record(z.string(), z.string()),
      labels: z.record(z.string(), z.string()),
    })
    .nullable(),
  /** Where services mounted the volume, so that a restore finds its successor after a move. */
  mounts: z.array(z.object({ service: z.string(), target: z.string() })).optional(),
  createdAt: z.iso.datetime(),
  /** Before compression. */
  bytes: z.number(),
  /** The file beside the manifest: its name, size and SHA-256. */
  file: z.string(),
  storedBytes: z.number(),
  sha256: z.string(),
  /** By the age format (`age -d`). */
  encrypted: z.boolean(),
  /** It holds no files, tables, documents or keys. */
  empty: z.boolean().optional(),
  /** The last test or restore of this backup. */
  tested: copyTest.optional(),
  /** The last test of an earlier backup of the same data, carried forward because retention deletes that backup. */
  earlierTest: copyTest.optional(),
  /** The creation time of the last backup whose smaller size the user accepted. Carried forward, too. */
  sizeAcceptedAt: z.iso.datetime().optional(),
})
export type BackupManifest = z.infer<typeof backupManifest>

/** How a backup's data file differed from its manifest when the destination was last listed. */
export const fileProblem = z.enum(['missing', 'wrongSize'])
export type FileProblem = z.infer<typeof fileProblem>

interface Checks {
  readonly fileProblem?: FileProblem | undefined
  readonly tested?: CopyTest | undefined
}

/** Whether a backup counts: its file is intact, and its last test or restore did not fail. */
export const isUsable = (copy: Checks): boolean =>
  copy.fileProblem === undefined && copy.tested?.passed !== false

/** How many usable backups of the same data are kept: the last `copies`, and all that are younger than `days`. */
export const keepRule = z.object({
  copies: z.number().int().min(1).max(1000).default(7),
  days: z.number().int().min(0).max(3650).default(0),
})
export type KeepRule = z.infer<typeof keepRule>
