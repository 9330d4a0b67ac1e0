// Loads a backup on a node. A restore loads it into a volume. A restore test loads it into a temporary
// container.
import { posix } from 'node:path'
import { extract } from 'tar-stream'
import { commandWords, optionValue } from '#shared/databases/databaseCommand.ts'
import { parseBuiltImage } from '#shared/apps/localImages.ts'
import { backupLabel, databaseKindOf, databaseStorage } from '#shared/databases/databaseStorage.ts'
import { AppError } from '#shared/errors.ts'
import type { DatabaseStorage } from '#shared/model/data/databaseStorage.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import { inspectImage } from '#core/docker/api/images.ts'
import { orNull } from '#core/docker/notFound.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { cleanUpScratch } from '#core/containers/scratchContainers.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { loadDatabase, type NewServer } from '../databases/loadDatabase.ts'
import { readImageConfig } from '../databases/readImageConfig.ts'
import { isReservedName } from '../../storage/index.ts'
import { volumeMounts } from '../volumeFiles.ts'
import { writeFiles } from '../writeFiles.ts'
import { withTransferProgress } from '../transferProgress.ts'
import type { BackupTools } from '../backupTools.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { openDump, restoreFiles, type ReadOptions } from '../restic/readSnapshot.ts'
import { correctGroups, unpackAsOwner, type OwnerJob } from './restoreAsOwner.ts'

export interface LoadSource {
  readonly backup: StoredBackup
  readonly node: SwarmNode
  /** The temporary database server to load a dump into. Null if the backup contains a volume's files. */
  readonly server: Omit<NewServer, 'volume'> | null
}

/** A file that must exist after the backup is loaded. Its path is relative to the root of the volume. */
export interface ExpectedFile {
  readonly path: string
  /**
   * The expected size. Null if the file only has to exist, such as `PG_VERSION` in a PostgreSQL data folder.
   */
  readonly bytes: number | null
}

export interface LoadTarget {
  /** A volume name or a host path. */
  readonly volume: string
  /** An existing folder in the target volume, or '' for its root. If not null, the files are unpacked into `<folder>/volume`. */
  readonly folder: string | null
  /** The data layout of the database service. If null, the image's default is used. */
  readonly database: DatabaseStorage | null
  /** Set if files are written to a share that squashes root. */
  readonly owner?: OwnerJob | undefined
}

export interface LoadResult {
  /** For example, `3 databases, 42 tables`. */
  readonly summary: string
  readonly expected: readonly ExpectedFile[]
}

type LoadTools = Pick<BackupTools, 'storedBackups' | 'logins' | 'nodeHost'>

/**
 * Loads a backup into `target`. For a restore test, `target` is null and the loaded data is discarded. Errors
 * from the destination, the database server and Docker are passed on.
 */
export async function* loadBackup(
  host: Host,
  { backup, server: requested, node }: LoadSource,
  target: LoadTarget | null,
  tools: LoadTools,
  signal: AbortSignal,
): AsyncGenerator<StepProgress, LoadResult> {
  const { storedBackups, logins } = tools
  const snapshot: ReadOptions | null = backup.restic === undefined ? null : { backup, node, tools }
  const describeFiles = (count: number): string =>
    `${pluralize(count, 'file')}, ${formatPreciseBytes(backup.bytes)}`
  try {
    return yield* withTransferProgress(
      `Loading ${backup.name}`,
      backup.bytes,
      async (progress): Promise<LoadResult> => {
        const engine = await host.engine(signal)
        await cleanUpScratch(engine, signal)
        const server = requested && (await withAvailableImage(engine, requested, backup, signal))
        if (server === null && snapshot !== null) {
          const volumes = { Mounts: volumeMounts({ volume: target?.volume ?? null, readOnly: false }) }
          const parent = typeof target?.folder === 'string' ? `/volume/${target.folder}` : '/'
          const options = { ...snapshot, volumes, user: target?.owner?.user }
          const { count, samples } = await restoreFiles(options, parent, progress, signal)
          if (target?.owner !== undefined) await correctGroups(target.owner, target, signal)
          return { summary: describeFiles(count), expected: samples }
        }
        const dump =
          snapshot === null
            ? { data: progress.count(storedBackups.read(backup, signal)), bytes: backup.bytes }
            : openDump(snapshot, signal)
        if (server === null) {
          const files: ArchiveSummary = { count: 0, samples: new Map() }
          const data = summarizeArchive(dump.data, files)
          if (target?.owner === undefined) await writeFiles(engine, target, { data, logins }, signal)
          else await unpackAsOwner(target.owner, target, { backup, data }, signal)
          return { summary: describeFiles(files.count), expected: [...new Set(files.samples.values())] }
        }
        if (target === null)
          return {
            summary: await loadDatabase(engine, { ...server, volume: null }, dump, logins, signal),
            expected: [],
          }
        const { mountAt, marker } = await findLayout(target.database, server, () =>
          readImageLayout(engine, server, logins, signal),
        )
        const volume = { name: target.volume, folder: mountAt }
        const summary = await loadDatabase(engine, { ...server, volume }, dump, logins, signal)
        const folder = optionValue(
          [...(server.configOptions ?? []), ...commandWords(server.args)],
          '--datadir',
          '--dbpath',
        )
        const path = folder?.startsWith('/')
          ? posix.relative(mountAt, `${folder}/${posix.basename(marker)}`)
          : marker
        return { summary, expected: [{ path, bytes: null }] }
      },
    )
  } catch (error) {
    throw explainLoadError(error, backup, Boolean(target?.folder))
  }
}

/** Converts disk-full and permission errors to `operation.failed`, so that the backup is not marked as damaged. */
export function explainLoadError(
  error: unknown,
  { bytes }: Pick<StoredBackup, 'bytes'>,
  isShare: boolean,
): unknown {
  if (!(error instanceof AppError) || error.code.startsWith('backup.')) return error
  if (/no space left on device|dis[ck] quota exceeded/i.test(error.message))
    return new AppError(
      'operation.failed',
      `${isShare ? 'The share' : 'The node’s disk'} is full. Restoring the backup needs at least ${formatPreciseBytes(bytes)}.`,
      {
        hint: isShare
          ? 'Free up space on the share.'
          : 'Free up space on this node, or restore on another node.',
      },
    )
  if (isShare && /operation not permitted|permission denied|read-only file system/i.test(error.message))
    return new AppError(
      'operation.failed',
      'The network share does not allow Swarmdeck to write files or change file ownership.',
      {
        hint: 'Before you restore, export the share with write access and no_root_squash.',
      },
    )
  return error
}

export interface ArchiveSummary {
  count: number
  readonly samples: Map<'first' | 'largest' | 'last', ExpectedFile>
}

/** Yields a tar archive unchanged, and records its files in `summary` as they stream through. */
export async function* summarizeArchive(
  archive: AsyncIterable<Uint8Array>,
  summary: ArchiveSummary,
): AsyncGenerator<Uint8Array> {
  const { samples } = summary
  const tar = extract()
  tar.on('entry', ({ type, name, size }, entry, next) => {
    if (type === 'file' || type === 'link') summary.count += 1
    const [, ...segments] = name.split('/')
    // Do not sample a file whose name is invalid UTF-8, because the Docker API could not look it up later.
    if (type === 'file' && !isReservedName(segments[0] ?? '') && !name.includes('\uFFFD')) {
      const file = { path: segments.join('/'), bytes: size }
      if (!samples.has('first')) samples.set('first', file)
      if (size > (samples.get('largest')?.bytes ?? 0)) samples.set('largest', file)
      samples.set('last', file)
    }
    entry.on('end', next)
    entry.resume()
  })
  // Ignore parse errors. Docker reports them when it extracts the archive.
  tar.on('error', () => {})
  let wake = (): void => {}
  const nextEvent = (): Promise<void> => new Promise((resolve) => (wake = resolve))
  tar.on('drain', () => wake())
  tar.on('close', () => wake())
  const closed = new Promise<void>((resolve) => tar.once('close', () => resolve()))
  try {
    for await (const chunk of archive) {
      if (!tar.destroyed && !tar.write(chunk)) await nextEvent()
      yield chunk
    }
    if (!tar.destroyed) tar.end(undefined)
    await closed
  } finally {
    tar.destroy()
  }
}

/** No registry has a built image, so a node that lacks it loads the dump with the image that it was built from. */
async function withAvailableImage(
  engine: Engine,
  server: Omit<NewServer, 'volume'>,
  { baseImage }: StoredBackup,
  signal: AbortSignal,
): Promise<Omit<NewServer, 'volume'>> {
  if (baseImage === undefined || parseBuiltImage(server.image) === null) return server
  return (await orNull(inspectImage(engine, server.image, signal))) ? server : { ...server, image: baseImage }
}

/** For a built PostgreSQL, reads the data folder from the image, because its Dockerfile may have changed PGDATA. */
async function findLayout(
  database: DatabaseStorage | null,
  { kind, image }: Omit<NewServer, 'volume'>,
  readImage: () => Promise<DatabaseStorage>,
): Promise<Pick<DatabaseStorage, 'mountAt' | 'marker'>> {
  if (database === null) return readImage()
  if (kind !== 'postgres' || databaseKindOf(image, {}) !== null) return database
  const { folder } = await readImage()
  const marker = posix.relative(database.mountAt, `${folder}/PG_VERSION`)
  return isInFolder(folder, database.mountAt) ? { ...database, marker } : database
}

/** Finds the database's data folder from the environment variables and volumes that its image declares. */
async function readImageLayout(
  engine: Engine,
  { image, kind, env, args }: Omit<NewServer, 'volume'>,
  logins: ActionTools['logins'],
  signal: AbortSignal,
): Promise<DatabaseStorage> {
  const config = await readImageConfig(engine, image, logins, signal)
  const spec = {
    Labels: { [backupLabel]: kind },
    TaskTemplate: { ContainerSpec: { Image: image, Env: env, Args: args } },
  }
  const storage = databaseStorage(spec, {
    env: config?.Env ?? [],
    volumes: Object.keys(config?.Volumes ?? {}),
  })
  if (storage === null)
    throw new AppError('internal', `Swarmdeck cannot determine where ${image} stores its data.`)
  return storage
}
