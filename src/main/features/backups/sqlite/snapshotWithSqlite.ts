// Makes an incremental backup. If a SQLite database changed meanwhile, restic makes another snapshot during a
// pause. That one reads only the files that changed since the first.
import type { Snapshot } from '../restic/repository.ts'
import type { PreparedRead, SqliteGuard } from './sqliteGuard.ts'

/** After a longer snapshot, another one saves the new files, so that they are not read during the pause. */
const CATCH_UP_AFTER_MS = 15_000

export interface HeldSnapshot {
  /** Releases restic. Resolves once it has read the given files, while it continues with the others. */
  readonly read: PreparedRead
  /** Also releases a snapshot that is still held. */
  finish(): Promise<Snapshot>
}

export interface SnapshotSources {
  readonly create: () => Promise<Snapshot>
  /** Resolves once restic has opened the repository. */
  hold(): Promise<HeldSnapshot>
  /** Never throws. */
  discard(snapshots: readonly Snapshot[]): Promise<void>
}

export async function snapshotWithSqlite(
  guard: SqliteGuard,
  sources: SnapshotSources,
  signal: AbortSignal,
): Promise<Snapshot> {
  const startedAt = performance.now()
  const first = await sources.create()
  const isLong = performance.now() - startedAt > CATCH_UP_AFTER_MS
  const snapshots = [first]
  let result: Snapshot | undefined
  try {
    await repeatIfChanged(guard, sources, { snapshots, isLong }, signal)
    const addedBytes = snapshots.reduce((sum, each) => sum + each.addedBytes, 0)
    result = { ...(snapshots.at(-1) ?? first), addedBytes }
    return result
  } finally {
    await sources.discard(snapshots.filter(({ id }) => id !== result?.id))
  }
}

/** Appends to `snapshots`. */
async function repeatIfChanged(
  guard: SqliteGuard,
  sources: SnapshotSources,
  { snapshots, isLong }: { readonly snapshots: Snapshot[]; readonly isLong: boolean },
  signal: AbortSignal,
): Promise<void> {
  const shell = await guard.openShell(signal)
  if (shell === null) return
  const paths = (await guard.findChanged(shell, signal)).map(({ path }) => path)
  if (paths.length === 0) return
  if (isLong) snapshots.push(await sources.create())
  let held: HeldSnapshot | undefined
  const finish = async (): Promise<void> => void (held && snapshots.push(await held.finish()))
  const prepare = async (): Promise<PreparedRead> => {
    await finish()
    held = await sources.hold()
    return held.read
  }
  const cause = await guard.readPaused(shell, paths, prepare, signal)
  await finish()
  if (cause !== null) for (const path of paths) guard.markInconsistent(path, cause)
  for (const { path } of await guard.findChanged(shell, signal))
    if (!paths.includes(path)) guard.markInconsistent(path, 'woke')
}
