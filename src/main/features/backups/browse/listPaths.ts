// Lists folders of a snapshot with `restic ls`.
import { z } from 'zod'
import { folderOf } from '#shared/model/containers/containerFile.ts'
import { MAX_LISTED_FILES, type BackupFile } from '#shared/storage/backupFiles.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import type { Repository } from '../restic/repository.ts'
import type { ResticContainer } from '../restic/resticContainer.ts'

export interface Listing {
  /** The listed path itself. `files` is empty unless it is a folder. */
  readonly entry: BackupFile
  readonly files: BackupFile[]
  truncated: boolean
}

export interface SnapshotRef {
  readonly repository: Repository
  readonly id: string
}

/** Adds the lines of the snapshot and the folder, and one line that shows whether the folder has more entries. */
const MAX_LINES = MAX_LISTED_FILES + 3

const nodeRecord = z.object({
  message_type: z.literal('node'),
  name: z.string(),
  path: z.string(),
  type: z.string(),
  size: z.number().default(0),
  mtime: z.string(),
})
const KINDS: Readonly<Record<string, BackupFile['kind']>> = { file: 'file', dir: 'folder', symlink: 'link' }

/**
 * The result omits paths that do not exist. The limit applies to all paths together: the listing that reaches it is
 * truncated, and the later ones are omitted. No path may be inside another.
 */
export async function listPaths(
  container: Pick<ResticContainer, 'run' | 'toError'>,
  { repository, id }: SnapshotRef,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<Map<string, Listing>> {
  const listings = new Map<string, Listing>()
  let current: Listing | undefined
  let lines = 0
  // Without a lock, browsing writes nothing to the bucket and cannot delay a prune.
  const script = `set -o pipefail; restic ls --no-lock --json ${shellLine([id, ...paths])} | head -n ${MAX_LINES}`
  const result = await container.run(repository, script, signal, (line) => {
    lines += 1
    const node = nodeRecord.safeParse(tryParseJson(line)).data
    if (node === undefined) return
    const { name, path, type, size, mtime } = node
    const time = new Date(mtime)
    const modifiedAt = Number.isNaN(time.getTime()) ? mtime : time.toISOString()
    const entry = { name, kind: KINDS[type] ?? 'other', bytes: size, modifiedAt }
    if (paths.includes(path)) {
      current = { entry, files: [], truncated: false }
      listings.set(path, current)
    } else if (lines < MAX_LINES) listings.get(folderOf(path))?.files.push(entry)
  })
  if (lines < MAX_LINES && result.code !== 0) throw container.toError(repository, result)
  if (lines >= MAX_LINES && current !== undefined) current.truncated = true
  return listings
}
