// Access to a task's container through the node that runs it.
import { z } from 'zod'
import { absolutePath as path, containerFolder, MAX_UPLOAD_FILES } from '../model/containers/containerFile.ts'
import { downloadItem } from '../model/containers/download.ts'
import { containerProcess } from '../model/containers/process.ts'
import { onConnection } from './cluster.ts'
import { command, query, stream } from './defineMethod.ts'
import { scopedByField, stackIndependent } from './stackAccessRules.ts'

/** `task` is a task ID. */
const onTask = onConnection.extend({ task: z.string().min(1) })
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

export const tasksContract = {
  /**
   * Returns the raw Docker object for the task or its container. Throws AppError `engine.notFound` if
   * it does not exist.
   */
  inspect: query(onTask.extend({ of: z.enum(['task', 'container']).default('task') }), z.unknown(), {
    stacks: scopedByField('task'),
  }),
  /** One address per network, such as `10.0.3.17`. */
  addresses: query(onTask, z.array(z.object({ network: z.string(), address: z.string() })), {
    stacks: scopedByField('task'),
  }),
  /** Throws AppError `engine.notFound` if the task does not exist, and `engine.conflict` if it is not running. */
  processes: query(onTask, z.array(containerProcess), { stacks: scopedByField('task') }),
  /**
   * Throws AppError `engine.notFound` if the task or path does not exist, and `engine.invalid` if the
   * path is not a folder.
   */
  files: query(onTask.extend({ path }), containerFolder, { role: 'operator', stacks: scopedByField('task') }),
  /**
   * Streams a file, or a folder as a tar archive.
   * Throws AppError `engine.notFound` if the task or path does not exist, and `input.invalid` if the
   * download is too large.
   */
  download: stream('lossless', onTask.extend({ path }), downloadItem, {
    role: 'operator',
    stacks: scopedByField('task'),
  }),
  /**
   * Starts an upload into a folder, creating subfolders as needed. Send the contents with
   * `tasks.uploadPiece`, one file after another. If a name already exists and `replace` is false, the upload
   * does not start.
   * Throws AppError `input.invalid` if the upload is too large. Can also fail with
   * `connection.readOnly` or an `engine.*` error.
   */
  upload: command(
    onTask.extend({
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
    { stacks: scopedByField('task') },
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
