// Makes a full backup in which copies take the place of the SQLite databases. The copies are made on the node, so
// the pause does not depend on the speed of the connection or the destination.
import { AppError } from '#shared/errors.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { prestartScripts, type VolumeShell } from '../../storage/index.ts'
import { filterTar, TAR_END } from './filterTar.ts'
import { copyDatabases, filesOf, findDatabases, inspectDatabases, readFreeBytes } from './sqliteFiles.ts'
import type { Cause, SqliteGuard } from './sqliteGuard.ts'

/** A database that has been idle for longer is read in place, and checked afterward. */
const MAX_IDLE_SECONDS = (30 * DAY_MS) / 1000

type Bytes = AsyncIterable<Uint8Array>

interface Copies {
  readonly copied: ReadonlySet<string>
  /** The databases that must be read in place. */
  readonly failed: ReadonlyMap<string, Cause>
}

export interface ArchiveSources {
  /** The volume as a compressed archive. */
  readCompressed(): Bytes
  /** The volume as a plain archive. */
  readPlain(): Bytes
  /** The copies in the helper container, as a plain archive. */
  readCopies(container: string): Bytes
  compress(plain: Bytes): Bytes
}

/** Yields the compressed archive. The guard has its result before the archive ends. */
export async function* archiveWithSqlite(
  guard: SqliteGuard,
  sources: ArchiveSources,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const shell = await guard.openShell(signal)
  if (shell === null) {
    yield* sources.readCompressed()
    return
  }
  const { copied, failed } = await makeCopies(guard, shell, signal)
  const replaced = new Set([...copied].flatMap(filesOf))
  // The copies come first, because the rest can contain hard links to them.
  async function* merge(container: string): Bytes {
    yield* filterTar(sources.readCopies(container), (name) => replaced.has(name))
    yield* filterTar(sources.readPlain(), (name) => !replaced.has(name))
    yield TAR_END
  }
  yield* copied.size === 0 ? sources.readCompressed() : sources.compress(merge(shell.container))
  for (const { path } of await guard.findChanged(shell, signal))
    if (!copied.has(path)) guard.markInconsistent(path, failed.get(path) ?? 'woke')
}

/** Pauses the writers only for the databases that are being written. */
async function makeCopies(guard: SqliteGuard, shell: VolumeShell, signal: AbortSignal): Promise<Copies> {
  const found = await findDatabases(shell, MAX_IDLE_SECONDS, signal)
  const failed = new Map<string, Cause>()
  if (found.length === 0) return { copied: new Set(), failed }
  // The copies may use half of the free space, because services need the same disk.
  let freeBytes = (await readFreeBytes(shell, signal)) / 2
  const fitting = found
    .toSorted((a, b) => a.ageSeconds - b.ageSeconds)
    .filter(({ path, bytes }) => {
      if (bytes > freeBytes) failed.set(path, 'notCopied')
      else freeBytes -= bytes
      return !failed.has(path)
    })

  const idle = fitting.filter(({ ageSeconds }) => ageSeconds > guard.marginSeconds)
  const copied = new Set<string>()
  if (idle.length > 0) {
    const paths = idle.map(({ path }) => path)
    const after = await copyDatabases(shell, paths, signal)
      .then(() => inspectDatabases(shell, paths, signal))
      .catch(ifCopyFailed([]))
    for (const [index, { path, version }] of idle.entries())
      if (after[index]?.version === version) copied.add(path)
  }

  const busy = fitting.flatMap(({ path }) => (copied.has(path) ? [] : path))
  if (busy.length === 0) return { copied, failed }
  const prepare = async () => {
    const prestarted = prestartScripts(shell, ['copy'])
    return (_: unknown, deadline: AbortSignal) => copyDatabases(prestarted, busy, deadline)
  }
  const cause = await guard.readPaused(shell, busy, prepare, signal).catch(ifCopyFailed('notCopied' as const))
  for (const path of busy)
    if (cause === null) copied.add(path)
    else failed.set(path, cause)
  return { copied, failed }
}

const ifCopyFailed =
  <T>(fallback: T) =>
  (error: unknown): T => {
    if (error instanceof AppError && error.code === 'host.commandFailed') return fallback
    throw error
  }
