// NFS and CIFS shares that back volumes: their settings, saved profiles and mount tests.
import { z } from 'zod'
import { appErrorData } from '../../errors.ts'

const server = z
  .string()
  .trim()
  .min(1, 'Enter the server’s name or address.')
  .max(255)
  .overwrite((host) => host.replace(/^\[(.*)\]$/, '$1'))
  .regex(
    /^[A-Za-z0-9._:-]+$/,
    'Enter a host name, an IP address, or a server and path such as nas:/srv/data.',
  )
/** Further mount options, as `mount -o` takes them. */
const extra = z
  .string()
  .trim()
  .max(1000)
  .regex(/^[^\s]*$/, 'Separate options with commas, without spaces.')
  .default('')

export const nfsVersions = ['3', '4', '4.1', '4.2'] as const
export const cifsVersions = ['2.0', '2.1', '3.0', '3.1.1'] as const

export const nfsShare = z.object({
  kind: z.literal('nfs'),
  server,
  /** A path on the server. With NFSv4, it is relative to the server’s root export. */
  path: z
    .string()
    .trim()
    .min(1, 'Enter the exported path.')
    .max(1000)
    .regex(/^\//, 'The export path must start with /.'),
  /** Docker does not negotiate the NFS version, so `auto` selects NFSv4, which most servers support. */
  version: z
    .enum(['auto', ...nfsVersions])
    .default('auto')
    .transform((version) => (version === 'auto' ? '4' : version)),
  readOnly: z.boolean().default(false),
  /**
   * If the server is unreachable, a `soft` mount makes file operations fail, and a `hard` mount makes them
   * wait.
   */
  retry: z.enum(['hard', 'soft']).default('hard'),
  extra,
})
export const cifsShare = z.object({
  kind: z.literal('cifs'),
  server,
  share: z
    .string()
    .trim()
    .min(1, 'Enter the share’s name.')
    .max(255)
    .transform((name) => name.replace(/^\/+/, '')),
  /** Empty for guest access. In a name such as `ACME\web`, the prefix `ACME` is the default for `domain`. */
  user: z.string().trim().max(255).default(''),
  domain: z.string().trim().max(255).default(''),
  version: z.enum(['auto', ...cifsVersions]).default('auto'),
  readOnly: z.boolean().default(false),
  extra,
})
export const share = z.discriminatedUnion('kind', [nfsShare, cifsShare])
export type Share = z.infer<typeof share>
export type ShareInput = z.input<typeof share>

/** The raw password. `passwordOption` escapes its commas for use as a mount option. */
export const sharePassword = z
  .string()
  .max(1000)
  .regex(/^[^\n]*$/, 'The password cannot contain line breaks.')

/** Matches `//server/share` and `server:/path`. */
export const SHARE_LOCATION = /^(?:\/\/([\w.:-]+)(\/[^/].*)|\[?([\w.:-]+?)\]?:(\/(?!\/).*))$/

export const shareMove = z.object({
  name: z.string().min(1).max(255),
  /** Defaults to the current location, which remounts the volume. */
  location: z
    .string()
    .trim()
    .max(1300)
    .regex(SHARE_LOCATION, 'Enter a server and a path, such as nas:/srv/data or //nas/team.')
    .optional(),
  /** Replaces the driver option `o`. `password=…` stands for the current password. */
  mountOptions: z.string().trim().max(2000).optional(),
})
export type ShareMove = z.infer<typeof shareMove>

/** A saved share. Its password is stored separately, encrypted, and never returned. */
export const shareProfile = z.object({
  id: z.string(),
  name: z.string(),
  share,
  /** `session` means that the password is lost when Swarmdeck exits. */
  password: z.enum(['none', 'saved', 'session', 'missing']),
})
export type ShareProfile = z.infer<typeof shareProfile>

/**
 * The result of testing a share on one node:
 * - `read-only`: the share is mounted and readable, but not writable.
 * - `no-client`: the node cannot mount this type of share.
 * - `silent`: the server's port is not responding.
 * - `no-image`: the test image is unavailable.
 */
export const mountOutcome = z.enum([
  'ok',
  'read-only',
  'denied',
  'no-such-export',
  'no-such-server',
  'refused',
  'unreachable',
  'silent',
  'wrong-version',
  'wrong-options',
  'no-client',
  'no-space',
  'not-writable',
  'not-readable',
  'damaged',
  'no-image',
  'not-tried',
  'failed',
])
export type MountOutcome = z.infer<typeof mountOutcome>

export const shareTestLine = z.object({
  nodeId: z.string(),
  hostname: z.string(),
  state: z.enum(['waiting', 'running', 'done']),
  /** Null until the test is done. */
  outcome: mountOutcome.nullable(),
  /** The result in plain language, as one sentence without the final period. */
  plain: z.string(),
  /** The original message from Docker or the system, with passwords removed. */
  engine: z.string().nullable(),
  /** Measured by writing 16 MiB and flushing it to the server. */
  writeBytesPerSecond: z.number().nullable(),
  /** The median of five small synchronous writes. */
  latencyMs: z.number().nullable(),
  /** True if an NFS share works, but root cannot change file ownership. */
  rootSquash: z.boolean().optional(),
})
export type ShareTestLine = z.infer<typeof shareTestLine>

/** A suggested fix for a path that the server does not recognize. */
export const shareFix = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('create-folder'), parent: z.string(), folder: z.string() }),
  z.object({ kind: z.literal('use-nfs3') }),
])
export type ShareFix = z.infer<typeof shareFix>

/** The progress of a share test across nodes. */
export const shareTest = z.object({
  /** The current activity or the outcome: one sentence, without the final period. */
  detail: z.string(),
  ended: z.boolean(),
  lines: z.array(shareTestLine),
  /** Anything that could not be cleaned up, and why. */
  leftBehind: z.array(z.string()),
  /** Set if the test as a whole could not run. */
  error: appErrorData.nullable(),
  fix: shareFix.optional(),
})
export type ShareTest = z.infer<typeof shareTest>

/** The output of `showmount -e`, and the node that ran it. */
export const exportList = z.object({
  hostname: z.string(),
  exports: z.array(z.object({ path: z.string(), clients: z.string() })),
})
export type ExportList = z.infer<typeof exportList>

/** A share that is mounted on one node, as of its last check. */
export const mountedShare = z.object({
  nodeId: z.string(),
  /** For example, `10.0.0.5:/srv/data` or `//files/team`. */
  address: z.string(),
  server: z.string(),
  volumes: z.array(z.string()),
  readOnly: z.boolean(),
  /** Why the share is not responding. Null if the share is responding. */
  problem: z.string().nullable(),
  /** True if the server responds, but no longer knows the mounted folder. */
  isStale: z.boolean().optional(),
  /** Null if the share is not responding or Swarmdeck has no root access on the node. */
  totalBytes: z.number().nullable(),
  freeBytes: z.number().nullable(),
})
export type MountedShare = z.infer<typeof mountedShare>

type ShareSpace = Pick<MountedShare, 'totalBytes' | 'freeBytes'>

export const NEARLY_FULL_PERCENT = 90
/**
 * A share with at least this much free space is never reported as nearly full, regardless of the percentage
 * in use.
 */
export const PLENTY_FREE_BYTES = 100 * 1024 ** 3

export const usedPercent = ({ totalBytes, freeBytes }: ShareSpace): number =>
  !totalBytes || freeBytes === null ? 0 : Math.floor((100 * (totalBytes - freeBytes)) / totalBytes)

export const isNearlyFull = (space: ShareSpace): boolean =>
  usedPercent(space) >= NEARLY_FULL_PERCENT && (space.freeBytes ?? 0) < PLENTY_FREE_BYTES
