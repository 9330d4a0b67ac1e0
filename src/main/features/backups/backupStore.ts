// Stores backups as files that can be restored without Swarmdeck: CLUSTER/NAME/2026-12-23T030000Z-RANDOM.tar.zst.
// Each data file has a JSON manifest next to it. The manifest is written last, so a data file without a
// manifest is treated as incomplete. The data file of an incremental backup is a snapshot in a restic repository.
import { randomBytes } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { BackupManifest } from '#shared/storage/backup.ts'
import { isAvailable } from '#shared/storage/backupOverview.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import type { Log } from '#core/deps.ts'
import type { BackupStore, IdentifiedBackup, SnapshotData, StoredBackup } from './backupTypes.ts'
import type { DestinationStore, CachedBackup } from './storage/destinationStore.ts'
import { openMaskedStorage } from './storage/destinationPrivacy.ts'
import type { Destinations } from './storage/destinations.ts'
import { belongsTo, dataIdOfBackup } from './inventory/backupIdentity.ts'
import {
  dataPath,
  folderOf,
  isDataPath,
  isManifestPath,
  readManifest,
  tryReadManifest,
  writeManifest,
} from './manifests.ts'
import { PARTIAL_FILE_SUFFIX, type BackupStorage, type StoredFile } from './storage/storage.ts'
import { deleteBackups } from './maintenance/deleteBackups.ts'
import { getInheritedFields } from './maintenance/retention.ts'
import { createDamagedManifestFinder } from './clusterDefinitions/damagedManifests.ts'
import { applyMoves, listDataIds } from './inventory/movedVolumes.ts'
import { readBackupFile, writeBackupFile, wrongPassphraseError, type WrittenData } from './backupFile.ts'
import {
  chooseRepository,
  createResticEnv,
  FILE_EXTENSIONS,
  hashPassword,
  manifestFolderOf,
  opensRepository,
  snapshotPath,
} from './restic/repository.ts'
import { markDamage } from './restic/markDamage.ts'
import { listSnapshots, repositoriesOf } from './restic/storedSnapshots.ts'

interface Deps {
  readonly destinationStore: DestinationStore
  readonly destinations: Pick<Destinations, 'find' | 'open' | 'passphrase' | 'secretKey' | 'recordProblem'>
  readonly log: Log
  readonly now?: () => Date
}

interface Scan {
  readonly files: readonly StoredFile[]
  readonly backups: StoredBackup[]
  /**
   * The paths of manifests that cannot be parsed. A JSON file is treated as a manifest only if a matching
   * data file exists, or the destination is incremental.
   */
  readonly unreadable: readonly string[]
  /** The files of all snapshots in the repositories of `backups`. */
  readonly snapshots: readonly StoredFile[]
  /** False if a manifest could not be read, so that `backups` may not name all snapshots that are in use. */
  readonly isComplete: boolean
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
  /** The paths of the data files and repositories that are being written. */
  const writesInProgress = new Set<string>()
  const findDamagedDefinitions = createDamagedManifestFinder()
  let cache: { readonly inputs: readonly unknown[]; readonly backups: readonly StoredBackup[] } = {
    inputs: [],
    backups: [],
  }
  let cacheCheckedAt = -Infinity
  store.onChange(() => {
    cacheCheckedAt = -Infinity
  })

  const open = (name: string, signal: AbortSignal): Promise<BackupStorage> =>
    openMaskedStorage(
      destinations.find(name),
      () => destinations.open(name, signal),
      (error) => {
        if (signal.aborted || !/^(?:backup\.destination|ssh\.|host\.|link\.lost|timeout)/.test(error.code))
          return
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
      hint: 'Edit the backup destination, and enter its passphrase again.',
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
      const backup = { destination, path, ...applyMoves(manifest, swarmId, moves) }
      if (swarmId !== undefined) backup.swarmId = swarmId
      return fileProblem === undefined ? backup : { ...backup, fileProblem }
    }
  }

  const listCached = (): readonly StoredBackup[] => {
    if (Date.now() - cacheCheckedAt <= CACHE_TTL_MS) return cache.backups
    const saved = store.list()
    // The list keeps its identity if only a destination's status has changed, which each listing records.
    const inputs = [
      JSON.stringify([store.listMoves(), saved.map(({ legacyOwners }) => legacyOwners)]),
      ...saved.map(({ name }) => store.listBackups(name)),
    ]
    if (inputs.some((input, index) => input !== cache.inputs[index])) {
      const backups = saved.flatMap(({ name }) => store.listBackups(name).map(toStoredBackup(name)))
      cache = { inputs, backups: backups.sort(newestFirst) }
    }
    cacheCheckedAt = Date.now()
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
    const damaged = new Set<string>()
    const inspect = async ({
      path,
      version,
    }: Pick<CachedBackup, 'path' | 'version'>): Promise<CachedBackup[]> => {
      try {
        return [{ path, version, manifest: await readManifest(storage, path, signal) }]
      } catch (error) {
        if (!(error instanceof AppError) || !['backup.damaged', 'backup.notFound'].includes(error.code))
          throw error
        log('warn', 'A backup manifest cannot be read', { path, error: error.message })
        if (error.code === 'backup.damaged') damaged.add(path)
        return []
      }
    }
    const manifests = files.filter(({ path }) => isManifestPath(path))
    const readable: CachedBackup[] = []
    const unread = []
    for (const { path, bytes, changedAt } of manifests) {
      const version = `${bytes} ${changedAt.toISOString()}`
      const cached = cachedByPath.get(path)
      if (cached?.version === version) readable.push(cached)
      else unread.push({ path, version })
    }
    for (let offset = 0; offset < unread.length; offset += PARALLEL_READS)
      readable.push(...(await Promise.all(unread.slice(offset, offset + PARALLEL_READS).map(inspect))).flat())
    const snapshots = await listSnapshots(
      storage,
      repositoriesOf(readable.map(({ manifest }) => manifest)),
      signal,
    )
    const sizes = new Map([...files, ...snapshots].map(({ path, bytes }) => [path, bytes]))
    const found: CachedBackup[] = []
    for (const { path, version, manifest } of readable) {
      const bytes = sizes.get(dataPath(path, manifest))
      const expected = manifest.restic?.snapshotBytes ?? manifest.storedBytes
      const fileProblem = bytes === expected ? undefined : bytes === undefined ? 'missing' : 'wrongSize'
      // A backup that was deleted during this scan is not damaged.
      const isNewlyMissing = bytes === undefined && cachedByPath.get(path)?.fileProblem !== 'missing'
      if (isNewlyMissing && (await tryReadManifest(storage, path, signal)) === null) continue
      found.push({ path, version, manifest, fileProblem })
    }
    const paths = new Set(found.map(({ path }) => path))
    const removedPaths = [...cachedByPath.keys()].filter((path) => !paths.has(path))
    const changed = found.filter(({ path, version, fileProblem }) => {
      const cached = cachedByPath.get(path)
      return cached?.version !== version || cached.fileProblem !== fileProblem
    })
    if (removedPaths.length > 0) store.removeBackups(name, removedPaths)
    if (changed.length > 0) store.saveBackups(name, changed)
    const withData = new Set(
      damaged.size === 0 ? [] : files.flatMap(({ path }) => (isDataPath(path) ? manifestPathOf(path) : [])),
    )
    const unreadable = [...damaged].filter(
      (path) => withData.has(path) || destinations.find(name).incremental === true,
    )
    const backups = found.map(toStoredBackup(name)).sort(newestFirst)
    return { files, backups, unreadable, snapshots, isComplete: found.length === manifests.length }
  }

  /**
   * Removes files left by interrupted backups. The destination's clock may differ from this computer's clock.
   * File ages are therefore measured against the timestamp of the manifest that was just written.
   */
  const removeLeftovers = async (
    storage: BackupStorage,
    newManifest: string,
    { files, backups, snapshots, isComplete }: Scan,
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
    for (const { path, changedAt } of isComplete ? snapshots : [])
      if (!referenced.has(path) && changedAt.getTime() < cutoff) leftovers.push(path)
    if (leftovers.length > 0) await storage.remove(leftovers, signal)
    await storage.cleanUp?.(folder, signal)
  }

  /** Returns the earlier backups of the same data, newest first. */
  const listEarlier = (destination: string, { swarmId, cluster, dataId }: IdentifiedBackup): StoredBackup[] =>
    listCached().filter(
      (each) =>
        each.destination === destination &&
        belongsTo(each, { swarmId, name: cluster }) &&
        dataIdOfBackup(each) === dataId,
    )

  const openRepository: BackupStore['openRepository'] = async (destination, path, signal) => {
    const { place } = destinations.find(destination)
    if (place.kind !== 's3')
      throw new AppError(
        'backup.destinationRefused',
        `Incremental backups can only be read from S3 storage.`,
        {
          hint: `Copy the files of ${destination} to a bucket, or restore with restic.`,
        },
      )
    const storage = await open(destination, signal)
    const secrets = {
      secretKey: destinations.secretKey(destination) ?? '',
      passphrase: passphraseOf(destination),
    }
    // The password takes a second to derive, during which the caller can start its container.
    const env = createResticEnv(place, secrets, path)
    env.catch(() => {})
    return { destination, path, storage, env }
  }

  /** Throws if the repository was deleted during the backup, or if the node wrote to another storage. */
  const writeSnapshot = async (data: SnapshotData, signal: AbortSignal): Promise<WrittenData> => {
    const { destination, storage, path: repository } = data.repository
    const { id, bytes, addedBytes, isEmpty } = await data.createSnapshot()
    const [snapshots, keys] = await Promise.all([
      listSnapshots(storage, [repository], signal),
      storage.list(`${repository}/keys`, signal),
    ])
    const stored = snapshots.find(({ path }) => path === snapshotPath(repository, id))
    if (stored === undefined || keys.length === 0)
      throw new AppError(
        'backup.destinationRefused',
        `restic made a backup, but it is not at ${destination}.`,
        {
          hint: 'Check that the nodes and this computer reach the same storage at its URL, then back up again.',
        },
      )
    const passwordHash = await hashPassword(passphraseOf(destination), repository)
    return {
      format: 2,
      bytes,
      file: id,
      storedBytes: addedBytes,
      sha256: id,
      restic: { repository, passwordHash, snapshotBytes: stored.bytes },
      encrypted: true,
      ...(isEmpty ? { empty: true } : {}),
    }
  }

  const find: BackupStore['find'] = async ({ destination, path }, signal) =>
    toStoredBackup(destination)({
      path,
      manifest: await readManifest(await open(destination, signal), path, signal),
    })

  const updateManifest: BackupStore['updateManifest'] = async ({ destination, path }, change, signal) => {
    const storage = await open(destination, signal)
    const manifest = { ...(await readManifest(storage, path, signal)), ...change }
    const { fileProblem } =
      store.listBackups(destination, folderOf(path)).find((each) => each.path === path) ?? {}
    await writeManifest(storage, path, manifest, signal)
    // Cache the manifest with an empty `version`, so that the next scan treats the file as changed and
    // reads it again.
    store.saveBackups(destination, [{ path, version: '', manifest, fileProblem }])
    return manifest
  }

  return {
    open,
    updateManifest,
    passphraseOf,
    listCached,
    openRepository,
    isIncremental: (destination) => {
      const { incremental, place, encrypted } = destinations.find(destination)
      return incremental === true && place.kind === 's3' && encrypted
    },
    openRepositoryOf: async ({ destination, path }, signal) => {
      const { restic } = await readManifest(await open(destination, signal), path, signal)
      if (restic === undefined) throw new AppError('input.invalid', 'This backup is not incremental.')
      if (!(await opensRepository(passphraseOf(destination), restic))) throw wrongPassphraseError(destination)
      return openRepository(destination, restic.repository, signal)
    },
    chooseRepository: async (destination, backup, signal) => {
      const folder = folderFor(backup)
      const { backups } = await scan(destination, await open(destination, signal), folder, signal)
      const data = { swarmId: backup.swarmId, dataIds: listDataIds(backup, store.listMoves()) }
      return chooseRepository(folder, data, listEarlier(destination, backup), backups)
    },
    add: async (destination, backup, data, signal) => {
      const { encrypted } = destinations.find(destination)
      const storage = await open(destination, signal)
      const folder = folderFor(backup)
      const createdAt = now()
      // `chooseRepository` has already scanned the folder.
      if (!('repository' in data)) await scan(destination, storage, folder, signal)
      const earlier = listEarlier(destination, backup)
      const extension = `.${FILE_EXTENSIONS[backup.kind]}.zst${encrypted ? '.age' : ''}`
      // The random suffix prevents collisions with other backups written to this folder in the same second.
      const stem = `${folder}/${createdAt.toISOString().slice(0, 19).replaceAll(':', '')}Z-${randomBytes(4).toString('hex')}`
      const path = 'repository' in data ? data.repository.path : stem + extension
      const manifestPath = `${stem}.json`
      writesInProgress.add(path)
      try {
        const passphrase = encrypted ? passphraseOf(destination) : null
        const target = {
          storage,
          path,
          kind: backup.kind,
          passphrase,
          expectedBytes: earlier[0]?.storedBytes,
        }
        const manifest: BackupManifest = {
          ...backup,
          createdAt: createdAt.toISOString(),
          ...(await ('repository' in data
            ? writeSnapshot(data, signal)
            : writeBackupFile(target, data, signal))),
          ...(data.isInconsistent?.() === true && { inconsistent: true }),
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
          await storage
            .remove([manifestPath, dataPath(manifestPath, manifest)], abortAfter(10_000))
            .catch(() => {})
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
      if (manifest.restic !== undefined)
        throw new AppError('internal', 'Only a node can read an incremental backup.')
      const passphrase = manifest.encrypted ? passphraseOf(destination) : null
      yield* readBackupFile(
        { storage, destination, path: dataPath(path, manifest), passphrase },
        manifest,
        signal,
      )
    },
    find,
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
    recordDamage: async ({ destination, path: repository }, swarmId, signal) => {
      const folder = manifestFolderOf(repository)
      const { backups } = await scan(destination, await open(destination, signal), folder, signal)
      const affected = backups.filter(({ restic }) => restic?.repository === repository)
      if (affected.length > 0) await markDamage(affected, { passphraseOf, updateManifest }, now(), signal)
      else store.savePendingPrune({ destination, repository, swarmId, name: folder, node: '' })
    },
    remove: async (destination, paths, pruner, signal) => {
      const storage = await open(destination, signal)
      const cached = new Map(
        listCached().flatMap((each) => (each.destination === destination ? [[each.path, each]] : [])),
      )
      const backups: StoredBackup[] = []
      for (const path of paths) backups.push(cached.get(path) ?? (await find({ destination, path }, signal)))
      const context = {
        destination,
        storage,
        store,
        pruner,
        openRepository,
        now,
        scan: (folder: string) => scan(destination, storage, folder, signal),
        isBeingWritten: (repository: string) => writesInProgress.has(repository),
      }
      return deleteBackups(backups, context, signal)
    },
  }
}

const folderFor = ({ cluster, name }: IdentifiedBackup): string =>
  `${toSafeName(cluster)}/${toSafeName(name)}`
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
