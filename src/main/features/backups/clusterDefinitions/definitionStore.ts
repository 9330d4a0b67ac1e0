// Stores cluster definitions (backups of a swarm's configuration) and their images in encrypted form. Each
// definition's manifest is written last, so a file without a manifest is left over from an interrupted
// backup.
import { hash, randomBytes } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { isUsable } from '#shared/storage/backup.ts'
import { clusterDefinition, type ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { DefinitionManifest, DefinitionSummary } from '#shared/storage/clusterDefinitionManifest.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Log } from '#core/deps.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { withPeriodicGc } from '#core/platform/garbageCollector.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { seriesIdOf } from '../inventory/backupIdentity.ts'
import type { BackupRef, BackupStore } from '../backupTypes.ts'
import { StreamMonitor } from '#core/transfer/compression.ts'
import { folderOf, writeManifest } from '../manifests.ts'
import { findUndersizedBackups } from '../maintenance/retention.ts'
import { PARTIAL_FILE_SUFFIX } from '../storage/storage.ts'
import {
  damagedError,
  decrypt,
  encrypt,
  MAX_DEFINITION_BYTES,
  readAll,
  readDefinitionManifest,
} from './definitionFiles.ts'
import {
  contentPath,
  DEFINITIONS_FOLDER,
  imagePath,
  isContentPath,
  isDefinitionPath,
  isImagePath,
  seriesFolder,
  swarmFolder,
  type Series,
} from './definitionPaths.ts'
import { countMissing, needsSecrets } from './missingDataWarnings.ts'
import { verifyImageArchive } from './verifyImageArchive.ts'
import { chunksToStream } from '../chunksToStream.ts'

interface Deps {
  readonly backupStore: Pick<BackupStore, 'open' | 'passphraseOf' | 'list'>
  readonly isEncrypted: (destination: string) => boolean
  readonly log: Log
}

export type StoredDefinition = Omit<DefinitionSummary, 'lostCount'>
export type DefinitionStore = ReturnType<typeof createDefinitionStore>

const PARALLEL_READS = 8
/**
 * How long a decrypted definition is cached. Action previews refresh every few seconds, and each decryption
 * runs scrypt for about a second.
 */
const DECRYPTED_TTL_MS = 60_000
const CLEANUP_TIMEOUT_MS = 10_000

const incompleteWriteError = (destination: string): AppError =>
  new AppError('backup.destinationRefused', `${destination} accepted a file, but did not store all of it.`, {
    hint: 'Check the free space and the health of the destination, then back up again.',
  })

export function createDefinitionStore({ backupStore, isEncrypted, log }: Deps) {
  const { open, passphraseOf } = backupStore
  const manifests = new Map<string, { readonly version: string; readonly manifest: DefinitionManifest }>()
  const decrypted = new Map<string, string>()

  async function scan(destination: string, folder: string, signal: AbortSignal) {
    const storage = await open(destination, signal)
    const files = await storage.list(folder, signal)
    const sizes = new Map(files.map(({ path, bytes }) => [path, bytes]))
    const manifestFiles = files.filter(({ path }) => isDefinitionPath(path))
    const definitions: StoredDefinition[] = []
    await forEachConcurrent(manifestFiles, PARALLEL_READS, async ({ path, bytes, changedAt }) => {
      const version = `${bytes} ${changedAt.getTime()}`
      const cached = manifests.get(`${destination}/${path}`)
      try {
        const manifest =
          cached?.version === version ? cached.manifest : await readDefinitionManifest(storage, path, signal)
        manifests.set(`${destination}/${path}`, { version, manifest })
        const size = sizes.get(contentPath(path))
        const fileProblem = size === undefined ? 'missing' : 'wrongSize'
        definitions.push({
          ...manifest,
          destination,
          path,
          ...(size !== manifest.storedBytes && { fileProblem }),
        })
      } catch (error) {
        if (!(error instanceof AppError) || !['backup.damaged', 'backup.notFound'].includes(error.code))
          throw error
        log('warn', 'The manifest of a cluster definition cannot be read', { destination, path })
      }
    })
    definitions.sort((a, b) => b.createdAt.localeCompare(a.createdAt))
    const isAllReadable = definitions.filter(({ format }) => format === 1).length === manifestFiles.length
    return { storage, files, sizes, definitions, isAllReadable }
  }

  /**
   * Removes files that no definition refers to. Recent files are kept, because they may belong to a backup
   * that is still running.
   * @param released the image paths of definitions that were just deleted. If unused, these images are
   * removed regardless of their age.
   */
  async function removeUnused(
    destination: string,
    folder: string,
    releasedImages: readonly string[],
    signal: AbortSignal,
  ) {
    const { storage, files, definitions, isAllReadable } = await scan(destination, folder, signal)
    if (!isAllReadable) return
    const used = new Set(definitions.flatMap(({ path, images }) => [contentPath(path), ...images]))
    const cutoff = Math.max(...files.map(({ changedAt }) => changedAt.getTime())) - DAY_MS
    const unused = files
      .filter(({ path }) => isContentPath(path) || isImagePath(path) || path.endsWith(PARTIAL_FILE_SUFFIX))
      .filter(
        ({ path, changedAt }) =>
          !used.has(path) && (releasedImages.includes(path) || changedAt.getTime() < cutoff),
      )
      .map(({ path }) => path)
    if (unused.length > 0) await storage.remove(unused, signal)
    await storage.cleanUp?.(folder, signal)
  }

  return {
    /** False for an unknown destination. */
    isEncrypted,

    /**
     * Lists the definitions of all swarms, newest first. Only manifests are read, so no passphrase is needed.
     */
    list: async (destination: string, signal: AbortSignal): Promise<DefinitionSummary[]> => {
      const { definitions, sizes, isAllReadable } = await scan(destination, DEFINITIONS_FOLDER, signal)
      // If a manifest is unreadable, continue so that `backupStore.list` reports it to the user.
      if (definitions.length === 0 && isAllReadable) return []
      const stored = await backupStore.list(destination, signal)
      const backups = stored.filter(isUsable)
      const undersized = new Set(
        [...Map.groupBy(stored, seriesIdOf).values()].flatMap(findUndersizedBackups).map(({ path }) => path),
      )
      const existingPaths = new Set([...sizes.keys(), ...backups.map(({ path }) => path)])
      return definitions.map((each) => ({
        ...each,
        lostCount: [...each.backups, ...each.images].filter((path) => !existingPaths.has(path)).length,
        hasSizeDrop: each.backups.some((path) => undersized.has(path)),
      }))
    },

    /** Lists the definitions of all stacks and backup rules of one swarm. */
    listOfSwarm: async (
      destination: string,
      swarmId: string,
      signal: AbortSignal,
    ): Promise<StoredDefinition[]> => (await scan(destination, swarmFolder(swarmId), signal)).definitions,

    /**
     * Lists the definitions for one swarm, stack and backup rule, newest first. The folder's contents must be
     * filtered, because stacks with similar names can share a folder.
     */
    listSeries: async (
      destination: string,
      series: Series,
      signal: AbortSignal,
    ): Promise<StoredDefinition[]> =>
      (await scan(destination, seriesFolder(series), signal)).definitions.filter(
        ({ swarmId, stack, ruleId }) =>
          swarmId === series.swarmId && stack === series.stack && ruleId === series.ruleId,
      ),

    /**
     * Returns the decrypted definition, which contains secrets.
     * @throws AppError `backup.notFound`, `backup.damaged` or `backup.destinationRefused`
     * @throws AppError `input.invalid` if a newer version of Swarmdeck saved the definition
     */
    read: async ({ destination, path }: BackupRef, signal: AbortSignal): Promise<ClusterDefinition> => {
      const storage = await open(destination, signal)
      const { format, sha256 } = await readDefinitionManifest(storage, path, signal)
      if (format !== 1)
        throw new AppError('input.invalid', 'A newer version of Swarmdeck saved this cluster definition.', {
          hint: 'Upgrade Swarmdeck to use this backup.',
        })
      const stored = await readAll(storage.read(contentPath(path), signal))
      if (hash('sha256', stored) !== sha256) throw damagedError()
      const passphrase = passphraseOf(destination)
      const key = hash('sha256', sha256 + passphrase)
      let text = decrypted.get(key)
      if (text === undefined) {
        text = (await readAll(decrypt(chunksToStream(stored), passphrase, signal))).toString()
        decrypted.set(key, text)
        setTimeout(() => decrypted.delete(key), DECRYPTED_TTL_MS).unref()
      }
      // Do not pass on the parser's error, because its message can contain secrets.
      const { data } = clusterDefinition.safeParse(tryParseJson(text))
      if (data === undefined) throw damagedError()
      return data
    },

    /** Yields a tar archive for `docker load`. Throws AppError `backup.damaged` if the image is incomplete. */
    readImage: async function* (
      destination: string,
      path: string,
      signal: AbortSignal,
    ): AsyncGenerator<Uint8Array> {
      if (!isImagePath(path)) throw new AppError('backup.notFound', `${path} is not a saved image.`)
      const stored = (await open(destination, signal)).read(path, signal)
      yield* verifyImageArchive(decrypt(stored, passphraseOf(destination), signal))
    },

    /**
     * Stores an image archive, or reuses the file if an earlier backup already contains this image. If a
     * backup test found that earlier backup damaged, the file is written again.
     * @throws AppError `backup.damaged` if the image is incomplete
     */
    addImage: async (
      destination: string,
      series: Series,
      { imageId, read }: { readonly imageId: string; readonly read: () => AsyncIterable<Uint8Array> },
      signal: AbortSignal,
    ) => {
      const path = imagePath(series, imageId)
      const { storage, sizes, definitions } = await scan(destination, folderOf(path), signal)
      const previous = definitions.find(({ images }) => images.includes(path))
      const isTrusted =
        previous !== undefined && (previous.tested?.missingCount ?? 0) <= previous.missingCount
      const storedBytes = sizes.get(path)
      if (isTrusted && storedBytes !== undefined) return { imageId, path, storedBytes }
      const written = new StreamMonitor()
      await storage.write(
        path,
        withPeriodicGc(written.tap(encrypt(verifyImageArchive(read()), passphraseOf(destination), signal))),
        signal,
      )
      if ((await scan(destination, folderOf(path), signal)).sizes.get(path) !== written.bytes)
        throw incompleteWriteError(destination)
      return { imageId, path, storedBytes: written.bytes }
    },

    /** Writes the definition, and verifies it by reading it back. */
    add: async (
      destination: string,
      definition: ClusterDefinition,
      origin: Pick<DefinitionManifest, 'ruleId' | 'secretValues'>,
      signal: AbortSignal,
    ): Promise<StoredDefinition> => {
      const text = JSON.stringify(clusterDefinition.parse(definition))
      if (Buffer.byteLength(text) > MAX_DEFINITION_BYTES)
        throw new AppError('input.invalid', 'The cluster definition is larger than 256 MiB.', {
          hint: 'Back up each stack separately.',
        })
      const content = await readAll(encrypt(chunksToStream(text), passphraseOf(destination), signal))
      const manifest = {
        ...summarize(definition),
        ...origin,
        needsSecrets: needsSecrets(definition),
        storedBytes: content.length,
        sha256: hash('sha256', content),
      }
      const time = definition.createdAt.slice(0, 19).replaceAll(':', '')
      const path = `${seriesFolder(manifest)}/${time}Z-${randomBytes(4).toString('hex')}.manifest.json`
      const storage = await open(destination, signal)
      try {
        await storage.write(contentPath(path), chunksToStream(content), signal)
        if (!content.equals(await readAll(storage.read(contentPath(path), signal))))
          throw incompleteWriteError(destination)
        await writeManifest(storage, path, manifest, signal)
        await readDefinitionManifest(storage, path, signal)
      } catch (error) {
        await storage.remove([path, contentPath(path)], abortAfter(CLEANUP_TIMEOUT_MS)).catch(() => {})
        throw error
      }
      await removeUnused(destination, folderOf(path), [], signal).catch((error: unknown) =>
        log('warn', 'Files of interrupted backups could not be removed', {
          destination,
          error: String(error),
        }),
      )
      return { ...manifest, destination, path }
    },

    /**
     * Saves a test result in the manifest. Errors are only logged, because the destination may be read-only.
     * @param missingCount the number of missing items, or null if the definition itself is damaged
     */
    recordTest: async (
      { destination, path }: BackupRef,
      missingCount: number | null,
      signal: AbortSignal,
    ): Promise<void> => {
      try {
        const storage = await open(destination, signal)
        const manifest = await readDefinitionManifest(storage, path, signal)
        const tested = {
          at: new Date().toISOString(),
          missingCount: missingCount ?? manifest.missingCount + 1,
        }
        await writeManifest(storage, path, { ...manifest, tested }, signal)
        manifests.delete(`${destination}/${path}`)
      } catch (error) {
        log('warn', 'The result of a test could not be recorded', { path, error: String(error) })
      }
    },

    /** Removes saved cluster definitions, and then their unused images. Volume and database backups are kept. */
    remove: async (destination: string, paths: readonly string[], signal: AbortSignal): Promise<void> => {
      for (const [folder, group] of Map.groupBy(paths.filter(isDefinitionPath), folderOf)) {
        const { storage, definitions } = await scan(destination, folder, signal)
        await storage.remove(group, signal)
        await storage.remove(group.map(contentPath), signal)
        for (const path of group) manifests.delete(`${destination}/${path}`)
        const releasedImages = definitions.flatMap(({ path, images }) => (group.includes(path) ? images : []))
        await removeUnused(destination, folder, releasedImages, signal)
      }
    },
  }
}

const summarize = ({ format, cluster, swarmId, stack, createdAt, ...content }: ClusterDefinition) => ({
  format,
  cluster,
  swarmId,
  stack,
  createdAt,
  stacks: content.stacks.map(({ name }) => name),
  nodes: content.nodes.map(({ hostname }) => hostname),
  serviceCount: content.services.length,
  missingCount: countMissing(content.gaps),
  backups: content.data.flatMap(({ backup }) => backup ?? []),
  images: content.images.flatMap(({ archive }) => archive?.path ?? []),
})
