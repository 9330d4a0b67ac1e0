// Lists and downloads the files in incremental backups. File names are user data, and viewers can read the audit
// log, so neither errors nor audit entries name a file.
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import { baseNameOf } from '#shared/model/containers/containerFile.ts'
import type { DownloadItem } from '#shared/model/containers/download.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { toPieces } from '#core/downloads/toPieces.ts'
import { trackDownload, type TransferDeps } from '#core/downloads/trackTransfer.ts'
import type { BackupTools } from '../backupTools.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { findReachableNode } from '../findReachableNode.ts'
import { contentPath } from '../restic/repository.ts'
import { ResticContainer } from '../restic/resticContainer.ts'
import { BrowseSessions } from './browseSessions.ts'
import { cleanPath } from '#shared/storage/hostPaths.ts'
import { formatUtcTime } from '#shared/text/times.ts'

interface BrowseDeps extends TransferDeps {
  readonly tools: (connection: Connection, caller: Caller) => BackupTools
}

interface FileRequest {
  readonly connectionId: string
  readonly destination: string
  readonly copy: string
  readonly path: string
}

/** Includes the pull of restic's image. */
const START_TIMEOUT_MS = 10 * 60_000
const ROOT = contentPath('volume')

export function createBrowseHandlers(deps: BrowseDeps): Pick<Handlers['backups'], 'files' | 'download'> {
  const { work } = deps
  const sessions = new BrowseSessions()
  work.signal.addEventListener('abort', () => {
    if (!sessions.isIdle)
      void work.track({ title: 'Stopping restic', clusterName: null }, () => sessions.close())
  })

  /** The caller must release the session. */
  async function open(
    { connectionId, destination, copy, path }: FileRequest,
    caller: Caller,
    signal: AbortSignal,
  ) {
    const connection = deps.clusters.connection(connectionId)
    if (connection.readOnly)
      throw new AppError(
        'connection.readOnly',
        `${connection.name} is read-only, so restic cannot run on its nodes.`,
      )
    const tools = deps.tools(connection, caller)
    const ref = { destination, path: copy }
    const [backup, repository] = await Promise.all([
      tools.storedBackups.find(ref, signal),
      tools.storedBackups.openRepositoryOf(ref, signal),
    ])
    if (backup.kind !== 'volume')
      throw new AppError('input.invalid', 'This backup is a database dump, so it has no files to browse.', {
        field: 'copy',
      })
    const session = await sessions.acquire(connectionId, async () => {
      const deadline = withTimeout(work.signal, START_TIMEOUT_MS)
      return ResticContainer.start(
        { node: await findReachableNode(tools, backup.node, deadline), tools },
        deadline,
      )
    })
    const snapshot = { repository, id: backup.sha256 }
    const snapshotPath = toSnapshotPath(backup, cleanPath(path))
    const listing = await session.folders.list(snapshot, snapshotPath, signal).catch((error: unknown) => {
      session.release(signal.aborted)
      throw toAppError(error, `Reading the backup of ${backup.name}`)
    })
    if (listing !== undefined) return { backup, session, snapshot, snapshotPath, listing }
    session.release(true)
    throw notFoundError(path)
  }

  return {
    files: async (request, { caller, signal }) => {
      const { backup, session, listing } = await open(request, caller, signal)
      session.release(true)
      const { entry, files, truncated } = listing
      if (entry.kind === 'folder') return { files, truncated }
      if (cleanPath(request.path) === '/')
        return { files: [{ ...entry, name: singleFileName(backup) }], truncated }
      throw new AppError('input.invalid', 'This path is not a folder.', { field: 'path' })
    },
    async *download(request, { caller, signal }) {
      const { backup, session, snapshot, snapshotPath, listing } = await open(request, caller, signal)
      let isReusable = true
      async function* items(): AsyncGenerator<DownloadItem> {
        const { kind, bytes } = listing.entry
        if (kind !== 'file')
          throw new AppError('input.invalid', 'Only regular files can be downloaded.', {
            field: 'path',
            hint: 'To get a folder or a link, restore the backup into a new volume.',
          })
        yield {
          kind: 'begin',
          name: snapshotPath === ROOT ? singleFileName(backup) : listing.entry.name,
          bytes,
        }
        // Only the removal of its container stops restic after a cancellation.
        isReusable = false
        const script = `restic dump --no-lock ${shellLine([snapshot.id, snapshotPath])}`
        yield* toPieces(checkSize(session.container.stream(snapshot.repository, script, signal), bytes))
        isReusable = true
      }
      const entry = {
        connectionId: request.connectionId,
        what: 'backup.download',
        target: backup.name,
        text: `download a file from the backup of ${formatUtcTime(backup.createdAt)} in ${backup.destination}`,
      }
      try {
        yield* trackDownload(
          deps,
          `Downloading a file from the backup of ${backup.name}`,
          entry,
          caller,
          items(),
        )
      } finally {
        session.release(isReusable)
      }
    },
  }
}

const singleFileName = ({ hostPath, name }: StoredBackup): string => baseNameOf(hostPath?.path ?? name)

/** The backup of a single host file is shown as a folder that contains the file. */
function toSnapshotPath(backup: StoredBackup, path: string): string {
  const isSingleFile = backup.hostPath?.isFile === true && path === `/${singleFileName(backup)}`
  return path === '/' || isSingleFile ? ROOT : ROOT + path
}

const notFoundError = (path: string): AppError =>
  new AppError('backup.notFound', 'This backup has no file or folder at this path.', {
    field: 'path',
    hint: path.includes('\uFFFD')
      ? 'The name is not valid UTF-8. To get the file, restore the backup into a new volume.'
      : 'Open a parent folder, or choose another backup.',
  })

async function* checkSize(chunks: AsyncIterable<Uint8Array>, expected: number): AsyncGenerator<Uint8Array> {
  let bytes = 0
  for await (const chunk of chunks) {
    bytes += chunk.length
    if (bytes > expected) break
    yield chunk
  }
  if (bytes !== expected)
    throw new AppError('link.lost', `The download has ${bytes} bytes instead of ${expected}.`, {
      hint: 'Try the download again.',
    })
}
