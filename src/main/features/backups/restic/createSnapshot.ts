// Stores files or a dump as a restic snapshot. The data goes from the node straight to the storage.
import { z } from 'zod'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { abortAfter, waitAtMost } from '#shared/util/withTimeout.ts'
import type { SnapshotSources } from '../sqlite/snapshotWithSqlite.ts'
import type { BackupTools } from '../backupTools.ts'
import type { NewBackup } from '../backupTypes.ts'
import type { TransferProgress } from '../transferProgress.ts'
import { MAX_PAUSE_MS } from '../sqlite/sqliteGuard.ts'
import { holdScript, toWatchList } from './holdScript.ts'
import { prepareRepository } from './prepareRepository.ts'
import { contentPath, snapshotPath, type Repository, type Snapshot } from './repository.ts'
import { ResticContainer, type ResticOptions } from './resticContainer.ts'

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
  if (checked !== undefined) {
    await using container = await ResticContainer.start(options, signal)
    return await work({ container, repository: checked })
  }
  const open = (path: string): Promise<Repository> =>
    tools.storedBackups.openRepository(destination, path, signal)
  const opening = tools.storedBackups.chooseRepository(destination, backup, signal).then(open)
  opening.catch(() => {})
  setStatus(`Starting restic on ${node.hostname}`)
  await using container = await ResticContainer.start(options, signal)
  setStatus(`Checking the earlier backups of ${backup.name}`)
  const repository = await prepareRepository(container, await opening, { ...tools, open }, signal)
  setStatus(null)
  return await work({ container, repository })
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

type Summary = z.infer<typeof summaryRecord>

interface SaveOptions {
  readonly onBytes?: ((bytes: number) => void) | undefined
  readonly hold?: { readonly onLine: (line: string) => void; readonly release: Promise<Buffer> }
}

/** Runs `restic backup` with the quoted arguments `args`, and returns its summary. */
export async function saveSnapshot(
  { container, repository }: SnapshotWriter,
  args: string,
  signal: AbortSignal,
  { onBytes, hold }: SaveOptions = {},
): Promise<Summary> {
  // - restic detects changes by their time, which a write to a memory-mapped page updates only after a flush.
  // - With the same host and path, restic skips the files that have not changed since the last snapshot.
  const command = `restic backup --json --host swarmdeck --retry-lock 1m ${args}`
  const script = `sync -f ${contentPath('volume')} 2>/dev/null\n${hold ? holdScript(command) : command}`
  let summary: Summary | undefined
  let reportedBytes = 0
  const onLine = (line: string): void => {
    hold?.onLine(line)
    const record = tryParseJson(line)
    const bytes = statusRecord.safeParse(record).data?.bytes_done ?? reportedBytes
    onBytes?.(bytes - reportedBytes)
    reportedBytes = bytes
    summary ??= summaryRecord.safeParse(record).data
  }
  const result = await container.run(repository, script, signal, onLine, hold?.release)
  if (result.code === 0 && summary !== undefined) return summary
  // restic saves a snapshot even if it could not read some files.
  await discardSnapshots(repository, summary === undefined ? [] : [summary.snapshot_id])
  throw container.toError(repository, result)
}

/** If this removal fails, a later backup repeats it. */
const discardSnapshots = ({ storage, path }: Repository, ids: readonly string[]): Promise<void> =>
  storage
    .remove(
      ids.map((id) => snapshotPath(path, id)),
      abortAfter(DISCARD_TIMEOUT_MS),
    )
    .catch(() => {})

/**
 * Backs up the folder or file that the container mounts at `/volume`.
 * @param excluded patterns that start with `volume/`
 */
export function createSnapshotSources(
  writer: SnapshotWriter,
  progress: TransferProgress,
  signal: AbortSignal,
  excluded: readonly string[] = [],
): SnapshotSources {
  const args = shellLine([contentPath('volume'), ...excluded.map((path) => `--exclude=/${path}`)])
  const save = (options: SaveOptions): Promise<Snapshot> =>
    saveSnapshot(writer, args, signal, options).then(toSnapshot)
  return {
    create: () => save({ onBytes: progress.bytes === 0 ? progress.add : undefined }),
    hold: async () => {
      const [held, read] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
      const released = Promise.withResolvers<Buffer>()
      const onLine = (line: string): void => {
        if (line === 'held') held.resolve()
        if (line === 'read') read.resolve()
      }
      const saving = save({ hold: { onLine, release: released.promise } })
      await Promise.race([held.promise, saving])
      return {
        read: async (files, deadline) => {
          released.resolve(toWatchList(files))
          await waitAtMost(Promise.race([read.promise, saving]), MAX_PAUSE_MS * 2, deadline)
          deadline.throwIfAborted()
        },
        finish: () => {
          released.resolve(toWatchList([]))
          return saving
        },
      }
    },
    discard: (snapshots) =>
      discardSnapshots(
        writer.repository,
        snapshots.map(({ id }) => id),
      ),
  }
}

function toSnapshot(summary: Summary): Snapshot {
  const files = summary.total_files_processed
  const folders = summary.dirs_new + summary.dirs_changed + summary.dirs_unmodified
  return {
    id: summary.snapshot_id,
    bytes: summary.total_bytes_processed + files * TAR_BYTES_PER_FILE + folders * TAR_BYTES_PER_FOLDER,
    addedBytes: summary.data_added_packed,
    isEmpty: files === 0,
  }
}
