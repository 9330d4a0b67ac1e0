// Manages named backup destinations. Each destination is tested before it is saved.
import { randomUUID } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { AppError, assertNever } from '#shared/errors.ts'
import {
  INCREMENTAL_NEEDS_PASSPHRASE,
  type BackupDestination,
  type BackupLocation,
  type DestinationDraft,
} from '#shared/model/data/backupDestination.ts'
import { isAvailable } from '#shared/storage/backupOverview.ts'
import type { Host, OpenHost } from '#core/hosts/host.ts'
import { RecentRefusal } from '#core/hosts/recentRefusal.ts'
import { expandPath } from '#core/platform/paths.ts'
import {
  splitEndpoint,
  fillMissingSecrets,
  listSavedHops,
  type EndpointSecrets,
} from '#core/store/endpointSecrets.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'
import type { DestinationStore, StoredDestination } from './destinationStore.ts'
import { canDecryptExistingBackups, isNewestIncremental } from '../manifests.ts'
import { createFolderStorage } from './folderStorage.ts'
import type { BackupStorage } from './storage.ts'
import { createS3Storage } from './s3Storage.ts'
import { createSshStorage } from './sshStorage.ts'
import { chunksToStream } from '../chunksToStream.ts'

interface DestinationsDeps {
  readonly destinationStore: DestinationStore
  readonly secrets: Secrets
  readonly openHost: OpenHost
  readonly homeDir: string
  readonly fetch: typeof fetch
  /**
   * If set, this passphrase is used for every destination. The demo sets it so that a demo destination never
   * reads the stored passphrase of a real destination with the same name.
   */
  readonly fixedPassphrase?: string | undefined
}

/**
 * Swarmdeck writes this file to each backup folder. If the file is missing, the folder may be the empty mount
 * point of an unmounted disk, so the destination is treated as unavailable.
 */
export const MARKER_FILE = '.swarmdeck'
const MARKER_TEXT = 'Do not delete this file. Swarmdeck uses it to check that the backup disk is mounted.\n'
export const TEST_FOLDER = 'swarmdeck-test'

function checkIncremental({ kind }: BackupLocation, encrypted: boolean): void {
  if (kind !== 's3')
    throw new AppError('input.invalid', 'Incremental backups need S3 storage.', {
      field: 'incremental',
      hint: 'Set incremental to false.',
    })
  if (!encrypted)
    throw new AppError('input.invalid', INCREMENTAL_NEEDS_PASSPHRASE, {
      field: 'passphrase',
      hint: 'Enter a passphrase, or turn off incremental backups.',
    })
}

export class Destinations {
  readonly #deps: DestinationsDeps
  /** SSH connections by destination name. They stay open between backups. */
  readonly #hosts = new Map<string, Host>()
  readonly #refusals = new Map<string, RecentRefusal>()

  constructor(deps: DestinationsDeps) {
    this.#deps = deps
  }

  /** Throws AppError `engine.notFound` if no destination has this name. */
  find(name: string): StoredDestination {
    const found = this.#deps.destinationStore.list().find((each) => each.name === name)
    if (found !== undefined) return found
    throw new AppError('engine.notFound', `There is no backup destination named ${name}.`)
  }

  /** Throws AppError `backup.destinationRefused` if the destination is unavailable. SSH errors are passed on. */
  async open(name: string, signal: AbortSignal): Promise<BackupStorage> {
    const { place: location } = this.find(name)
    const storage = this.#createStorage(location, this.#loadSecrets(name, location), name)
    if (location.kind === 's3') return storage
    const refusal = this.#refusals.get(name) ?? new RecentRefusal('edit the destination and save it again')
    this.#refusals.set(name, refusal)
    refusal.throwIfRecent()
    try {
      await buffer(storage.read(MARKER_FILE, signal))
    } catch (error) {
      refusal.record(error)
      if (!(error instanceof AppError) || error.code !== 'backup.notFound') throw error
      throw new AppError(
        'backup.destinationRefused',
        `${location.path} is empty or is not the folder that was set up for “${name}”. Its disk may not be mounted.`,
        {
          hint: 'Mount the disk. If the disk is already mounted and the folder is correct, edit the destination and save it again.',
        },
      )
    }
    return storage
  }

  /** Returns the stored secret key of an S3 destination, for the nodes that run restic. */
  secretKey(name: string): string | null {
    return this.#deps.secrets.get(owners.destination(name))
  }

  /** Returns the passphrase for the destination's backups, or null if none is stored. */
  passphrase(name: string): string | null {
    return this.#deps.fixedPassphrase ?? this.#deps.secrets.get(owners.destinationPassphrase(name))
  }

  lacksPassphrase({ name, encrypted }: BackupDestination): boolean {
    return encrypted && this.passphrase(name) === null
  }

  /**
   * Tests the destination with a small file, then saves the destination. If `draft` omits a secret, the
   * stored value is kept.
   * @throws AppError `object.name` if the name is taken, `input.invalid` if a field is invalid
   * or the test fails, or `ssh.*`
   */
  async save(draft: DestinationDraft, isNew: boolean, signal: AbortSignal): Promise<BackupDestination> {
    const { destinationStore: store, secrets } = this.#deps
    const existing = store.list().find(({ name }) => name.toLowerCase() === draft.name.toLowerCase())
    if (isNew && existing !== undefined)
      throw new AppError('object.name', `A destination named ${existing.name} already exists.`, {
        field: 'name',
      })
    const previous = isNew ? null : this.find(draft.name)
    const { place, credentials } = this.#extractSecrets(draft, previous)
    const passphrase = draft.passphrase ?? null
    const stored = previous === null ? null : this.passphrase(draft.name)
    if (passphrase === null && previous !== null && this.lacksPassphrase(previous))
      throw new AppError('input.invalid', 'The passphrase is no longer saved.', {
        field: 'passphrase',
        hint: 'Enter it again.',
      })
    if (passphrase !== null && stored !== null && passphrase !== stored)
      throw new AppError(
        'input.invalid',
        'The passphrase cannot be changed, because existing backups are encrypted with it.',
        {
          field: 'passphrase',
          hint: 'To use a different passphrase, add a new destination that has its own folder.',
        },
      )
    const encrypted = passphrase !== null || previous?.encrypted === true
    const requested = draft.incremental ?? previous?.incremental
    if (requested === true) checkIncremental(place, encrypted)
    if (isNew && place.kind === 'folder' && draft.requireBackups !== true)
      await this.#createInHome(place.path)
    const { hasIncremental } = await this.#testAccess(
      place,
      credentials,
      stored === null ? passphrase : null,
      draft.requireBackups === true,
      signal,
    )
    // A rebuilt cluster continues with the kind of backups that it is restored from.
    const incremental = requested ?? (isNew && encrypted && hasIncremental ? true : undefined)
    const saved = {
      name: draft.name,
      place,
      encrypted,
      ...(incremental === undefined ? {} : { incremental }),
    }
    store.save({ ...previous, ...saved, seenAt: previous?.seenAt ?? null, problem: null })
    await secrets.saveAll(owners.destination(draft.name), credentials)
    if (passphrase !== null) await secrets.save(owners.destinationPassphrase(draft.name), 0, passphrase)
    await this.#disconnect(draft.name)
    return saved
  }

  /** Creates a folder such as ~/backups. Elsewhere, a missing folder may mean that its disk is not mounted. */
  async #createInHome(path: string): Promise<void> {
    const folder = expandPath(path, this.#deps.homeDir)
    // The access test reports any failure.
    if (dirname(folder) === this.#deps.homeDir) await mkdir(folder, { mode: 0o700 }).catch(() => {})
  }

  /** Saves the destination's current error. Pass null to clear it. */
  recordProblem(name: string, error: AppError | null): void {
    const { destinationStore: store } = this.#deps
    const stored = store.list().find((each) => each.name === name)
    if (stored === undefined) return
    const problem = error?.toData() ?? null
    store.save({
      ...stored,
      seenAt: isAvailable(problem) ? new Date().toISOString() : stored.seenAt,
      problem,
    })
  }

  /** Does not delete the backups at the destination. */
  async remove(name: string): Promise<void> {
    const { destinationStore: store, secrets } = this.#deps
    store.remove(this.find(name).name)
    secrets.forgetAll(owners.destination(name))
    secrets.forgetAll(owners.destinationPassphrase(name))
    await this.#disconnect(name)
  }

  async close(): Promise<void> {
    await Promise.all([...this.#hosts.keys()].map((name) => this.#disconnect(name)))
  }

  async #disconnect(name: string): Promise<void> {
    const host = this.#hosts.get(name)
    this.#hosts.delete(name)
    this.#refusals.delete(name)
    await host?.close()
  }

  /**
   * Separates the credentials from the rest of the draft. If the draft omits a secret, the stored secret is
   * reused, but only if the account and address are unchanged.
   */
  #extractSecrets(
    { name, place, secretKey }: DestinationDraft,
    previous: BackupDestination | null,
  ): { readonly place: BackupLocation; readonly credentials: EndpointSecrets } {
    const previousLocation = previous?.place
    const stored = previousLocation === undefined ? null : this.#loadSecrets(name, previousLocation)
    switch (place.kind) {
      case 'folder':
        return { place, credentials: { hops: [] } }
      case 's3': {
        const isSame =
          previousLocation?.kind === 's3' &&
          previousLocation.url === place.url &&
          previousLocation.accessKey === place.accessKey
        const key = secretKey ?? (isSame ? (stored?.hops[0] ?? null) : null)
        if (key === null || key === '')
          throw new AppError('input.invalid', 'Enter the secret key.', { field: 'secretKey' })
        return { place, credentials: { hops: [key] } }
      }
      case 'ssh': {
        const { endpoint, ...entered } = splitEndpoint(place.endpoint)
        const saved =
          previousLocation?.kind === 'ssh' && stored ? [{ ...previousLocation, secrets: stored }] : []
        return { place: { ...place, endpoint }, credentials: fillMissingSecrets(endpoint, entered, saved) }
      }
      default:
        return assertNever(place)
    }
  }

  listSavedSecrets({ name, place }: BackupDestination): number[] {
    return listSavedHops(this.#loadSecrets(name, place))
  }

  #loadSecrets(name: string, place: BackupLocation): EndpointSecrets {
    const { secrets } = this.#deps
    const owner = owners.destination(name)
    return place.kind === 'ssh' ? secrets.forEndpoint(owner, place.endpoint) : { hops: [secrets.get(owner)] }
  }

  /** @param name the key under which the SSH connection is cached */
  #createStorage(
    location: BackupLocation,
    credentials: EndpointSecrets,
    name: string,
    isTest = false,
  ): BackupStorage {
    const { openHost, homeDir, fetch: send } = this.#deps
    switch (location.kind) {
      case 'folder':
        return createFolderStorage(expandPath(location.path, homeDir))
      case 's3': {
        const [secretKey = null] = credentials.hops
        // Do not retry when testing a destination, because the user is waiting for the result.
        if (secretKey !== null)
          return createS3Storage(location, secretKey, { send, maxAttempts: isTest ? 1 : 4 })
        throw new AppError('backup.destinationRefused', `No secret key is stored for ${location.bucket}.`, {
          hint: 'Open the destination and enter its secret key again.',
        })
      }
      case 'ssh': {
        const host = this.#hosts.get(name) ?? openHost(location.endpoint, credentials)
        this.#hosts.set(name, host)
        return createSshStorage(host, location.path)
      }
      default:
        return assertNever(location)
    }
  }

  async #testAccess(
    location: BackupLocation,
    credentials: EndpointSecrets,
    newPassphrase: string | null,
    requireBackups: boolean,
    signal: AbortSignal,
  ): Promise<{ readonly hasIncremental: boolean }> {
    const name = randomUUID()
    const path = `${TEST_FOLDER}/${name}`
    try {
      const storage = this.#createStorage(location, credentials, name, true)
      // List the bucket before writing, so that a missing bucket causes an error. Some servers create a
      // missing bucket on the first write.
      await storage.list(TEST_FOLDER, signal)
      const paths = requireBackups ? (await storage.list('', signal)).map((file) => file.path) : []
      const hasIncremental = location.kind === 's3' && (await isNewestIncremental(storage, paths, signal))
      if (requireBackups && !hasIncremental && !paths.some((each) => each.endsWith('.age')))
        throw new AppError('backup.notFound', 'This location has no encrypted backups.', {
          hint: 'Enter the exact location where the backups were saved, including the folder.',
        })
      await storage.write(path, chunksToStream(name), signal)
      const files = await storage.list(TEST_FOLDER, signal)
      const read = await buffer(storage.read(path, signal))
      await storage.remove([path], signal)
      if (read.toString() !== name || !files.some((file) => file.path === path))
        throw new AppError(
          'backup.destinationRefused',
          'A test file was written to the destination, but could not be read back correctly.',
        )
      if (newPassphrase !== null && !(await canDecryptExistingBackups(storage, newPassphrase, signal)))
        throw new AppError(
          'input.invalid',
          'This passphrase does not decrypt the existing backups at this destination.',
          {
            field: 'passphrase',
            hint: 'Enter the passphrase used for the existing backups. To use a new passphrase, choose another folder.',
          },
        )
      if (location.kind !== 's3') await storage.write(MARKER_FILE, chunksToStream(MARKER_TEXT), signal)
      return { hasIncremental }
    } catch (error) {
      if (!(error instanceof AppError) || !/^backup\.|^host\.commandFailed$/.test(error.code)) throw error
      const field = error.field ?? (location.kind === 's3' ? 'place.bucket' : 'place.path')
      throw new AppError('input.invalid', error.message, { field, hint: error.hint, cause: error })
    } finally {
      await this.#disconnect(name)
    }
  }
}
