// A share on the network that volumes are made of: NFS or CIFS. What is asked for, profiles of it, and the test on nodes.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'

const server = z
  .string()
  .trim()
  .min(1, 'Enter the server’s name or address.')
  .max(255)
  .overwrite((host) => host.replace(/^\[(.*)\]$/, '$1'))
  .regex(/^[A-Za-z0-9._:-]+$/, 'Enter a host name, an IP address, or a whole address such as nas:/srv/data.')
/** Further mount options, as `mount -o` takes them. */
const extra = z
  .string()
  .trim()
  .max(1000)
  .regex(/^[^\s]*$/, 'Options are separated by commas, without spaces.')
  .default('')

export const nfsVersions = ['3', '4', '4.1', '4.2'] as const
export const cifsVersions = ['2.0', '2.1', '3.0', '3.1.1'] as const

export const nfsShare = z.object({
  kind: z.literal('nfs'),
  server,
  /** A path on the server; with version 4 it begins at the server’s root export. */
  path: z
    .string()
    .trim()
    .min(1, 'Enter the exported path.')
    .max(1000)
    .regex(/^\//, 'An export is a path and begins with a slash.'),
  /** An engine mounts by itself, and so does not find out what both sides speak; `auto` is what most servers do. */
  version: z
    .enum(['auto', ...nfsVersions])
    .default('auto')
    .transform((version) => (version === 'auto' ? '4' : version)),
  readOnly: z.boolean().default(false),
  /** `soft` gives an error to the program where the server is away; `hard` lets it wait. */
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
  /** Empty: as a guest. `ACME\web` names the domain too, where `domain` is empty. */
  user: z.string().trim().max(255).default(''),
  domain: z.string().trim().max(255).default(''),
  version: z.enum(['auto', ...cifsVersions]).default('auto'),
  readOnly: z.boolean().default(false),
  extra,
})
export const share = z.discriminatedUnion('kind', [nfsShare, cifsShare])
export type Share = z.infer<typeof share>
export type ShareInput = z.input<typeof share>

/** With its commas as they are: `passwordOption` makes a mount option of it. */
export const sharePassword = z
  .string()
  .max(1000)
  .regex(/^[^\n]*$/, 'A password of a mount option cannot hold a line break.')

/** A share with a name, to use again. Its password is kept apart, sealed, and never sent back. */
export const shareProfile = z.object({
  id: z.string(),
  name: z.string(),
  share,
  /** `session`: it is gone when Swarmdeck ends. */
  password: z.enum(['none', 'saved', 'session', 'missing']),
})
export type ShareProfile = z.infer<typeof shareProfile>

/**
 * How a node fared. `read-only`: mounted and read, but nothing can be written. `no-client`: its system cannot mount such
 * a share. `silent`: nothing answers at the server’s port. `no-image`: the test’s image cannot be had there.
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
  /** null until it is done. */
  outcome: mountOutcome.nullable(),
  /** One sentence without its full stop. */
  plain: z.string(),
  /** The engine’s or the system’s own words, passwords left out. */
  engine: z.string().nullable(),
  /** Bytes a second, 16 MiB written through to the server. */
  writeBytesPerSecond: z.number().nullable(),
  /** Of one small write through to the server; the median of five. */
  latencyMs: z.number().nullable(),
  /** Set if root can write to an NFS share, but cannot change owners there. */
  rootSquash: z.boolean().optional(),
})
export type ShareTestLine = z.infer<typeof shareTestLine>

/** What would make a path work that the server does not know. */
export const shareFix = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('create-folder'), parent: z.string(), folder: z.string() }),
  z.object({ kind: z.literal('use-nfs3') }),
])
export type ShareFix = z.infer<typeof shareFix>

/** A test on nodes as it stands. */
export const shareTest = z.object({
  /** What is being done or how it ended, one sentence without its full stop. */
  detail: z.string(),
  ended: z.boolean(),
  lines: z.array(shareTestLine),
  /** What could not be removed, and why; empty where nothing is left. */
  leftBehind: z.array(z.string()),
  /** Why the test as a whole could not be done; null otherwise. */
  error: appErrorData.nullable(),
  fix: shareFix.optional(),
})
export type ShareTest = z.infer<typeof shareTest>

/** What `showmount -e` said, and on which node. */
export const exportList = z.object({
  hostname: z.string(),
  exports: z.array(z.object({ path: z.string(), clients: z.string() })),
})
export type ExportList = z.infer<typeof exportList>

/** A share that is mounted on one node, as of its last check. */
export const mountedShare = z.object({
  nodeId: z.string(),
  /** As in `10.0.0.5:/srv/data` or `//files/team`. */
  address: z.string(),
  server: z.string(),
  volumes: z.array(z.string()),
  readOnly: z.boolean(),
  /** Why it is not responding, as in `port 2049 does not answer`. Null if it responds. */
  problem: z.string().nullable(),
  /** Null while it is not responding, or if the node's login has no root access. */
  totalBytes: z.number().nullable(),
  freeBytes: z.number().nullable(),
})
export type MountedShare = z.infer<typeof mountedShare>

type ShareSpace = Pick<MountedShare, 'totalBytes' | 'freeBytes'>

const NEARLY_FULL_PERCENT = 90
/** The last tenth of a large NAS can last for years. */
const PLENTY_FREE_BYTES = 100 * 1024 ** 3

export const usedPercent = ({ totalBytes, freeBytes }: ShareSpace): number =>
  !totalBytes || freeBytes === null ? 0 : Math.floor((100 * (totalBytes - freeBytes)) / totalBytes)

export const isNearlyFull = (space: ShareSpace): boolean =>
  usedPercent(space) >= NEARLY_FULL_PERCENT && (space.freeBytes ?? 0) < PLENTY_FREE_BYTES
