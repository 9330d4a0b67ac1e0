// A file or folder in a container.
import { z } from 'zod'

export const absolutePath = z
  .string()
  .max(4096)
  .regex(/^\/[^\0]*$/, 'The path must start with /.')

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
})

/**
 * Transfers are limited in size, because the browser buffers all the data. Use `docker cp` for larger ones.
 */
export const MAX_TRANSFER_BYTES = 4 * 2 ** 30

/** Larger sets of files must be uploaded as an archive. */
export const MAX_UPLOAD_FILES = 10_000

/** Returns an absolute path with no empty, `.` or `..` segments. */
export function normalizePath(path: string): string {
  const segments: string[] = []
  for (const segment of path.split('/')) {
    if (segment === '..') segments.pop()
    else if (segment !== '' && segment !== '.') segments.push(segment)
  }
  return `/${segments.join('/')}`
}
export const joinPath = (folder: string, name: string): string =>
  folder === '/' ? `/${name}` : `${folder}/${name}`
export const firstSegmentOf = (path: string): string => path.split('/', 1)[0] ?? path
export const baseNameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)
export const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/'
