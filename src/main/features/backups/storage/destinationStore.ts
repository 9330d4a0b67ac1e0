// Stores backup destinations and a cache of their manifests in SQLite.
import type { DatabaseSync } from 'node:sqlite'
import { isDeepStrictEqual } from 'node:util'
import { z } from 'zod'
import { backupManifest, fileProblem, type BackupManifest, type FileProblem } from '#shared/storage/backup.ts'
import { backupDestination } from '#shared/model/data/backupDestination.ts'
import { destinationState } from '#shared/storage/backupOverview.ts'
import { storedDocument, withStoreErrors } from '#core/store/database.ts'
import { redactTest } from '../manifests.ts'
import { recordedMove, type RecordedMove } from '../inventory/movedVolumes.ts'

/** A cached backup manifest. `version` changes whenever the manifest file changes. */
export interface CachedBackup {
  readonly path: string
  readonly version: string
  readonly manifest: BackupManifest
  readonly fileProblem?: FileProblem | undefined
}

/** A destination with the result of its last check. */
const storedDestination = backupDestination.extend({
  seenAt: destinationState.shape.seenAt.default(null),
  problem: destinationState.shape.problem.default(null),
  /** Maps cluster names to swarm ids, for legacy backups that have no swarm id. See `claimLegacyBackups`. */
  legacyOwners: z.array(z.object({ cluster: z.string(), swarmId: z.string() })).optional(),
})
export type StoredDestination = z.infer<typeof storedDestination>

/** A restic repository that holds the data of deleted backups. */
const pendingPrune = z.object({
  destination: z.string(),
  repository: z.string(),
  /** The swarm whose nodes prune the repository. */
  swarmId: z.string().optional(),
  /** The name of the volume or database. */
  name: z.string(),
  /** The preferred node's name. */
  node: z.string(),
  failure: z.object({ at: z.string(), count: z.number(), message: z.string() }).optional(),
})
export type PendingPrune = z.infer<typeof pendingPrune>

/** Every method throws AppError `store.failed` if SQLite fails. */
export interface DestinationStore {
  /** Sorted by name. */
  list(): StoredDestination[]
  save(destination: StoredDestination): void
  /** Also removes the destination's cached manifests and pending prunes. */
  remove(name: string): void
  /**
   * Unchanged backups keep their identity, unless another process has written to the database.
   * @param folder limits the result to this folder
   */
  listBackups(destination: string, folder?: string): readonly CachedBackup[]
  saveBackups(destination: string, backups: readonly CachedBackup[]): void
  removeBackups(destination: string, paths: readonly string[]): void
  /** Returns the recorded moves of volumes between nodes, oldest first. */
  listMoves(): RecordedMove[]
  addMove(move: RecordedMove): void
  listPendingPrunes(): PendingPrune[]
  /** Replaces the entry for the same repository. */
  savePendingPrune(prune: PendingPrune): void
  removePendingPrune(prune: PendingPrune): void
  /** Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void
}

const destinationRow = z.object({ document: z.string() })
const fileState = z.object({ fileProblem: fileProblem.optional() })
/** From this many backups, compiling the manifest's schema takes less time than it saves. */
const COMPILE_FROM_COUNT = 500
let compiledManifest: typeof backupManifest | undefined

function parseBackups(rows: ReadonlyArray<Readonly<Record<string, unknown>>>): CachedBackup[] {
  if (rows.length >= COMPILE_FROM_COUNT) compiledManifest ??= z.compile(backupManifest)
  return rows.map(({ path, version, document }) => {
    const fields: unknown = JSON.parse(String(document))
    return {
      path: String(path),
      version: String(version),
      manifest: redactTest((compiledManifest ?? backupManifest).parse(fields)),
      fileProblem: fileState.parse(fields).fileProblem,
    }
  })
}

export function createDestinationStore(database: DatabaseSync): DestinationStore {
  const listeners = new Set<() => void>()
  const runForRows = (
    description: string,
    sql: string,
    rows: readonly (readonly string[])[],
    onCommit?: () => void,
  ): void => {
    withStoreErrors(description, () => {
      const statement = database.prepare(sql)
      database.exec('BEGIN IMMEDIATE')
      try {
        for (const row of rows) statement.run(...row)
        database.exec('COMMIT')
      } catch (error) {
        if (database.isTransaction) database.exec('ROLLBACK')
        throw error
      }
    })
    onCommit?.()
    for (const listener of listeners) listener()
  }
  /** Changes whenever another process writes to the database. */
  const externalVersion = (): number =>
    withStoreErrors('read the version of the database', () =>
      Number(database.prepare('PRAGMA data_version').get()?.['data_version']),
    )
  /** By destination. */
  const parsed = new Map<string, { readonly version: number; backups: readonly CachedBackup[] }>()
  const listAllBackups = (destination: string): readonly CachedBackup[] => {
    const version = externalVersion()
    const known = parsed.get(destination)
    if (known?.version === version) return known.backups
    const backups = withStoreErrors('read the list of backups', () =>
      parseBackups(
        database
          .prepare('SELECT path, version, document FROM backup_copies WHERE destination = ?')
          .all(destination),
      ),
    )
    parsed.set(destination, { version, backups })
    return backups
  }
  const updateParsed = (
    destination: string,
    removed: readonly string[],
    saved: readonly CachedBackup[],
  ): void => {
    const known = parsed.get(destination)
    if (known === undefined) return
    const outdated = new Set([...removed, ...saved.map(({ path }) => path)])
    known.backups = [...known.backups.filter(({ path }) => !outdated.has(path)), ...saved].sort((a, b) =>
      a.path < b.path ? -1 : 1,
    )
  }
  const moves = storedDocument(database, 'moved volumes', z.array(recordedMove))
  const prunes = storedDocument(database, 'pending prunes', z.array(pendingPrune))
  const listPendingPrunes = (): PendingPrune[] => prunes.read() ?? []
  const listOtherPrunes = ({ destination, repository }: PendingPrune): PendingPrune[] =>
    listPendingPrunes().filter((each) => each.destination !== destination || each.repository !== repository)
  return {
    listPendingPrunes,
    savePendingPrune: (prune) => prunes.write([...listOtherPrunes(prune), prune]),
    removePendingPrune: (prune) => prunes.write(listOtherPrunes(prune)),
    listMoves: () => moves.read() ?? [],
    addMove: (move) => {
      // A rule may restore the same volume every night, and only the last restore matters.
      const keyOf = ({ swarmId, services, source, target }: RecordedMove) => [
        swarmId,
        services,
        source,
        target,
      ]
      const repeats = (each: RecordedMove): boolean =>
        isDeepStrictEqual(move.source, move.target) && isDeepStrictEqual(keyOf(each), keyOf(move))
      moves.write([...(moves.read() ?? []).filter((each) => !repeats(each)), move])
      for (const listener of listeners) listener()
    },
    onChange: (listener) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    list: () =>
      withStoreErrors('read the backup destinations', () =>
        database
          .prepare('SELECT document FROM backup_destinations ORDER BY name')
          .all()
          .map((row) => storedDestination.parse(JSON.parse(destinationRow.parse(row).document))),
      ),
    save: (destination) =>
      runForRows(
        'save the backup destination',
        'INSERT INTO backup_destinations (name, document) VALUES (?, ?) ON CONFLICT (name) DO UPDATE SET document = excluded.document',
        [[destination.name, JSON.stringify(destination)]],
      ),
    remove: (name) => {
      parsed.clear()
      prunes.write(listPendingPrunes().filter(({ destination }) => destination !== name))
      runForRows('remove the backup destination', 'DELETE FROM backup_destinations WHERE name = ?', [[name]])
    },
    listBackups: (destination, folder = '') =>
      folder === ''
        ? listAllBackups(destination)
        : listAllBackups(destination).filter(({ path }) => path.startsWith(`${folder}/`)),
    saveBackups: (destination, backups) => {
      const rows = backups.map((backup) => ({
        ...backup,
        document: JSON.stringify({ ...backup.manifest, fileProblem: backup.fileProblem }),
      }))
      const saved = withStoreErrors('record backups', () => parseBackups(rows))
      runForRows(
        'record backups',
        'INSERT OR REPLACE INTO backup_copies (destination, path, version, document) VALUES (?, ?, ?, ?)',
        rows.map(({ path, version, document }) => [destination, path, version, document]),
        () => updateParsed(destination, [], saved),
      )
    },
    removeBackups: (destination, paths) =>
      runForRows(
        'record removed backups',
        'DELETE FROM backup_copies WHERE destination = ? AND path = ?',
        paths.map((path) => [destination, path]),
        () => updateParsed(destination, paths, []),
      ),
  }
}
