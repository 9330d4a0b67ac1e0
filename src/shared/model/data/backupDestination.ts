import { z } from 'zod'
import { cleanTypedPath } from '../../text/localPath.ts'
import { endpoint } from '../connection.ts'

/** Actions and rules refer to a destination by name, so the name cannot be changed. */
export const destinationName = z
  .string()
  .trim()
  .min(1, 'Enter a name.')
  .max(60, 'The name must be at most 60 characters.')
  .regex(/^[^/\\\p{Cc}]+$/u, 'The name cannot contain slashes or control characters.')

const required = (description: string) => z.string().trim().min(1, `Enter ${description}.`).max(1000)

export const backupLocation = z.discriminatedUnion('kind', [
  /** A folder on the computer that runs Swarmdeck, which can be a mounted disk or share. */
  z.object({
    kind: z.literal('folder'),
    path: required('the path of a folder')
      .overwrite(cleanTypedPath)
      .regex(/^(?:~(?:[/\\]|$)|\/|[A-Za-z]:[/\\]|\\\\)/, 'Enter an absolute path, such as /mnt/backups.'),
  }),
  z.object({
    kind: z.literal('ssh'),
    endpoint: endpoint.refine(({ kind }) => kind === 'ssh', 'Enter an SSH host.'),
    path: required('the path of a folder').regex(
      /^(?:~(?:\/|$)|\/)/,
      'Enter an absolute path, such as /srv/backups.',
    ),
  }),
  /** Amazon S3 or any S3-compatible storage. */
  z.object({
    kind: z.literal('s3'),
    url: required('the URL').regex(/^https?:\/\/[^/\s]+\/?$/, {
      error: ({ input }) =>
        `Enter the URL ${/^https?:\/\//.test(String(input)) ? 'without a path' : 'with https:// or http://'}, such as https://s3.eu-central-1.amazonaws.com.`,
    }),
    region: z.string().trim().max(100).default('us-east-1'),
    bucket: required('the name of the bucket').regex(
      /^[A-Za-z0-9][A-Za-z0-9._-]+$/,
      'Use only letters, digits, dots and hyphens in the bucket name.',
    ),
    /** The key prefix within the bucket. */
    folder: z
      .string()
      .trim()
      .max(500)
      .default('')
      .transform((folder) => folder.replaceAll(/^\/+|\/+$/g, '')),
    accessKey: required('the access key'),
  }),
])
export type BackupLocation = z.infer<typeof backupLocation>

export const backupDestination = z.object({
  name: destinationName,
  place: backupLocation,
  /** Whether backups are encrypted with a passphrase, in the format of the `age` tool. */
  encrypted: z.boolean(),
  /** Whether nodes store new backups with restic, which uploads only changes. Needs S3 and a passphrase. */
  incremental: z.boolean().optional(),
})
export type BackupDestination = z.infer<typeof backupDestination>

export const INCREMENTAL_NEEDS_PASSPHRASE = 'Incremental backups need a passphrase.'

/** Secrets are write-only and go into the secret store. Omitted secrets stay unchanged. */
export const destinationDraft = z.object({
  name: destinationName,
  place: backupLocation,
  secretKey: z.string().trim().max(1000).optional(),
  /**
   * The passphrase that encrypts new backups. Once set, it cannot be changed, because it is needed to decrypt
   * the existing backups.
   */
  passphrase: z.string().min(8, 'Use at least 8 characters.').max(1000).optional(),
  /**
   * If true, the destination must already contain encrypted backups. This catches a mistyped folder before
   * anything is written to it.
   */
  requireBackups: z.boolean().optional(),
  /**
   * If omitted, an existing destination keeps its setting, and a new one stores full backups. With
   * `requireBackups`, a new destination is incremental if its newest backup is.
   */
  incremental: z.boolean().optional(),
})
export type DestinationDraft = z.infer<typeof destinationDraft>
