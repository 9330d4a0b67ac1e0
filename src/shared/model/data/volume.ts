// Each Docker volume is local to one node, but services refer to volumes only by name. Volumes that have the
// same name on different nodes are therefore grouped together.
import { z } from 'zod'
import { appErrorData } from '../../errors.ts'
import { mountedShare } from './networkShare.ts'

/** A container that mounts the volume. */
export const volumeUser = z.object({
  container: z.string(),
  /** The container's name, without Docker's leading slash. */
  name: z.string(),
  /** Null for a standalone container. */
  service: z.string().nullable(),
  running: z.boolean(),
  /** The mount path in the container. Set only for anonymous volumes. */
  target: z.string().optional(),
})

/** One volume on one node. */
export const nodeVolume = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  driver: z.string(),
  /** Driver options, without passwords. */
  options: z.record(z.string(), z.string()),
  labels: z.record(z.string(), z.string()),
  mountpoint: z.string(),
  createdAt: z.string().nullable(),
  /** Null if the caller did not request sizes, or if the node did not report the size. */
  sizeBytes: z.number().nullable(),
  users: z.array(volumeUser),
  /** True if the services that mount the volume have their current data on another node. */
  isOld: z.boolean().optional(),
})
export type NodeVolume = z.infer<typeof nodeVolume>

/** A service whose spec mounts the volume. */
export const volumeService = z.object({
  id: z.string(),
  name: z.string(),
  stack: z.string().nullable(),
  target: z.string(),
  readOnly: z.boolean(),
  /** The driver options that Docker uses if it has to create the volume. Passwords are removed. */
  options: z.record(z.string(), z.string()),
})
export type VolumeService = z.infer<typeof volumeService>

/** A task's failure to mount the volume. */
export const volumeFailure = z.object({
  service: z.string(),
  hostname: z.string().nullable(),
  at: z.string(),
  plain: z.string(),
  engine: z.string(),
})
export type VolumeFailure = z.infer<typeof volumeFailure>

export const failedMount = volumeFailure.extend({ volume: z.string() })
export type FailedMount = z.infer<typeof failedMount>

/**
 * Groups the volumes that share a name on different nodes. An anonymous volume's name is 64 hexadecimal
 * digits.
 */
export const volume = z.object({
  name: z.string(),
  anonymous: z.boolean(),
  stack: z.string().nullable(),
  /** `nfs`, `cifs`, `local`, or the name of another driver. */
  kind: z.string(),
  on: z.array(nodeVolume),
  /**
   * The IDs of the nodes that hold the current data, or may hold it. A node that is not in `on` is unreachable or has
   * lost its copy. Empty if nothing uses the volume.
   */
  liveNodes: z.array(z.string()).optional(),
  services: z.array(volumeService),
  /** Option keys whose values differ between nodes. Can include `driver` and `password`. */
  differs: z.array(z.string()),
  /** Option keys whose values differ between a service's spec and the existing volume on a node. */
  drifted: z.array(z.string()),
  failures: z.array(volumeFailure),
  /** If the volume is a network share, its size and free space at the last check. */
  space: mountedShare.pick({ totalBytes: true, freeBytes: true }).optional(),
  /** Why the volume's network share did not respond to the last check. */
  shareProblem: z.string().optional(),
  /** True if the problem is a stale file handle. */
  isStale: z.boolean().optional(),
})
export type Volume = z.infer<typeof volume>

/** The driver options of the copy that is in use, or else those in a service's spec. */
export const getVolumeOptions = ({ on, services }: Volume): Readonly<Record<string, string>> =>
  on.find(({ isOld }) => isOld !== true)?.options ?? services[0]?.options ?? {}

/** The targets of `volume.remove` that remove the volume from every reachable node. */
export const listCopies = ({ name, on }: Volume) => on.map(({ nodeId }) => ({ node: nodeId, name }))

export const nodeReadStatus = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  state: z.enum(['waiting', 'read', 'failed']),
  /** Set if the node could not be read. */
  error: appErrorData.nullable(),
})
export type NodeReadStatus = z.infer<typeof nodeReadStatus>

export const volumeInventory = z.object({
  nodes: z.array(nodeReadStatus),
  volumes: z.array(volume),
  /** Whether sizes were requested. */
  sized: z.boolean(),
  ended: z.boolean(),
})
export type VolumeInventory = z.infer<typeof volumeInventory>
