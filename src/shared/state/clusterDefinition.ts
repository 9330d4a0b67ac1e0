// A cluster definition holds the configuration needed to recreate a swarm or a stack. It does not include
// volume or database data.
// New fields must be optional. Any other change requires a new `format`.
import { z } from 'zod'
import { transferredRevision } from './alwaysOn.ts'
import { dataKind } from '../storage/backup.ts'
import { definitionGap } from '../storage/clusterDefinitionManifest.ts'
import { registrySecret } from '../model/containers/registry.ts'

const strings = z.record(z.string(), z.string())

/**
 * A backed-up Docker object. `spec` is the request body that recreates it. The original `id` is kept because
 * saved service specs refer to the object by ID.
 */
const savedObject = z.object({
  id: z.string(),
  name: z.string(),
  stack: z.string().nullable(),
  spec: z.record(z.string(), z.unknown()),
})
export type SavedObject = z.infer<typeof savedObject>

const savedNode = z.object({
  id: z.string(),
  hostname: z.string(),
  role: z.enum(['manager', 'worker']),
  availability: z.string(),
  address: z.string(),
  os: z.string(),
  architecture: z.string(),
  labels: strings,
})
export type SavedNode = z.infer<typeof savedNode>

/**
 * A backed-up service. Apps, their databases and Traefik need no separate entries, because each is a service
 * that stores its settings in labels.
 */
const savedService = savedObject.extend({
  /** The nodes that had a task of the service. */
  nodeIds: z.array(z.string()),
})
export type SavedService = z.infer<typeof savedService>

/**
 * `value` is the secret in base64. It is null if the secret value was not backed up or comes from a secret
 * driver.
 */
const savedSecret = savedObject.extend({ value: z.string().nullable() })
export type SavedSecret = z.infer<typeof savedSecret>

/** One volume on one node. `options` includes passwords, which data backup manifests omit. */
const savedVolume = z.object({
  name: z.string(),
  nodeId: z.string(),
  driver: z.string(),
  options: strings,
  labels: strings,
})
export type SavedVolume = z.infer<typeof savedVolume>

/** What a node reported about a host path that a service mounts. `owner` is `UID:GID`, and `mode` is octal. */
const savedHostPath = z.object({
  path: z.string(),
  nodeId: z.string().exactOptional(),
  kind: z.enum(['folder', 'file', 'special']),
  realPath: z.string(),
  fileSystem: z.string().nullable(),
  attributes: z.object({ owner: z.string(), mode: z.string() }).exactOptional(),
})
export type SavedHostPath = z.infer<typeof savedHostPath>

const savedData = z.object({
  dataId: z.string(),
  kind: dataKind,
  /** The name of the volume or database service. */
  name: z.string(),
  services: z.array(z.string()),
  /** The volume or host path that held the data. Null for a database that had neither. */
  volume: z.string().nullable(),
  nodeId: z.string().nullable(),
  /** The path of the backup's manifest at the same destination. Null if the data has no backup. */
  backup: z.string().nullable(),
})
export type SavedData = z.infer<typeof savedData>

/** An image that cannot be pulled, because it is not in any registry. */
const savedImage = z.object({
  /** The image reference, as it appears in the service specs. */
  image: z.string(),
  services: z.array(z.string()),
  /**
   * The archive from `docker save`. The image is saved by ID, so the archive has no tags. Null if the image
   * was not saved.
   */
  archive: z.object({ imageId: z.string(), path: z.string(), storedBytes: z.number() }).nullable(),
})
export type SavedImage = z.infer<typeof savedImage>

export const clusterDefinition = z.object({
  format: z.literal(1),
  cluster: z.string(),
  swarmId: z.string(),
  /** Null for the whole cluster. A stack's definition includes the external objects that its services use. */
  stack: z.string().nullable(),
  createdAt: z.iso.datetime(),
  nodes: z.array(savedNode),
  /**
   * The swarm-scoped networks. The ingress network and predefined networks, such as `host`, are included if a
   * service spec refers to them.
   */
  networks: z.array(savedObject),
  configs: z.array(savedObject),
  secrets: z.array(savedSecret),
  volumes: z.array(savedVolume),
  hostPaths: z.array(savedHostPath).optional(),
  services: z.array(savedService),
  /**
   * Each stack's revisions, oldest first, with their files, variables and Git sources. A stack that was
   * deployed with the Docker CLI has no revisions.
   */
  stacks: z.array(z.object({ name: z.string(), revisions: z.array(transferredRevision) })),
  /**
   * Automation rules. They are only loosely validated here, because a rule from another release may use
   * unknown action kinds. Parse each rule with `automationRule` before using it.
   */
  rules: z.array(z.looseObject({ id: z.string(), name: z.string() })),
  /**
   * `registries`, `gitServers` and `buildSecrets` are filled only if the user chose to back up secret values.
   */
  registries: z.array(z.object({ server: z.string(), username: z.string(), secret: registrySecret })),
  /** `credentials` has the form `USER:TOKEN`. */
  gitServers: z.array(z.object({ server: z.string(), credentials: z.string() })),
  buildSecrets: z.array(z.object({ app: z.string(), values: strings })),
  data: z.array(savedData),
  images: z.array(savedImage),
  /** Everything that was known to be missing when the definition was saved. */
  gaps: z.array(definitionGap),
})
export type ClusterDefinition = z.infer<typeof clusterDefinition>
