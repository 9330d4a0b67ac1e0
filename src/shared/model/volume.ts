// Volumes: each belongs to one node; those of one name are one thing to their services.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'
import { mountedShare } from './share.ts'

/** A container that has the volume, on the volume’s own node. */
export const volumeUser = z.object({
  container: z.string(),
  /** Without the leading slash. */
  name: z.string(),
  /** The service whose task it is, or null. */
  service: z.string().nullable(),
  running: z.boolean(),
  /** The path in the container. Only for anonymous volumes. */
  target: z.string().optional(),
})

/** One volume on one node. */
export const nodeVolume = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  driver: z.string(),
  /** Driver options, passwords left out. */
  options: z.record(z.string(), z.string()),
  labels: z.record(z.string(), z.string()),
  mountpoint: z.string(),
  createdAt: z.string().nullable(),
  /** Only where sizes were asked for and the node told it. */
  sizeBytes: z.number().nullable(),
  users: z.array(volumeUser),
})
export type NodeVolume = z.infer<typeof nodeVolume>

/** A service whose spec mounts the volume. */
export const volumeService = z.object({
  id: z.string(),
  name: z.string(),
  stack: z.string().nullable(),
  target: z.string(),
  readOnly: z.boolean(),
  /** The options that its tasks create the volume with where it is not there yet; passwords left out. */
  options: z.record(z.string(), z.string()),
})
export type VolumeService = z.infer<typeof volumeService>

/** A mount that a task of one of its services failed at. */
export const volumeFailure = z.object({
  service: z.string(),
  hostname: z.string().nullable(),
  at: z.string(),
  plain: z.string(),
  engine: z.string(),
})
export type VolumeFailure = z.infer<typeof volumeFailure>

/** The same, with the volume it was about. */
export const failedMount = volumeFailure.extend({ volume: z.string() })
export type FailedMount = z.infer<typeof failedMount>

/** All volumes of one name. Anonymous ones have a name of 64 hexadecimal digits. */
export const volume = z.object({
  name: z.string(),
  anonymous: z.boolean(),
  stack: z.string().nullable(),
  /** What it is made of, as in `nfs`, `cifs`, `local`, else the driver’s name. */
  kind: z.string(),
  on: z.array(nodeVolume),
  services: z.array(volumeService),
  /** Keys whose values differ from node to node; `driver` and `password` among them. */
  differs: z.array(z.string()),
  /** Those that a service would create it with otherwise than a node has it. */
  drifted: z.array(z.string()),
  failures: z.array(volumeFailure),
  /** The size and free space of a mounted share, as of its last check. */
  space: mountedShare.pick({ totalBytes: true, freeBytes: true }).optional(),
  /** Why its share is not responding, as of the last check. */
  shareProblem: z.string().optional(),
})
export type Volume = z.infer<typeof volume>

/** How reading one node went. */
export const nodeReading = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  state: z.enum(['waiting', 'read', 'failed']),
  /** Why it could not be read; null otherwise. */
  error: appErrorData.nullable(),
})
export type NodeReading = z.infer<typeof nodeReading>

export const volumesReading = z.object({
  nodes: z.array(nodeReading),
  volumes: z.array(volume),
  /** Whether sizes were asked for. */
  sized: z.boolean(),
  ended: z.boolean(),
})
export type VolumesReading = z.infer<typeof volumesReading>
