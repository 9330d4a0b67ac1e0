// Stores files or a dump as a restic snapshot. The data goes from the node straight to the storage.
import { z } from 'zod'
import { tryParseJson } from '../../../core/platform/tryParseJson.ts'
import type { BackupTools } from '../backupTools.ts'
import type { NewBackup } from '../backupTypes.ts'
import type { TransferProgress } from '../transferProgress.ts'
import { prepareRepository } from './prepareRepository.ts'
import { contentPath, snapshotPath, type Repository, type Snapshot } from './repository.ts'
import { withRestic, type ResticContainer, type ResticOptions } from './resticContainer.ts'

export interface SnapshotWriter {
  readonly container: ResticContainer
  readonly repository: Repository
}

interface WriterOptions extends Omit<ResticOptions, 'tools'> {
  readonly tools: BackupTools
  readonly destination: string
  readonly backup: NewBackup
  readonly setStatus: TransferProgress['setStatus']
  /** The repository, if it has just been checked. */
  readonly checked?: Repository | undefined
}

const DISCARD_TIMEOUT_MS = 10_000
/** What a tar archive adds on average. */
const TAR_BYTES_PER_FILE = 768
const TAR_BYTES_PER_FOLDER = 512

/** Starts restic on the node, and calls `work` once the repository of the backup's data is ready. */
export async function withSnapshotWriter<T>(
  { destination, backup, setStatus, checked, ...options }: WriterOptions,
  signal: AbortSignal,
  work: (writer: SnapshotWriter) => Promise<T>,
): Promise<T> {
  const { tools, node } = options
  if (checked !== undefined)
    return withRestic(options, signal, (container) => work({ container, repository: checked }))
  const open = (path: string): Promise<Repository> => tools.copies.openRepository(destination, path, signal)
  const opening = tools.copies.chooseRepository(destination, backup, signal).then(open)
  opening.catch(() => {})
  setStatus(`Starting restic on ${node.hostname}`)
  return withRestic(options, signal, async (container) => {
    setStatus(`Checking the earlier backups of ${backup.name}`)
    const repository = await prepareRepository(container, await opening, { ...tools, open }, signal)
    setStatus(null)
    return work({ container, repository })
  })
}

const count = z.number().default(0)
const statusRecord = z.object({ message_type: z.literal('status'), bytes_done: count })
const summaryRecord = z.object({
  snapshot_id: z.string().regex(/^[0-9a-f]{64}$/),
  total_files_processed: count,
  total_bytes_processed: count,
  data_added_packed: count,
  dirs_new: count,
  dirs_changed: count,
  dirs_unmodified: count,
})

/** Runs `restic backup` with the quoted arguments `args`, and returns its summary. */
export async function saveSnapshot(
  { container, repository }: SnapshotWriter,
  args: string,
  signal: AbortSignal,
  onBytes: (bytes: number) => void = () => {},
): Promise<z.infer<typeof summaryRecord>> {
  // - restic detects changes by their time, which a write to a memory-mapped page updates only after a flush.
  // - With the same host and path, restic skips the files that have not changed since the last snapshot.
  const script = `sync -f ${contentPath('volume')} 2>/dev/null
restic backup --json --host swarmdeck --retry-lock 1m ${args}`
  let summary: z.infer<typeof summaryRecord> | undefined
  let reportedBytes = 0
  const result = await container.run(repository, script, signal, (line) => {
    const record = tryParseJson(line)
    const bytes = statusRecord.safeParse(record).data?.bytes_done ?? reportedBytes
    onBytes(bytes - reportedBytes)
    reportedBytes = bytes
    summary ??= summaryRecord.safeParse(record).data
  })
  if (result.code === 0 && summary !== undefined) return summary
  // restic saves a snapshot even if it could not read some files. If this removal fails, a later backup repeats it.
  const incomplete = summary === undefined ? [] : [snapshotPath(repository.path, summary.snapshot_id)]
  await repository.storage.remove(incomplete, AbortSignal.timeout(DISCARD_TIMEOUT_MS)).catch(() => {})
  throw container.toError(repository, result)
}

/** Backs up the folder or file that the container mounts at `/volume`. */
export async function snapshotFiles(
  writer: SnapshotWriter,
  progress: TransferProgress,
  signal: AbortSignal,
): Promise<Snapshot> {
  const summary = await saveSnapshot(writer, contentPath('volume'), signal, progress.add)
  const files = summary.total_files_processed
  const folders = summary.dirs_new + summary.dirs_changed + summary.dirs_unmodified
  return {
    id: summary.snapshot_id,
    bytes: summary.total_bytes_processed + files * TAR_BYTES_PER_FILE + folders * TAR_BYTES_PER_FOLDER,
    addedBytes: summary.data_added_packed,
    isEmpty: files === 0,
  }
}
