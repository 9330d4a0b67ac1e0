// The files of a task, a volume or a service's bind mount. Paths start at the root of that location.
import { z } from 'zod'
import { toStackResources } from '../access/stackScope.ts'
import {
  absolutePath as path,
  containerFolder,
  fileContent,
  fileLocation,
  fileName,
  MAX_TEXT_BYTES,
  MAX_UPLOAD_FILES,
  type FileLocation,
} from '../model/containers/containerFile.ts'
import { downloadItem } from '../model/containers/download.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './defineMethod.ts'
import { stackIndependent } from './stackAccessRules.ts'

const onLocation = onConnection.extend({ location: fileLocation })
const onPath = onLocation.extend({ path })
const access = {
  role: 'operator',
  stacks: {
    // A volume that another stack also uses can hold that stack's data.
    toChange: true,
    about: ({ location }: { readonly location: FileLocation }) => {
      if (location.kind === 'task') return toStackResources('task', location.task)
      if (location.kind === 'volume') return toStackResources('volume', location.volume)
      return toStackResources('service', location.service)
    },
  },
} as const
/** A file name or relative path, such as `site/css/main.css`. */
const filePath = z
  .string()
  .max(4096)
  .refine(
    (path) => !path.includes('\0') && path.split('/').every((part) => !['', '.', '..'].includes(part)),
    'This is not a valid file name.',
  )
const onUpload = z.object({ id: z.string().min(1) })
/** No cluster check is needed, because only the caller who started an upload knows its ID. */
const uploadAccess = { clusters: 'none' } as const
export const UPLOAD_CHUNK_BYTES = 768 * 1024

export const filesContract = {
  /** Throws AppError `engine.notFound` if the location or the folder does not exist. */
  list: query(onPath, containerFolder, access),
  read: query(onPath, fileContent, access),
  /** Why a change to the path is dangerous now, or null. */
  warning: query(onPath, z.string().nullable(), access),
  /** Throws AppError `file.changed` if the file no longer has the `version` that `files.read` returned. */
  save: command(
    onPath.extend({
      text: z.string().max(MAX_TEXT_BYTES, 'The text is too long. Upload it as a file instead.'),
      version: z.string().max(100),
    }),
    z.object({ version: z.string() }),
    access,
  ),
  /** Throws AppError `object.name` if the name is taken. */
  createFolder: command(onLocation.extend({ folder: path, name: fileName }), z.void(), access),
  /** Throws AppError `object.name` if the name is taken. */
  rename: command(onPath.extend({ name: fileName }), z.void(), access),
  /** Deletes a file, a link, or a folder with its contents. */
  remove: command(onPath, z.void(), access),
  /**
   * Streams a file, or a folder as a tar archive. Throws AppError `engine.notFound` if the path does not exist,
   * and `input.invalid` if the download is too large.
   */
  download: stream('lossless', onPath, downloadItem, access),
  /**
   * Starts an upload into a folder, creating subfolders as needed. Send the contents with
   * `files.uploadPiece`, one file after another. If a name already exists and `replace` is false, the upload
   * does not start.
   * Throws AppError `input.invalid` if the upload is too large. Can also fail with
   * `connection.readOnly` or an `engine.*` error.
   */
  upload: command(
    onLocation.extend({
      folder: path,
      files: z
        .array(z.object({ name: filePath, bytes: z.number().int().min(0) }))
        .min(1)
        .max(MAX_UPLOAD_FILES),
      replace: z.boolean().default(false),
    }),
    z.object({
      /** Null if the upload did not start. */
      id: z.string().nullable(),
      /** Names of files and folders that already exist. */
      existing: z.array(z.string()),
    }),
    access,
  ),
  /** Resolves when the next chunk can be sent. */
  uploadPiece: command(onUpload.extend({ base64: z.string().max(UPLOAD_CHUNK_BYTES * 1.4) }), z.void(), {
    ...uploadAccess,
    stacks: stackIndependent,
  }),
  /** Resolves when all files are in place. */
  uploadEnd: command(onUpload, z.void(), { ...uploadAccess, stacks: stackIndependent }),
  /**
   * Cancels the upload. Existing files stay intact if the container has a shell, because the upload then
   * writes to temporary files.
   */
  uploadCancel: command(onUpload, z.void(), { ...uploadAccess, stacks: stackIndependent }),
}
