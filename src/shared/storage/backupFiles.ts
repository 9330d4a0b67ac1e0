// The files in an incremental backup.
import { z } from 'zod'
import { containerFile } from '../model/containers/containerFile.ts'

export const MAX_LISTED_FILES = 10_000

export const backupFile = containerFile.pick({ name: true, kind: true, bytes: true, modifiedAt: true })
export type BackupFile = z.infer<typeof backupFile>

export const backupFolder = z.object({
  files: z.array(backupFile),
  /** True if the folder has more than `MAX_LISTED_FILES` entries. `files` then has the first ones by name. */
  truncated: z.boolean(),
})
