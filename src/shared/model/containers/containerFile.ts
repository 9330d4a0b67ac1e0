// A file or folder in a container.
import { z } from 'zod'

export const absolutePath = z
  .string()
  .max(4096)
  .regex(/^\/[^\0]*$/, 'The path must start with /.')

export const fileName = z
  .string()
  .min(1, 'Enter a name.')
  .regex(/^[^/\0]*$/, 'The name must not contain a slash.')
  .refine((name) => name !== '.' && name !== '..', 'This name is reserved.')
  .refine((name) => new TextEncoder().encode(name).length <= 255, 'The name is too long.')

const id = z.string().min(1).max(255)
/** `task` and `node` are IDs. */
export const fileLocation = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('task'), task: id }),
  z.object({ kind: z.literal('volume'), volume: id.regex(/^\w/, 'This is not a volume name.'), node: id }),
  /** `target` is the mount's path in the container. A mounted file appears as the only entry of the root. */
  z.object({ kind: z.literal('bind'), service: id, target: absolutePath, node: id }),
])
export type FileLocation = z.infer<typeof fileLocation>

/** Larger files can only be downloaded. */
export const MAX_TEXT_BYTES = 2 * 2 ** 20

export const fileContent = z.discriminatedUnion('kind', [
  /** `text` has no byte order mark, and its lines end with LF. Saving restores the file's own format. */
  z.object({ kind: z.literal('text'), text: z.string(), version: z.string() }),
  z.object({ kind: z.enum(['binary', 'large']) }),
])
export type FileContent = z.infer<typeof fileContent>

export const containerFile = z.object({
  name: z.string(),
  /** `other`: a device, socket or pipe. */
  kind: z.enum(['file', 'folder', 'link', 'other']),
  bytes: z.number(),
  modifiedAt: z.string(),
  /** Permission bits, such as 0o644. */
  mode: z.number().int(),
  /** For example, `node:node`. Numeric IDs are used if the container has no names for them. */
  owner: z.string(),
  /** The target of a link. Null for other kinds, or if unknown. */
  target: z.string().nullable(),
  /** True for a folder or a symbolic link to a folder. */
  opens: z.boolean(),
})
export type ContainerFile = z.infer<typeof containerFile>

export const containerFolder = z.object({
  path: z.string(),
  files: z.array(containerFile),
  /** Why the listing is incomplete. Null if it is complete. */
  missing: z.string().nullable(),
  /** Why files cannot be saved, renamed or deleted here, or null. Uploads may still work. */
  readOnlyReason: z.string().nullable(),
  /** True if the location is one mounted file, which can only be read and saved. */
  isSingleFile: z.boolean(),
})

/**
 * Transfers are limited in size, because the browser buffers all the data. Use `docker cp` for larger ones.
 */
export const MAX_TRANSFER_BYTES = 4 * 2 ** 30

/** Larger sets of files must be uploaded as an archive. */
export const MAX_UPLOAD_FILES = 10_000

export const joinPath = (folder: string, name: string): string =>
  folder === '/' ? `/${name}` : `${folder}/${name}`
export const firstSegmentOf = (path: string): string => path.split('/', 1)[0] ?? path
export const baseNameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)
export const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/'

/** The exit codes of the scripts that read and change files. */
export const FILE_EXIT = { outside: 42, notRegular: 43, changed: 44, exists: 45, mounted: 46, incomplete: 47 }
