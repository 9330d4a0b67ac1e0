// Stores backups as files that can be restored without Swarmdeck: CLUSTER/NAME/2026-12-23T030000Z-RANDOM.tar.zst.
// Each file has a manifest (`….json`) next to it, which is written last. Data without a manifest is not a backup.
import { createHash, randomBytes } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type { BackupManifest, DataKind } from '../../../shared/model/backup.ts'
import { isAvailable } from '../../../shared/model/backupReading.ts'
import { counted, listed } from '../../core/actions/consequence.ts'
import type { Log } from '../../core/deps.ts'
import { collectingBuffers } from '../../core/platform/garbageCollector.ts'
import type { BackupStore, KeptCopy } from './copies.ts'
import type { DestinationBook, SeenCopy } from './destinationBook.ts'
import { maskedPlace } from './destinationPrivacy.ts'
import type { Destinations } from './destinations.ts'
import { EmptinessCheck } from './emptiness.ts'
import { crypted } from './encryption.ts'
import { belongsTo, dataIdOfCopy } from './identity.ts'
import {
  dataPath,
  folderOf,
  isDataPath,
  isManifestPath,
  isWrongPassphrase,
  readManifest,
  writeManifest,
} from './manifests.ts'
import { compressed, decompressed, Passage } from './packing.ts'
import { partSuffix, type Place, type PlacedFile } from './places/place.ts'
import { carriedForward } from './retention.ts'

interface Deps {
  readonly book: DestinationBook
  readonly destinations: Pick<Destinations, 'find' | 'open' | 'passphrase' | 'note'>
  readonly log: Log
  readonly now?: () => Date
}

interface Scan {
  readonly files: readonly PlacedFile[]
  readonly copies: KeptCopy[]
  /** The paths of manifests that cannot be parsed. A JSON file without a data file next to it is not counted. */
  readonly unreadable: readonly string[]
}

const endings: Readonly<Record<DataKind, string>> = {
  volume: 'tar',
  postgres: 'sql',
  mysql: 'sql',
  mongodb: 'archive',
  redis: 'rdb',
}
/** A data file of this age without a manifest is left over from an interrupted backup. */
const LEFTOVER_AGE_MS = 24 * 60 * 60_000
const PARALLEL_READS = 8
/** Another process may use the same database, and its writes raise no change event here. */
const KNOWN_CACHE_MS = 30_000

export function keptCopies({ book, destinations, log, now = () => new Date() }: Deps): BackupStore {
  /** The paths of data files that are being written. */
  const underWay = new Set<string>()
  let cache: { checkedAt: number; readonly version: number; readonly copies: readonly KeptCopy[] } | null =
    null
  book.onChange(() => {
    cache = null
  })

  const open = (name: string, signal: AbortSignal): Promise<Place> =>
    maskedPlace(
      destinations.find(name),
      () => destinations.open(name, signal),
      (error) => {
        if (signal.aborted || !/^(?:backup\.destination|ssh\.|host\.)/.test(error.code)) return
        // The next successful listing clears the problem, even if writes still fail.
        if (destinations.find(name).problem?.message !== error.message)
          log('warn', 'A backup destination is unavailable', { destination: name, error: error.message })
        destinations.note(name, error)
      },
    )

  const passphraseOf = (destination: string): string => {
    const passphrase = destinations.passphrase(destination)
    if (passphrase !== null) return passphrase
    throw new AppError('backup.destinationRefused', `No passphrase is stored for ${destination}.`, {
      hint: 'Open the destination and enter its passphrase again.',
    })
  }

  /** Fills in the swarm of legacy backups, if it is known. */
  const toCopy = (destination: string): ((seen: Omit<SeenCopy, 'version'>) => KeptCopy) => {
    const { legacyOwners = [] } = destinations.find(destination)
    return ({ path, manifest, fileProblem }) => {
      const swarmId =
        manifest.swarmId ?? legacyOwners.find(({ cluster }) => cluster === manifest.cluster)?.swarmId
      return {
        ...manifest,
        destination,
        path,
        ...(swarmId === undefined ? {} : { swarmId }),
        ...(fileProblem === undefined ? {} : { fileProblem }),
      }
    }
  }

  const known = (): readonly KeptCopy[] => {
    if (cache !== null && Date.now() - cache.checkedAt > KNOWN_CACHE_MS) {
      cache.checkedAt = Date.now()
      if (cache.version !== book.externalVersion()) cache = null
    }
    if (cache === null) {
      const version = book.externalVersion()
      const copies = book.list().flatMap(({ name }) => book.seen(name).map(toCopy(name)))
      cache = { checkedAt: Date.now(), version, copies: copies.sort(newestFirst) }
    }
    return cache.copies
  }

  /** Lists a folder, reads new manifests, compares each with its data file, and updates the database. */
  const scan = async (name: string, place: Place, folder: string, signal: AbortSignal): Promise<Scan> => {
    // Read before the listing, so that a backup that is added meanwhile does not look deleted.
    const before = new Map(book.seen(name, folder).map((each) => [each.path, each]))
    const files = await place.list(folder, signal)
    const sizes = new Map(files.map(({ path, bytes }) => [path, bytes]))
    const damaged = new Set<string>()
    const inspect = async (file: PlacedFile): Promise<SeenCopy[]> => {
      const { path } = file
      const version = `${file.bytes} ${file.changedAt.toISOString()}`
      const cached = before.get(path)
      try {
        const manifest =
          cached?.version === version ? cached.manifest : await readManifest(place, path, signal)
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
    const found: SeenCopy[] = []
    for (let at = 0; at < manifests.length; at += PARALLEL_READS)
      found.push(...(await Promise.all(manifests.slice(at, at + PARALLEL_READS).map(inspect))).flat())
    const paths = new Set(found.map(({ path }) => path))
    const gone = [...before.keys()].filter((path) => !paths.has(path))
    const changed = found.filter(({ path, version, fileProblem }) => {
      const cached = before.get(path)
      return cached?.version !== version || cached.fileProblem !== fileProblem
    })
    if (gone.length > 0) book.forget(name, gone)
    if (changed.length > 0) book.see(name, changed)
    const unreadable = files.flatMap(({ path }) =>
      damaged.has(manifestPathOf(path)) && isDataPath(path) ? manifestPathOf(path) : [],
    )
    return { files, copies: found.map(toCopy(name)).sort(newestFirst), unreadable }
  }

  /** Measures age against the manifest that was just written, because the destination's clock may differ from ours. */
  const removeLeftovers = async (
    place: Place,
    newManifest: string,
    { files, copies }: Scan,
    signal: AbortSignal,
  ): Promise<void> => {
    const folder = folderOf(newManifest)
    const times = new Map(files.map(({ path, changedAt }) => [path, changedAt.getTime()]))
    const cutoff = (times.get(newManifest) ?? 0) - LEFTOVER_AGE_MS
    const referenced = new Set(copies.map((copy) => dataPath(copy.path, copy)))
    const leftovers = files.flatMap(({ path, changedAt }) => {
      const whole = finalPath(path)
      // A manifest protects its data even if it cannot be read.
      const isNeeded = times.has(manifestPathOf(whole)) || referenced.has(whole) || underWay.has(whole)
      const isOrphan = folderOf(path) === folder && isDataPath(whole) && !isNeeded
      return isOrphan && changedAt.getTime() < cutoff ? path : []
    })
    if (leftovers.length > 0) await place.remove(leftovers, signal)
    await place.cleanUp?.(folder, signal)
  }

  return {
    known,
    add: async (destination, copy, data, signal) => {
      const { encrypted } = destinations.find(destination)
      const place = await open(destination, signal)
      const folder = `${fileName(copy.cluster)}/${fileName(copy.name)}`
      const createdAt = now()
      await scan(destination, place, folder, signal)
      const swarm = { swarmId: copy.swarmId, name: copy.cluster }
      const earlier = known().filter(
        (each) =>
          each.destination === destination && belongsTo(each, swarm) && dataIdOfCopy(each) === copy.dataId,
      )
      const ending = `.${endings[copy.kind]}.zst${encrypted ? '.age' : ''}`
      // Other swarms, other processes and other data of the same name may write to this folder in the same second.
      const stem = `${folder}/${createdAt.toISOString().slice(0, 19).replaceAll(':', '')}Z-${randomBytes(4).toString('hex')}`
      const path = stem + ending
      const manifestPath = `${stem}.json`
      underWay.add(path)
      try {
        const given = new Passage()
        const hash = createHash('sha256')
        const stored = new Passage(hash)
        const emptiness = new EmptinessCheck(copy.kind)
        const packed = emptiness.over('zstd' in data ? data.zstd : compressed(given.over(data), signal))
        const written = encrypted
          ? crypted('encrypt', packed, passphraseOf(destination), asIs, signal)
          : packed
        await place.write(path, collectingBuffers(stored.over(written)), signal, earlier[0]?.storedBytes)
        const bytes = 'zstd' in data ? data.bytes() : given.bytes
        const manifest: BackupManifest = {
          format: 1,
          ...copy,
          createdAt: createdAt.toISOString(),
          bytes,
          file: path.slice(folder.length + 1),
          storedBytes: stored.bytes,
          sha256: hash.digest('hex'),
          encrypted,
          ...(emptiness.isEmpty(bytes) ? { empty: true } : {}),
          ...carriedForward(earlier),
        }
        let added: KeptCopy | undefined
        let after: Scan
        try {
          await writeManifest(place, manifestPath, manifest, signal)
          after = await scan(destination, place, folder, signal)
          added = after.copies.find((each) => each.path === manifestPath)
          if (added === undefined || added.fileProblem !== undefined)
            throw new AppError(
              'backup.destinationRefused',
              `${destination} accepted the backup of ${copy.name}, but did not store all of it.`,
              {
                hint: 'Check the free space and the health of the destination, then back up again.',
              },
            )
        } catch (error) {
          await place.remove([manifestPath, path], AbortSignal.timeout(10_000)).catch(() => {})
          book.forget(destination, [manifestPath])
          throw error
        }
        if (!isAvailable(destinations.find(destination).problem)) destinations.note(destination, null)
        await removeLeftovers(place, manifestPath, after, signal).catch((error: unknown) =>
          log('warn', 'Files of interrupted backups could not be removed', {
            destination,
            error: String(error),
          }),
        )
        return added
      } finally {
        underWay.delete(path)
      }
    },
    read: async function* ({ destination, path }, signal) {
      const place = await open(destination, signal)
      const manifest = await readManifest(place, path, signal)
      const hash = createHash('sha256')
      const given = new Passage()
      const damaged = (cause?: unknown): AppError =>
        new AppError(
          'backup.damaged',
          `${dataPath(path, manifest)} is damaged: its contents have changed since it was written.`,
          { cause },
        )
      const shut = (cause: unknown): AppError =>
        isWrongPassphrase(cause)
          ? new AppError(
              'backup.destinationRefused',
              `The passphrase of ${destination} does not decrypt this backup.`,
              {
                hint: 'Add the same location as another destination, with the passphrase that was used for this backup.',
              },
            )
          : damaged(cause)
      try {
        const written = new Passage(hash).over(place.read(dataPath(path, manifest), signal))
        const packed = manifest.encrypted
          ? crypted('decrypt', written, passphraseOf(destination), shut, signal)
          : written
        yield* given.over(decompressed(packed, signal))
      } catch (error) {
        throw isOfZstd(error) ? damaged(error) : error
      }
      if (given.bytes !== manifest.bytes || hash.digest('hex') !== manifest.sha256) throw damaged()
    },
    find: async ({ destination, path }, signal) =>
      toCopy(destination)({
        path,
        manifest: await readManifest(await open(destination, signal), path, signal),
      }),
    list: async (destination, signal) => {
      const { copies, unreadable } = await scan(destination, await open(destination, signal), '', signal)
      destinations.note(destination, unreadable.length === 0 ? null : unreadableManifests(unreadable))
      return copies
    },
    listFolders: async (destination, folders, signal) => {
      const place = await open(destination, signal)
      const unique = new Map<string, KeptCopy>()
      for (const folder of new Set(folders))
        for (const copy of (await scan(destination, place, folder, signal)).copies) {
          // On a file system that ignores case, `prod` and `Prod` list the same files.
          const key = `${copy.createdAt} ${copy.file} ${copy.sha256}`
          if (!unique.has(key)) unique.set(key, copy)
        }
      return [...unique.values()].sort(newestFirst)
    },
    amend: async ({ destination, path }, change, signal) => {
      const place = await open(destination, signal)
      const manifest = { ...(await readManifest(place, path, signal)), ...change }
      const { fileProblem } = book.seen(destination, folderOf(path)).find((each) => each.path === path) ?? {}
      await writeManifest(place, path, manifest, signal)
      // The empty version makes the next scan read the file again.
      book.see(destination, [{ path, version: '', manifest, fileProblem }])
    },
    remove: async (copies, signal) => {
      for (const [destination, own] of Map.groupBy(copies, (each) => each.destination)) {
        const place = await open(destination, signal)
        const seen = new Map(book.seen(destination).map((each) => [each.path, each.manifest]))
        const paths = own.map(({ path }) => path)
        const dataPaths: string[] = []
        for (const path of paths)
          dataPaths.push(dataPath(path, seen.get(path) ?? (await readManifest(place, path, signal))))
        // Manifests go first, so that an interruption leaves no manifest without its data.
        await place.remove(paths, signal)
        book.forget(destination, paths)
        await place.remove(dataPaths, signal)
      }
    },
  }
}

const asIs = (error: unknown): Error => (error instanceof Error ? error : new Error(String(error)))
const newestFirst = (a: KeptCopy, b: KeptCopy): number => b.createdAt.localeCompare(a.createdAt)

/** The path that an unfinished file gets when it is complete. A folder's name may contain the suffix, too. */
const finalPath = (path: string): string =>
  path.endsWith(partSuffix) ? path.slice(0, -partSuffix.length) : path

/** A folder name that is valid on every system. */
const fileName = (name: string): string =>
  name.replaceAll(/[^\p{L}\p{N} ._-]/gu, '_').replace(/^\.+|[. ]+$/g, '_')

const manifestPathOf = (path: string): string => path.replace(/\.[^/]*$/, '.json')

/** Only the hint names the files, because they may belong to another cluster, and alerts show the message. */
const unreadableManifests = (paths: readonly string[]): AppError =>
  new AppError(
    'backup.damaged',
    `${counted(paths.length, 'backup is not listed because its manifest is', 'backups are not listed because their manifests are')} damaged or from a newer version of Swarmdeck.`,
    { hint: `Repair ${listed(paths)}, or move each with its data file out of the destination.` },
  )

const isOfZstd = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && /^(?:ZSTD_error|Z_BUF_ERROR)/.test(String(error.code))
