// Pending operating system updates of a node.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'

const packageUpdate = z.object({ name: z.string(), version: z.string(), security: z.boolean() })
export type PackageUpdate = z.infer<typeof packageUpdate>

const pendingUpdates = z.object({
  packageManager: z.enum(['apt', 'dnf']),
  packages: z.array(packageUpdate),
  rebootRequired: z.boolean(),
  /** An earlier installation left packages unconfigured. */
  incomplete: z.boolean(),
  /** The package sources point to a newer release of the distribution. */
  newRelease: z.boolean(),
  /** The new major version of Docker in `packages`, if there is one. */
  dockerMajor: z.number().int().nullable(),
  runsSwarmdeck: z.boolean(),
})
export type PendingUpdates = z.infer<typeof pendingUpdates>

export const nodeUpdates = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  engineVersion: z.string(),
  checkedAt: z.iso.datetime(),
  /** Null if the check failed or the node is not supported. `error` is set only if the check failed. */
  pending: pendingUpdates.nullable(),
  error: appErrorData.nullable(),
})
export type NodeUpdates = z.infer<typeof nodeUpdates>

export const UNSUPPORTED_REASON = 'updates need an SSH connection, and apt or dnf'
