// Actions that create, test and restore volume and database backups.
import { z } from 'zod'
import { dataSource, retentionPolicy } from '../storage/backup.ts'
import { acceptDataLoss, describeAction, labelsFor } from './describeAction.ts'
import { reference } from '../model/reference.ts'
import { volumeName } from './storage.ts'

const onVolume = labelsFor('volume')
const onService = labelsFor('service')
/**
 * Identifies one backup. It can belong to any cluster, because all clusters share the backup destinations.
 * Actions with these fields must therefore set `isShared`, which requires access to all clusters.
 */
const backupFields = { destination: reference, copy: z.string().min(1).max(2000), name: reference }
const formatItemCount = (length: number): string => (length === 1 ? '1 item' : `${length} items`)

export const MAX_EXCLUDED_PATHS = 200

/** Backs up the sources one at a time. A failure does not stop the remaining sources. */
export const backUpData = describeAction(
  z.object({
    kind: z.literal('backup.create'),
    /** The data to back up. An empty list selects all volumes and databases that are in use and not excluded. */
    sources: z.array(dataSource).max(2000),
    /** If `sources` is empty, backs up only the data that this stack uses when the action runs. */
    stack: reference.optional(),
    /**
     * The services to check for data that cannot be backed up, such as an unsupported mount or a volume on an
     * unreachable node. This affects only the backup report, not what is backed up.
     */
    reportedServices: z.array(reference).max(2000).optional(),
    /**
     * If `sources` is empty, whether bind mounts are included. The default is true, except in a rule that an
     * earlier release saved.
     */
    hostFolders: z.boolean().optional(),
    /**
     * Whether a backup of all data includes the folders of standalone containers. By default, it skips them with a
     * warning. If false, they count as excluded.
     */
    containerFolders: z.boolean().optional(),
    /** Volume names and host paths to leave out. A path can be a whole mount, or a folder inside one. */
    exclude: z.array(z.string().trim().min(1).max(1024)).max(MAX_EXCLUDED_PATHS).optional(),
    destination: reference,
    /**
     * The retention policy. An automation rule prunes only the backups that it created, and keeps 7 by default.
     * A manual backup prunes older manual backups only if a policy is given.
     */
    keep: retentionPolicy.optional(),
    /**
     * The maximum number of days between test restores. Only automation rules use it. The default is 7, and 0
     * disables the tests. A test runs sooner if retention would delete the tested backup.
     */
    testEveryDays: z.number().int().min(0).max(365).optional(),
    /**
     * If true, a rule tests volumes and host folders as well as databases, if the node has space for them.
     * Has no effect if `testEveryDays` is 0.
     */
    testVolumes: z.boolean().optional(),
    /**
     * What happens to tasks that write to a volume during its backup. `run` pauses them only while a SQLite database
     * is read. Databases keep running while they are dumped.
     */
    meanwhile: z.enum(['run', 'pause', 'stop']).default('run'),
    /**
     * If true, secret values and saved credentials are included in the cluster definition (the backup of the
     * cluster's configuration). `sources` must be empty, and the destination must be encrypted.
     */
    secretValues: z.boolean().optional(),
    /**
     * If true, images that are not in any registry are backed up too. `sources` must be empty, and the
     * destination must be encrypted.
     */
    images: z.boolean().optional(),
  }),
  {
    verb: () => 'Back up',
    adminFields: ['secretValues'],
    repeats: true,
    labels: ({ sources, stack, destination }) => {
      const [first] = sources
      const name = first?.kind === 'volume' ? first.volume : first?.service
      const subject =
        sources.length === 1 && name !== undefined
          ? name
          : sources.length === 0
            ? (stack ?? 'all data')
            : formatItemCount(sources.length)
      return (first?.kind === 'database' ? onService : onVolume)(
        subject,
        `Backing up ${subject}`,
        `back up to ${destination}`,
      )
    },
    commands: () => [],
  },
)

/**
 * Verifies a backup by restoring it into a temporary container that has no network access. Automation rules
 * pass `copy: 'newest'` to test the latest backup.
 */
export const testBackup = describeAction(z.object({ kind: z.literal('backup.test'), ...backupFields }), {
  isShared: true,
  verb: () => 'Test the backup of',
  repeats: true,
  labels: ({ name }) =>
    onVolume(name, `Testing the backup of ${name}`, 'test whether the backup can be restored'),
  commands: () => [],
})

/**
 * Checks whether the cluster could be rebuilt from a saved cluster definition and its data backups. `name` is
 * used only for display.
 */
export const testDefinition = describeAction(
  z.object({
    kind: z.literal('backup.testDefinition'),
    destination: reference,
    path: backupFields.copy,
    name: reference,
  }),
  {
    isShared: true,
    verb: () => 'Test the backup of',
    labels: ({ name }) =>
      onVolume(name, `Testing the backup of ${name}`, 'test whether the backup is complete'),
    commands: () => [],
  },
)

export const restoreBackup = describeAction(
  z.object({
    kind: z.literal('backup.restore'),
    ...backupFields,
    into: z.discriminatedUnion('kind', [
      /** Restores into a new volume. If `move` is true, services switch from the old volume to the new one. */
      z.object({
        kind: z.literal('newVolume'),
        volume: volumeName,
        node: reference,
        move: z.boolean().default(false),
      }),
      /** Restores into the original volume. Its current data is preserved in a separate volume. */
      z.object({ kind: z.literal('inPlace') }),
    ]),
    /**
     * If true and services switch volumes, their stack files are updated with the new volume and placement
     * constraints.
     */
    stackFile: z.boolean().default(true),
    acceptDataLoss,
  }),
  {
    isShared: true,
    verb: () => 'Restore',
    labels: ({ name, into }) =>
      onVolume(
        name,
        `Restoring ${name}`,
        into.kind === 'inPlace' ? 'restore in place' : `restore into ${into.volume}`,
      ),
    commands: () => [],
  },
)

export const removeBackups = describeAction(
  z.object({
    kind: z.literal('backup.remove'),
    copies: z.array(z.object(backupFields)).min(1).max(10_000),
  }),
  {
    isShared: true,
    verb: () => 'Remove backups of',
    labels: ({ copies }) => {
      const name = copies[0]?.name ?? ''
      return onVolume(name, `Removing backups of ${name}`, `remove ${formatItemCount(copies.length)}`)
    },
    commands: () => [],
  },
)

export const backupDescriptions = [
  backUpData,
  testBackup,
  testDefinition,
  restoreBackup,
  removeBackups,
] as const
