// Images on a cluster's nodes, and Docker's other disk usage.
import { z } from 'zod'
import { appErrorData } from '../../errors.ts'
import { nodeReadStatus } from '../data/volume.ts'

const bytes = z.number().min(0)

/**
 * Why an image must be kept on a node:
 * - `running`: a container uses the image.
 * - `starting`: a task is about to use the image and may still be pulling it.
 * - `present`: it is a service's current image, so any node may need it.
 * - `previous`: it is a service's previous image, so any node may need it for a rollback.
 */
export const imageUse = z.object({
  kind: z.enum(['running', 'starting', 'present', 'previous']),
  /** The service name, or the container name for a standalone container. */
  name: z.string(),
})
export type NodeImageUse = z.infer<typeof imageUse>

/** A stopped container still holds on to its image, logs and writable layer. */
export const stoppedContainer = z.object({
  id: z.string(),
  name: z.string(),
  /**
   * Null for a standalone container. Unlike a task's container, a standalone container may be started again.
   */
  service: z.string().nullable(),
  /** Null if unknown. */
  endedAt: z.string().nullable(),
  sizeBytes: bytes,
})
export type StoppedContainer = z.infer<typeof stoppedContainer>

/** One image on one node. */
export const nodeImage = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  id: z.string(),
  /** Tags and digests on this node, such as `nginx:1.27` and `nginx@sha256:…`. Empty for a dangling image. */
  references: z.array(z.string()),
  sizeBytes: bytes,
  /** The size of the layers that no other image shares. Removing the image frees this much. */
  ownBytes: bytes,
  createdAt: z.string().nullable(),
  needs: z.array(imageUse),
  /** IDs of the stopped containers that use the image. */
  endedContainers: z.array(z.string()),
  /** When a task was last seen using the image on any node. Null if never. */
  lastUsedAt: z.string().nullable(),
  /** False if no registry is known to have the image, for example because it was built or loaded locally. */
  pulled: z.boolean(),
})
export type NodeImage = z.infer<typeof nodeImage>

/** One image, with the information from all nodes combined. */
export const image = z.object({
  /** The image's digest, or its ID if it has no digest. */
  id: z.string(),
  /** For example, `nginx:1.27`. Falls back to `nginx@sha256:…`, then to the short ID. */
  name: z.string(),
  tagged: z.boolean(),
  /** The image's other tags, besides `name`. */
  otherNames: z.array(z.string()),
  sizeBytes: bytes,
  createdAt: z.string().nullable(),
  on: z.array(nodeImage),
})
export type Image = z.infer<typeof image>

const buildCacheEntry = z.object({
  /** Without the data that an image also holds. */
  sizeBytes: bytes,
  /** Null if a build is using the entry. */
  lastUsedAt: z.string().nullable(),
  /** True if `docker builder prune` removes the entry only with `--all`. */
  needsAll: z.boolean(),
})

/** Docker's disk usage on one node. */
export const nodeSpace = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  /** The total for all images, counting shared layers once. */
  imageBytes: bytes,
  containers: z.array(stoppedContainer),
  buildCache: z.array(buildCacheEntry),
  /** Local networks with no attached containers. */
  networks: z.array(z.object({ id: z.string(), name: z.string(), createdAt: z.string().nullable() })),
  /** Volumes that no container or service uses. Sizes are null unless they were requested. */
  volumes: z.array(z.object({ name: z.string(), sizeBytes: bytes.nullable() })),
})
export type NodeSpace = z.infer<typeof nodeSpace>

export const imageInventory = z.object({
  nodes: z.array(nodeReadStatus),
  images: z.array(image),
  /** Includes only the nodes that have responded. */
  spaces: z.array(nodeSpace),
  /** Whether the sizes of volumes were counted. */
  sized: z.boolean(),
  asOf: z.iso.datetime(),
  ended: z.boolean(),
})
export type ImageInventory = z.infer<typeof imageInventory>

/** The result of checking a registry for updates to a tag. */
export const newerTag = z.object({
  /** For example, `nginx:1.27`. */
  image: z.string(),
  /** The newest tag that has the same format as the current tag. Null if the current tag is the newest. */
  tag: z.string().nullable(),
  step: z.enum(['patch', 'minor', 'major']).nullable(),
  /** The digest that the current tag now points to. Null if the registry did not report it. */
  digest: z.string().nullable(),
  lookedUpAt: z.iso.datetime(),
  /** Null if the lookup succeeded. */
  error: appErrorData.nullable(),
})
export type NewerTag = z.infer<typeof newerTag>
