// Actions on volumes. Passwords in driver options are masked wherever they are shown or logged.
import { z } from 'zod'
import { containerPath, labels } from '../model/serviceSpec.ts'
import { csvFlag, shellLine } from '../text/shellQuote.ts'
import { maskedOptions } from '../storage/volumeOptions.ts'
import { parts } from '../access/stackParts.ts'
import { acceptDataLoss, describeAction, on } from './describe.ts'

/** Docker's rules for volume names. */
export const volumeName = z
  .string()
  .trim()
  .min(2, 'Use at least two characters.')
  .max(255)
  .regex(/^[A-Za-z0-9][A-Za-z0-9_.-]+$/, 'Use only letters, digits, hyphens, underscores and periods.')

/** Driver options for `docker volume create --opt`. Passwords in them are never shown again. */
export const volumeOptions = z.record(z.string().min(1), z.string())
const node = z.string().trim().min(1)
const service = z.string().trim().min(1).max(256)
const made = {
  driver: z.string().trim().min(1).default('local'),
  options: volumeOptions,
  labels: labels.default({}),
  /** The profile whose stored password replaces a masked one (`password=…`) in the options. */
  profile: z.string().optional(),
}
/** Also writes the change into the file of each service's stack, so that the next deploy keeps it. */
const stackFile = z.boolean().default(true)
type Options = Readonly<Record<string, string>>

const onVolume = on('volume')
const inService = on('service')
const withoutPasswords = <Wish extends { readonly options: Record<string, string> }>(wish: Wish): Wish => ({
  ...wish,
  options: maskedOptions(wish.options),
})

const createLine = (volume: { name: string; driver: string; options: Options; labels: Options }): string =>
  shellLine([
    'docker',
    'volume',
    'create',
    '--driver',
    volume.driver,
    ...Object.entries(maskedOptions(volume.options)).flatMap(([key, value]) => ['--opt', `${key}=${value}`]),
    ...Object.entries(volume.labels).flatMap(([key, value]) => ['--label', `${key}=${value}`]),
    volume.name,
  ])

/** Creates the volume on each of the nodes, over their node connections. */
export const createVolume = describeAction(
  z.object({
    kind: z.literal('volume.create'),
    name: volumeName,
    nodes: z.array(node).min(1).max(500),
    ...made,
  }),
  {
    verb: () => 'Create',
    words: ({ name, nodes: { length } }) =>
      onVolume(
        name,
        `Creating ${name}`,
        `create the volume on ${length === 1 ? '1 node' : `${length} nodes`}`,
      ),
    commands: (wish) => [createLine(wish)],
    withoutSecrets: withoutPasswords,
  },
)

export const removeVolumes = describeAction(
  z.object({
    kind: z.literal('volume.remove'),
    volumes: z
      .array(z.object({ node, name: z.string().min(1) }))
      .min(1)
      .max(2000),
    force: z.boolean().default(false),
  }),
  {
    parts: ({ volumes }) => parts('volume', ...volumes.map(({ name }) => name)),
    verb: () => 'Remove',
    words: ({ volumes, force }) => {
      const name = volumes.length === 1 ? (volumes[0]?.name ?? '') : `${volumes.length} volumes`
      return onVolume(name, `Removing ${name}`, force ? 'remove by force' : 'remove')
    },
    commands: ({ volumes, force }) =>
      volumes.map(({ name }) => shellLine(['docker', 'volume', 'rm', ...(force ? ['--force'] : []), name])),
  },
)

/** Changes a volume's options by creating a new volume and switching the services to it. */
export const migrateVolume = describeAction(
  z.object({
    kind: z.literal('volume.migrate'),
    volume: z.string().min(1),
    name: volumeName,
    ...made,
    /** Copies the data on each node that holds it. Only a preview may omit this: `false` confirms that the data stays behind. */
    copy: z.boolean().optional(),
    /** IDs of the nodes to copy from. If the new volume is a network share, data from several nodes would mix. */
    copyFrom: z.array(node).max(500).optional(),
    /** An image with a shell and cp. Required for `copy`. */
    image: z.string().trim().optional(),
    /** Scales the services to zero during the copy, so that nothing is written to the volume. */
    stopFirst: z.boolean().default(false),
    removeOld: z.boolean().default(false),
    /** Creates the last folders of a share's path if they do not exist. */
    createFolder: z.boolean().optional(),
    stackFile,
  }),
  {
    verb: () => 'Migrate',
    words: ({ volume, name }) => onVolume(volume, `Migrating ${volume} to ${name}`, `migrate to ${name}`),
    commands: (wish) => [
      createLine(wish),
      ...(wish.removeOld ? [shellLine(['docker', 'volume', 'rm', wish.volume])] : []),
    ],
    withoutSecrets: withoutPasswords,
  },
)

/** Adds a mount to a service. Without options, each node uses its existing volume or creates a local one. */
export const mountVolume = describeAction(
  z.object({
    kind: z.literal('volume.mount'),
    service,
    name: volumeName,
    target: containerPath,
    readOnly: z.boolean().default(false),
    ...made,
    options: volumeOptions.default({}),
    stackFile,
    acceptDataLoss,
  }),
  {
    verb: () => 'Mount a volume in',
    words: (wish) =>
      inService(
        wish.service,
        `Mounting ${wish.name} in ${wish.service}`,
        `mount ${wish.name} at ${wish.target}`,
      ),
    commands: (wish) => {
      const isPlain = wish.driver === 'local' && Object.keys(wish.options).length === 0
      const mount = csvFlag([
        ['type', 'volume'],
        ['source', wish.name],
        ['target', wish.target],
        ...(wish.readOnly ? [['readonly'] as const] : []),
        ...(isPlain ? [] : [['volume-driver', wish.driver] as const]),
        ...Object.entries(maskedOptions(wish.options)).map(
          ([key, value]) => ['volume-opt', `${key}=${value}`] as const,
        ),
        ...Object.entries(wish.labels).map(([key, value]) => ['volume-label', `${key}=${value}`] as const),
      ])
      return [shellLine(['docker', 'service', 'update', '--mount-add', mount, wish.service])]
    },
    withoutSecrets: withoutPasswords,
  },
)

/** Removes the mount at `target` from a service. The volume is not deleted. */
export const unmountVolume = describeAction(
  z.object({
    kind: z.literal('volume.unmount'),
    service,
    target: containerPath,
    stackFile: z.boolean().optional(),
    acceptDataLoss,
  }),
  {
    parts: (wish) => parts('service', wish.service),
    verb: () => 'Unmount a volume from',
    words: (wish) =>
      inService(
        wish.service,
        `Unmounting ${wish.target} from ${wish.service}`,
        `remove the mount at ${wish.target}`,
      ),
    commands: (wish) => [shellLine(['docker', 'service', 'update', '--mount-rm', wish.target, wish.service])],
  },
)
