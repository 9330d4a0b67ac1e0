// Actions on volumes. Passwords in driver options are masked wherever they are shown or logged.
import { z } from 'zod'
import { hasMovableData } from '../model/swarm/service.ts'
import { containerPath, labels } from '../services/serviceSpec.ts'
import { csvFlag, shellLine } from '../text/shellQuote.ts'
import { maskOptionValue, maskOptions } from '../storage/volumeOptions.ts'
import { toStackResources } from '../access/stackScope.ts'
import { acceptDataLoss, acceptOutage, describeAction, labelsFor } from './describeAction.ts'
import { noCopy } from '../services/serviceChange.ts'
import { shareMove } from '../model/data/networkShare.ts'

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
const volumeFields = {
  driver: z.string().trim().min(1).default('local'),
  options: volumeOptions,
  labels: labels.default({}),
  /**
   * Identifies a saved network share. If `options` contains a masked password (`password=…`), the share's
   * saved password is used instead.
   */
  profile: z.string().optional(),
}
/** Also writes the change to the affected stack files, so that the next deploy does not revert it. */
const stackFile = z.boolean().default(true)
const newFolder = {
  /** Creates the volume's folder on the network share if it does not exist. */
  createFolder: z.boolean().optional(),
  /** The image that tests the share and creates the folder. It needs a shell. Defaults to BusyBox. */
  image: z.string().trim().min(1).max(512).optional(),
}
type Options = Readonly<Record<string, string>>

const onVolume = labelsFor('volume')
const onService = labelsFor('service')
const withoutPasswords = <T extends { readonly options: Record<string, string> }>(request: T): T => ({
  ...request,
  options: maskOptions(request.options),
})

const volumeCreateCommand = (volume: {
  name: string
  driver: string
  options: Options
  labels: Options
}): string =>
  shellLine([
    'docker',
    'volume',
    'create',
    '--driver',
    volume.driver,
    ...Object.entries(maskOptions(volume.options)).flatMap(([key, value]) => ['--opt', `${key}=${value}`]),
    ...Object.entries(volume.labels).flatMap(([key, value]) => ['--label', `${key}=${value}`]),
    volume.name,
  ])

/** Connects to each of the given nodes and creates the volume there. */
export const createVolume = describeAction(
  z.object({
    kind: z.literal('volume.create'),
    name: volumeName,
    nodes: z.array(node).min(1).max(500),
    ...volumeFields,
    ...newFolder,
  }),
  {
    verb: () => 'Create',
    labels: ({ name, nodes: { length } }) =>
      onVolume(
        name,
        `Creating ${name}`,
        `create the volume on ${length === 1 ? '1 node' : `${length} nodes`}`,
      ),
    commands: (action) => [volumeCreateCommand(action)],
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
    resources: ({ volumes }) => toStackResources('volume', ...volumes.map(({ name }) => name)),
    verb: () => 'Remove',
    labels: ({ volumes, force }) => {
      const names = [...new Set(volumes.map((each) => each.name))]
      const name = names.length === 1 ? (names[0] ?? '') : `${volumes.length} volumes`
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
    acceptDataLoss,
    volume: z.string().min(1),
    name: volumeName,
    ...volumeFields,
    /**
     * Whether to copy the data to the new volume. There is no default, so that data is never left behind by
     * accident. The field may be omitted only when the action is previewed.
     */
    copy: z.boolean().optional(),
    /**
     * IDs of the nodes to copy from. If the volume has different data on several nodes, copying all of it to
     * one network share would mix the data. Use this field to choose the node with the correct data.
     */
    copyFrom: z.array(node).max(500).optional(),
    /**
     * The image of the container that copies the data. It needs a shell and `cp`. Required if `copy` is true.
     */
    image: z.string().trim().optional(),
    /** Scales the services to zero during the copy, so that nothing is written to the volume. */
    stopFirst: z.boolean().default(false),
    removeOld: z.boolean().default(false),
    /** Creates the target folder on the network share if it does not exist. */
    createFolder: z.boolean().optional(),
    /** Copies even if the target folder is or contains the folder of another volume. */
    allowOverlap: z.boolean().optional(),
    /** The names of services that lose their pin. The volume must be their last local data. */
    unpin: z.array(z.string().min(1)).max(500).optional(),
    stackFile,
  }),
  {
    verb: () => 'Migrate',
    labels: ({ volume, name }) => onVolume(volume, `Migrating ${volume} to ${name}`, `migrate to ${name}`),
    commands: (action) => [
      volumeCreateCommand(action),
      ...(action.removeOld ? [shellLine(['docker', 'volume', 'rm', action.volume])] : []),
    ],
    withoutSecrets: withoutPasswords,
  },
)

/**
 * Recreates NFS or CIFS volumes on every node, at a new location or at the same one. It takes several volumes,
 * because a service cannot start while any of its volumes points to a dead server.
 */
export const relocateVolumes = describeAction(
  z.object({
    kind: z.literal('volume.relocate'),
    acceptDataLoss,
    volumes: z
      .array(shareMove)
      .min(1)
      .max(200)
      .refine((all) => new Set(all.map(({ name }) => name)).size === all.length, 'List each volume once.'),
    /** Continues even if a new location is empty and the old one may have files. */
    allowEmpty: z.boolean().optional(),
    /** The image that tests the new locations. It needs a shell. Defaults to BusyBox. */
    image: z.string().trim().min(1).max(512).optional(),
    stackFile,
  }),
  {
    // `resources` is omitted on purpose: the action stops the services of every stack that uses the volumes.
    verb: ({ volumes }) => (volumes.some(({ location }) => location) ? 'Change location of' : 'Remount'),
    labels: ({ volumes }) => {
      const name = volumes.length === 1 ? (volumes[0]?.name ?? '') : `${volumes.length} volumes`
      const locations = volumes.flatMap(({ location }) => location ?? []).join(', ')
      return locations === ''
        ? onVolume(name, `Remounting ${name}`, 'remount')
        : onVolume(name, `Changing the location of ${name}`, `change the location to ${locations}`)
    },
    commands: () => [],
    withoutSecrets: (action) => ({
      ...action,
      volumes: action.volumes.map((each) =>
        each.mountOptions === undefined
          ? each
          : { ...each, mountOptions: maskOptionValue(each.mountOptions) },
      ),
    }),
  },
)

/** Moves a service and its local data to another node, along with the services that share that data. */
export const moveService = describeAction(
  z.object({
    kind: z.literal('service.move'),
    acceptDataLoss,
    service,
    node: node.max(256),
    /**
     * The image for the temporary containers that copy the data. Defaults to the service's image if that has
     * the required programs, and to BusyBox otherwise.
     */
    image: z.string().trim().max(512).optional(),
    stackFile,
  }),
  {
    offers: [
      {
        on: 'service',
        label: 'Move',
        keywords: 'migrate relocate transfer',
        toAction: (each) =>
          hasMovableData(each) ? { kind: 'service.move', service: each.name, node: '' } : null,
      },
    ],
    // `resources` is omitted on purpose, so stack-scoped tokens cannot run this action. The action also moves
    // every service that shares the volumes, and those services may belong to other stacks.
    verb: () => 'Move',
    labels: (action) =>
      onService(
        action.service,
        `Moving ${action.service} to ${action.node}`,
        `move to ${action.node} with its data`,
      ),
    commands: () => [],
  },
)

export const MAX_PINS = 200
/** `node` is a node's ID. */
const pins = z
  .array(z.object({ service, node: node.max(256) }))
  .min(1)
  .max(MAX_PINS)
type Pins = { readonly pins: z.infer<typeof pins> }

const describePins = (verb: string) => ({
  resources: (action: Pins) => toStackResources('service', ...action.pins.map((each) => each.service)),
  verb: () => verb,
  labels: (action: Pins) => {
    const names = action.pins.map((each) => each.service).join(', ')
    if (action.pins.length === 1) return onService(names, `${verb}ning ${names}`, verb.toLowerCase())
    const subject = `${action.pins.length} services`
    return labelsFor('cluster')(subject, `${verb}ning ${subject}`, `${verb.toLowerCase()} ${names}`)
  },
  commands: () => [],
})

/** Pins each service to the node that it runs on, or returns it to the node on which it left its data. */
export const pinServices = describeAction(
  z.object({
    kind: z.literal('service.pin'),
    pins,
    /** Skips a service that has left its data, instead of choosing a copy for it. */
    inPlace: z.boolean().optional(),
  }),
  describePins('Pin'),
)

export const unpinServices = describeAction(
  z.object({ kind: z.literal('service.unpin'), pins, acceptDataLoss }),
  describePins('Unpin'),
)

/**
 * Mounts a volume in a service. If no driver options are given, each node uses its existing volume of that
 * name, or creates a local volume.
 */
export const mountVolume = describeAction(
  z.object({
    kind: z.literal('volume.mount'),
    service,
    name: volumeName,
    target: containerPath,
    readOnly: z.boolean().default(false),
    noCopy,
    ...volumeFields,
    ...newFolder,
    options: volumeOptions.default({}),
    stackFile,
    acceptDataLoss,
    acceptOutage,
  }),
  {
    isRollout: true,
    verb: () => 'Mount a volume in',
    labels: (action) =>
      onService(
        action.service,
        `Mounting ${action.name} in ${action.service}`,
        `mount ${action.name} at ${action.target}`,
      ),
    commands: (action) => {
      const isPlain = action.driver === 'local' && Object.keys(action.options).length === 0
      const mount = csvFlag([
        ['type', 'volume'],
        ['source', action.name],
        ['target', action.target],
        ...(action.readOnly ? [['readonly'] as const] : []),
        ...(action.noCopy === true ? [['volume-nocopy'] as const] : []),
        ...(isPlain ? [] : [['volume-driver', action.driver] as const]),
        ...Object.entries(maskOptions(action.options)).map(
          ([key, value]) => ['volume-opt', `${key}=${value}`] as const,
        ),
        ...Object.entries(action.labels).map(([key, value]) => ['volume-label', `${key}=${value}`] as const),
      ])
      return [shellLine(['docker', 'service', 'update', '--mount-add', mount, action.service])]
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
    acceptOutage,
  }),
  {
    resources: (action) => toStackResources('service', action.service),
    isRollout: true,
    verb: () => 'Unmount a volume from',
    labels: (action) =>
      onService(
        action.service,
        `Unmounting ${action.target} from ${action.service}`,
        `remove the mount at ${action.target}`,
      ),
    commands: (action) => [
      shellLine(['docker', 'service', 'update', '--mount-rm', action.target, action.service]),
    ],
  },
)

export const storageDescriptions = [
  createVolume,
  removeVolumes,
  migrateVolume,
  relocateVolumes,
  moveService,
  pinServices,
  unpinServices,
  mountVolume,
  unmountVolume,
] as const
