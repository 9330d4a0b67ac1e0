// Stores backups as files that can be restored without Swarmdeck: CLUSTER/NAME/2026-12-23T030000Z-RANDOM.tar.zst.
// Each data file has a JSON manifest next to it. The manifest is written last, so a data file without a
// manifest is treated as incomplete.
import { createHash, randomBytes } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type { BackupManifest, DataKind } from '../../../shared/storage/backup.ts'
import { isAvailable } from '../../../shared/storage/backupOverview.ts'
import { pluralize, formatList } from '../../core/actions/previewText.ts'
import type { Log } from '../../core/deps.ts'
import { withPeriodicGc } from '../../core/platform/garbageCollector.ts'
import type { BackupStore, StoredBackup } from './backupTypes.ts'
import type { DestinationStore, CachedBackup } from './destinationStore.ts'
import { openMaskedStorage } from './destinationPrivacy.ts'
import type { Destinations } from './destinations.ts'
import { EmptinessCheck } from './emptyBackupCheck.ts'
import { cryptStream } from './encryption.ts'
import { belongsTo, dataIdOfBackup } from './backupIdentity.ts'
import {
  dataPath,
  folderOf,
  isDataPath,
  isManifestPath,
  isWrongPassphrase,
  readManifest,
  writeManifest,
} from './manifests.ts'
import { compressStream, decompressStream, StreamMonitor } from '../../core/transfer/compression.ts'
import { PARTIAL_FILE_SUFFIX, type BackupStorage, type StoredFile } from './storage/storage.ts'
import { getInheritedFields } from './retention.ts'
import { createDamagedManifestFinder } from './clusterDefinitions/damagedManifests.ts'
import { applyMoves } from './movedVolumes.ts'

interface Deps {
  readonly destinationStore: DestinationStore
  readonly destinations: Pick<Destinations, 'find' | 'open' | 'passphrase' | 'recordProblem'>
  readonly log: Log
  readonly now?: () => Date
}

interface Scan {
  readonly files: readonly StoredFile[]
  readonly backups: StoredBackup[]
  /**
   * The paths of manifests that cannot be parsed. A JSON file is treated as a manifest only if a matching
   * data file exists.
   */
  readonly unreadable: readonly string[]
}

const FILE_EXTENSIONS: Readonly<Record<DataKind, string>> = {
  volume: 'tar',
  postgres: 'sql',
  mysql: 'sql',
  mongodb: 'archive',
  redis: 'rdb',
}
/** After this long, a data file without a manifest counts as a leftover from an interrupted backup. */
const LEFTOVER_AGE_MS = 24 * 60 * 60_000
const PARALLEL_READS = 8
/**
 * The cache must expire because another process may write to the same database. This process is not notified
 * of such writes.
 */
const CACHE_TTL_MS = 30_000

export function createBackupStore({
  destinationStore: store,
  destinations,
  log,
  now = () => new Date(),
}: Deps): BackupStore {
  /** The paths of data files that are being written. */
  const writesInProgress = new Set<string>()
  const findDamagedDefinitions = createDamagedManifestFinder()
  let cache: {
    checkedAt: number
    readonly version: number
    readonly backups: readonly StoredBackup[]
  } | null = null
  store.onChange(() => {
    cache = null
  })

  const open = (name: string, signal: AbortSignal): Promise<BackupStorage> =>
    openMaskedStorage(
      destinations.find(name),
      () => destinations.open(name, signal),
      (error) => {
        if (signal.aborted || !/^(?:backup\.destination|ssh\.|host\.)/.test(error.code)) return
        // Record the error on the destination. The next successful listing clears the error, even if writes
        // still fail.
        if (destinations.find(name).problem?.message !== error.message)
          log('warn', 'A backup destination is unavailable', { destination: name, error: error.message })
        destinations.recordProblem(name, error)
      },
    )

  const passphraseOf = (destination: string): string => {
    const passphrase = destinations.passphrase(destination)
    if (passphrase !== null) return passphrase
    throw new AppError('backup.destinationRefused', `No passphrase is stored for ${destination}.`, {
      hint: 'Open the destination and enter its passphrase again.',
    })
  }

  /**
   * Returns a function that converts a cache entry to a `StoredBackup`. The conversion fills in the swarm ID,
   * which earlier releases did not record, and the current location of a volume that has moved.
   */
  const toStoredBackup = (destination: string): ((cached: Omit<CachedBackup, 'version'>) => StoredBackup) => {
    const { legacyOwners = [] } = destinations.find(destination)
    const moves = store.listMoves()
    return ({ path, manifest, fileProblem }) => {
      const swarmId =
        manifest.swarmId ?? legacyOwners.find(({ cluster }) => cluster === manifest.cluster)?.swarmId
      return {
        ...applyMoves(manifest, swarmId, moves),
        destination,
        path,
        ...(swarmId === undefined ? {} : { swarmId }),
        ...(fileProblem === undefined ? {} : { fileProblem }),
      }
    }
  }

  const listCached = (): readonly StoredBackup[] => {
    if (cache !== null && Date.now() - cache.checkedAt > CACHE_TTL_MS) {
      cache.checkedAt = Date.now()
      if (cache.version !== store.externalVersion()) cache = null
    }
    if (cache === null) {
      const version = store.externalVersion()
      const backups = store.list().flatMap(({ name }) => store.listBackups(name).map(toStoredBackup(name)))
      cache = { checkedAt: Date.now(), version, backups: backups.sort(newestFirst) }
    }
    return cache.backups
  }

  /** Lists a folder, reads new manifests, compares each with its data file, and updates the database. */
  const scan = async (
    name: string,
    storage: BackupStorage,
    folder: string,
    signal: AbortSignal,
  ): Promise<Scan> => {
    // Read the cache first. Otherwise a backup added during the listing would be treated as deleted.
    const cachedByPath = new Map(store.listBackups(name, folder).map((each) => [each.path, each]))
    const files = await storage.list(folder, signal)
    const sizes = new Map(files.map(({ path, bytes }) => [path, bytes]))
    const damaged = new Set<string>()
    const inspect = async (file: StoredFile): Promise<CachedBackup[]> => {
      const { path } = file
      const version = `${file.bytes} ${file.changedAt.toISOString()}`
      const cached = cachedByPath.get(path)
      try {
        const manifest =
          cached?.version === version ? cached.manifest : await readManifest(storage, path, signal)
        const bytes = sizes.get(dataPath(path, manifest))
        const fileProblem =
          bytes === manifest.storedBytes ? undefined : bytes === undefined ? 'missing' : 'wrongSize'
        return [{ path, version, manifest, fileProblem }]
      } catch (error) {
        if (!(error instanceof AppError) || !['backup.damaged', 'backup.notFound'].includes(error.code))
          throw error
        log('warn', 'A backup manifest cannot be read', { path, error: error.message })
        if (error.code === 'backup.damaged') damaged.add(path)
        return []
      }
    }
    const manifests = files.filter(({ path }) => isManifestPath(path))
    const found: CachedBackup[] = []
    for (let offset = 0; offset < manifests.length; offset += PARALLEL_READS)
      found.push(...(await Promise.all(manifests.slice(offset, offset + PARALLEL_READS).map(inspect))).flat())
    const paths = new Set(found.map(({ path }) => path))
    const removedPaths = [...cachedByPath.keys()].filter((path) => !paths.has(path))
    const changed = found.filter(({ path, version, fileProblem }) => {
      const cached = cachedByPath.get(path)
      return cached?.version !== version || cached.fileProblem !== fileProblem
    })
    if (removedPaths.length > 0) store.removeBackups(name, removedPaths)
    if (changed.length > 0) store.saveBackups(name, changed)
    const unreadable = files.flatMap(({ path }) =>
      damaged.has(manifestPathOf(path)) && isDataPath(path) ? manifestPathOf(path) : [],
    )
    return { files, backups: found.map(toStoredBackup(name)).sort(newestFirst), unreadable }
  }

  /**
   * Removes files left by interrupted backups. The destination's clock may differ from this computer's clock.
   * File ages are therefore measured against the timestamp of the manifest that was just written.
   */
  const removeLeftovers = async (
    storage: BackupStorage,
    newManifest: string,
    { files, backups }: Scan,
    signal: AbortSignal,
  ): Promise<void> => {
    const folder = folderOf(newManifest)
    const times = new Map(files.map(({ path, changedAt }) => [path, changedAt.getTime()]))
    const cutoff = (times.get(newManifest) ?? 0) - LEFTOVER_AGE_MS
    const referenced = new Set(backups.map((backup) => dataPath(backup.path, backup)))
    const leftovers = files.flatMap(({ path, changedAt }) => {
      const completePath = finalPath(path)
      // Keep any data file that has a manifest, even an unreadable one.
      const isNeeded =
        times.has(manifestPathOf(completePath)) ||
        referenced.has(completePath) ||
        writesInProgress.has(completePath)
      const isOrphan = folderOf(path) === folder && isDataPath(completePath) && !isNeeded
      return isOrphan && changedAt.getTime() < cutoff ? path : []
    })
    if (leftovers.length > 0) await storage.remove(leftovers, signal)
    await storage.cleanUp?.(folder, signal)
  }

  return {
    open,
    passphraseOf,
    listCached,
    add: async (destination, backup, data, signal) => {
      const { encrypted } = destinations.find(destination)
      const storage = await open(destination, signal)
      const folder = `${toSafeName(backup.cluster)}/${toSafeName(backup.name)}`
      const createdAt = now()
      await scan(destination, storage, folder, signal)
      const swarm = { swarmId: backup.swarmId, name: backup.cluster }
      const earlier = listCached().filter(
        (each) =>
          each.destination === destination &&
          belongsTo(each, swarm) &&
          dataIdOfBackup(each) === backup.dataId,
      )
      const extension = `.${FILE_EXTENSIONS[backup.kind]}.zst${encrypted ? '.age' : ''}`
      // The random suffix prevents collisions with other backups written to this folder in the same second.
      const stem = `${folder}/${createdAt.toISOString().slice(0, 19).replaceAll(':', '')}Z-${randomBytes(4).toString('hex')}`
      const path = stem + extension
      const manifestPath = `${stem}.json`
      writesInProgress.add(path)
      try {
        const plain = new StreamMonitor()
        const hash = createHash('sha256')
        const stored = new StreamMonitor(hash)
        const emptiness = new EmptinessCheck(backup.kind)
        const compressed = emptiness.tap('zstd' in data ? data.zstd : compressStream(plain.tap(data), signal))
        const written = encrypted
          ? cryptStream('encrypt', compressed, passphraseOf(destination), toError, signal)
          : compressed
        await storage.write(path, withPeriodicGc(stored.tap(written)), signal, earlier[0]?.storedBytes)
        const bytes = 'zstd' in data ? data.bytes() : plain.bytes
        const manifest: BackupManifest = {
          format: 1,
          ...backup,
          createdAt: createdAt.toISOString(),
          bytes,
          file: path.slice(folder.length + 1),
          storedBytes: stored.bytes,
          sha256: hash.digest('hex'),
          encrypted,
          ...(emptiness.isEmpty(bytes) ? { empty: true } : {}),
          ...getInheritedFields(earlier),
        }
        let added: StoredBackup | undefined
        let rescan: Scan
        try {
          await writeManifest(storage, manifestPath, manifest, signal)
          rescan = await scan(destination, storage, folder, signal)
          added = rescan.backups.find((each) => each.path === manifestPath)
          if (added === undefined || added.fileProblem !== undefined)
            throw new AppError(
              'backup.destinationRefused',
              `${destination} accepted the backup of ${backup.name}, but did not store all of it.`,
              {
                hint: 'Check the free space and the health of the destination, then back up again.',
              },
            )
        } catch (error) {
          await storage.remove([manifestPath, path], AbortSignal.timeout(10_000)).catch(() => {})
          store.removeBackups(destination, [manifestPath])
          throw error
        }
        if (!isAvailable(destinations.find(destination).problem))
          destinations.recordProblem(destination, null)
        await removeLeftovers(storage, manifestPath, rescan, signal).catch((error: unknown) =>
          log('warn', 'Files of interrupted backups could not be removed', {
            destination,
            error: String(error),
          }),
        )
        return added
      } finally {
        writesInProgress.delete(path)
      }
    },
    read: async function* ({ destination, path }, signal) {
      const storage = await open(destination, signal)
      const manifest = await readManifest(storage, path, signal)
      const hash = createHash('sha256')
      const plain = new StreamMonitor()
      const damaged = (cause?: unknown): AppError =>
        new AppError(
          'backup.damaged',
          `${dataPath(path, manifest)} is damaged: its contents have changed since it was written.`,
          { cause },
        )
      const toDecryptError = (cause: unknown): AppError =>
        isWrongPassphrase(cause)
          ? new AppError(
              'backup.destinationRefused',
              `The passphrase saved for ${destination} does not decrypt this backup.`,
              {
                hint: 'Add a new destination for the same location, and enter the passphrase that was used for this backup.',
              },
            )
          : damaged(cause)
      try {
        const written = new StreamMonitor(hash).tap(storage.read(dataPath(path, manifest), signal))
        const compressed = manifest.encrypted
          ? cryptStream('decrypt', written, passphraseOf(destination), toDecryptError, signal)
          : written
        yield* plain.tap(decompressStream(compressed, signal))
      } catch (error) {
        throw isZstdError(error) ? damaged(error) : error
      }
      if (plain.bytes !== manifest.bytes || hash.digest('hex') !== manifest.sha256) throw damaged()
    },
    find: async ({ destination, path }, signal) =>
      toStoredBackup(destination)({
        path,
        manifest: await readManifest(await open(destination, signal), path, signal),
      }),
    list: async (destination, signal) => {
      const storage = await open(destination, signal)
      const { backups, files, unreadable } = await scan(destination, storage, '', signal)
      const damaged = [...unreadable, ...(await findDamagedDefinitions(destination, storage, files, signal))]
      destinations.recordProblem(destination, damaged.length === 0 ? null : unreadableManifestsError(damaged))
      return backups
    },
    listFolders: async (destination, folders, signal) => {
      const storage = await open(destination, signal)
      const unique = new Map<string, StoredBackup>()
      for (const folder of new Set(folders))
        for (const backup of (await scan(destination, storage, folder, signal)).backups) {
          // Remove duplicates. On a case-insensitive file system, the folders `prod` and `Prod` contain the
          // same backups.
          const key = `${backup.createdAt} ${backup.file} ${backup.sha256}`
          if (!unique.has(key)) unique.set(key, backup)
        }
      return [...unique.values()].sort(newestFirst)
    },
    updateManifest: async ({ destination, path }, change, signal) => {
      const storage = await open(destination, signal)
      const manifest = { ...(await readManifest(storage, path, signal)), ...change }
      const { fileProblem } =
        store.listBackups(destination, folderOf(path)).find((each) => each.path === path) ?? {}
      await writeManifest(storage, path, manifest, signal)
      // Cache the manifest with an empty `version`, so that the next scan treats the file as changed and
      // reads it again.
      store.saveBackups(destination, [{ path, version: '', manifest, fileProblem }])
    },
    remove: async (backups, signal) => {
      for (const [destination, destinationBackups] of Map.groupBy(backups, (each) => each.destination)) {
        const storage = await open(destination, signal)
        const cached = new Map(store.listBackups(destination).map((each) => [each.path, each.manifest]))
        const paths = destinationBackups.map(({ path }) => path)
        const dataPaths: string[] = []
        for (const path of paths)
          dataPaths.push(dataPath(path, cached.get(path) ?? (await readManifest(storage, path, signal))))
        // Delete the manifests first, so that an interruption never leaves a manifest whose data file is missing.
        await storage.remove(paths, signal)
        store.removeBackups(destination, paths)
        await storage.remove(dataPaths, signal)
      }
    },
  }
}

const toError = (error: unknown): Error => (error instanceof Error ? error : new Error(String(error)))
const newestFirst = (a: StoredBackup, b: StoredBackup): number => b.createdAt.localeCompare(a.createdAt)

/**
 * Removes the suffix that marks a partial file. Only the end of the path is checked, because a folder name
 * may contain the same text.
 */
const finalPath = (path: string): string =>
  path.endsWith(PARTIAL_FILE_SUFFIX) ? path.slice(0, -PARTIAL_FILE_SUFFIX.length) : path

/** Replaces characters that some file systems do not allow in a folder name. */
const toSafeName = (name: string): string =>
  name.replaceAll(/[^\p{L}\p{N} ._-]/gu, '_').replace(/^\.+|[. ]+$/g, '_')

const manifestPathOf = (path: string): string => path.replace(/\.[^/]*$/, '.json')

/**
 * Put the file names in the hint, not the message. Alerts display the message, and the files may belong to
 * another cluster.
 */
const unreadableManifestsError = (paths: readonly string[]): AppError =>
  new AppError(
    'backup.damaged',
    `${pluralize(paths.length, 'backup is not listed because its manifest is', 'backups are not listed because their manifests are')} damaged or from a newer version of Swarmdeck.`,
    {
      hint: `Repair ${formatList(paths)}, or move these manifests and their data files out of the backup destination.`,
    },
  )

const isZstdError = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && /^(?:ZSTD_error|Z_BUF_ERROR)/.test(String(error.code))
