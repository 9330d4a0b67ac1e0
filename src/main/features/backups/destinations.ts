// Manages named backup destinations. Each destination is tested before it is saved.
import { randomUUID } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { AppError, assertNever } from '../../../shared/errors.ts'
import type {
  BackupDestination,
  BackupPlace,
  DestinationDraft,
} from '../../../shared/model/backupDestination.ts'
import { isAvailable } from '../../../shared/model/backupReading.ts'
import type { Host, OpenHost } from '../../core/hosts/host.ts'
import { expandPath } from '../../core/platform/paths.ts'
import { splitEndpoint, strangersOn, type EndpointSecrets } from '../../core/store/endpointSecrets.ts'
import { owners, type Secrets } from '../../core/store/secrets.ts'
import type { DestinationBook, KeptDestination } from './destinationBook.ts'
import { opensExistingBackups } from './manifests.ts'
import { folderPlace } from './places/folderPlace.ts'
import type { Place } from './places/place.ts'
import { s3Place } from './places/s3Place.ts'
import { sshPlace } from './places/sshPlace.ts'

interface Parts {
  readonly book: DestinationBook
  readonly secrets: Secrets
  readonly openHost: OpenHost
  readonly homeDir: string
  readonly fetch: typeof fetch
}

/** Distinguishes the backup folder from the empty mount point of an unmounted disk. */
export const marker = '.swarmdeck'
const markerText = 'Backups by Swarmdeck. Without this file, their disk counts as not mounted.\n'

export class Destinations {
  readonly #parts: Parts
  /** SSH connections, which stay open between backups. */
  readonly #hosts = new Map<string, Host>()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Errors: `engine.notFound`. */
  find(name: string): KeptDestination {
    const found = this.#parts.book.list().find((each) => each.name === name)
    if (found !== undefined) return found
    throw new AppError('engine.notFound', `There is no backup destination named ${name}.`)
  }

  /** Errors: `backup.destinationRefused` if the destination is unavailable, `ssh.*`. */
  async open(name: string, signal: AbortSignal): Promise<Place> {
    const { place: where } = this.find(name)
    const place = this.#placeOf(where, this.#kept(name, where), name)
    if (where.kind === 's3') return place
    try {
      await buffer(place.read(marker, signal))
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'backup.notFound') throw error
      throw new AppError(
        'backup.destinationRefused',
        `${where.path} is empty or is not the folder that was set up for ${name}. Its disk may not be mounted.`,
        { hint: 'Mount the disk. If the folder is right, open the destination and save it again.' },
      )
    }
    return place
  }

  /** Encrypts new backups and decrypts existing ones. Null if no passphrase is stored. */
  passphrase(name: string): string | null {
    return this.#parts.secrets.one(owners.destinationPassphrase(name))
  }

  /**
   * Tests the destination first by writing, reading and removing a small file. Omitted secrets are unchanged.
   * Errors: `input.invalid` with the invalid field, `object.name`, `ssh.*`.
   */
  async save(draft: DestinationDraft, isNew: boolean, signal: AbortSignal): Promise<BackupDestination> {
    const { book, secrets } = this.#parts
    const taken = book.list().find(({ name }) => name.toLowerCase() === draft.name.toLowerCase())
    if (isNew && taken !== undefined)
      throw new AppError('object.name', `A destination named ${taken.name} already exists.`, {
        field: 'name',
      })
    const before = isNew ? null : this.find(draft.name)
    const { place, login } = this.#split(draft, before)
    const passphrase = draft.passphrase ?? null
    const known = before === null ? null : this.passphrase(draft.name)
    if (passphrase !== null && known !== null && passphrase !== known)
      throw new AppError('input.invalid', 'The passphrase cannot be changed: older backups need it.', {
        field: 'passphrase',
        hint: 'To use another passphrase, add a destination with another folder.',
      })
    await this.#tried(place, login, known === null ? passphrase : null, signal)
    const saved = { name: draft.name, place, encrypted: passphrase !== null || before?.encrypted === true }
    book.save({ ...before, ...saved, seenAt: before?.seenAt ?? null, problem: null })
    await secrets.keepAll(owners.destination(draft.name), login)
    if (passphrase !== null) await secrets.keep(owners.destinationPassphrase(draft.name), 0, passphrase)
    await this.#letGo(draft.name)
    return saved
  }

  /** Records the destination's current problem, or that it has none. */
  note(name: string, error: AppError | null): void {
    const { book } = this.#parts
    const known = book.list().find((each) => each.name === name)
    if (known === undefined) return
    const problem = error?.toData() ?? null
    book.save({ ...known, seenAt: isAvailable(problem) ? new Date().toISOString() : known.seenAt, problem })
  }

  /** Does not delete the backups at the destination. */
  async remove(name: string): Promise<void> {
    const { book, secrets } = this.#parts
    book.remove(this.find(name).name)
    secrets.forgetAll(owners.destination(name))
    secrets.forgetAll(owners.destinationPassphrase(name))
    await this.#letGo(name)
  }

  async close(): Promise<void> {
    await Promise.all([...this.#hosts.keys()].map((name) => this.#letGo(name)))
  }

  async #letGo(name: string): Promise<void> {
    const host = this.#hosts.get(name)
    this.#hosts.delete(name)
    await host?.close()
  }

  /** Stored secrets are reused only for the same account at the same address. */
  #split(
    { name, place, secretKey }: DestinationDraft,
    before: BackupDestination | null,
  ): { readonly place: BackupPlace; readonly login: EndpointSecrets } {
    const old = before?.place
    const kept = old === undefined ? null : this.#kept(name, old)
    switch (place.kind) {
      case 'folder':
        return { place, login: { hops: [] } }
      case 's3': {
        const isSame = old?.kind === 's3' && old.url === place.url && old.accessKey === place.accessKey
        const key = secretKey ?? (isSame ? (kept?.hops[0] ?? null) : null)
        if (key === null || key === '')
          throw new AppError('input.invalid', 'Enter the secret key.', { field: 'secretKey' })
        return { place, login: { hops: [key] } }
      }
      case 'ssh': {
        const { endpoint, hops, sudo } = splitEndpoint(place.endpoint)
        const strangers = old?.kind === 'ssh' ? strangersOn(endpoint, old.endpoint) : null
        const keptHop = (hop: number): string | null =>
          strangers === null || strangers.includes(hop) ? null : (kept?.hops[hop] ?? null)
        return {
          place: { ...place, endpoint },
          login: { hops: hops.map((secret, hop) => secret ?? keptHop(hop)), sudo },
        }
      }
      default:
        return assertNever(place)
    }
  }

  #kept(name: string, place: BackupPlace): EndpointSecrets {
    const { secrets } = this.#parts
    const owner = owners.destination(name)
    return place.kind === 'ssh' ? secrets.of(owner, place.endpoint) : { hops: [secrets.one(owner)] }
  }

  /** @param name the key under which the SSH connection is cached */
  #placeOf(where: BackupPlace, login: EndpointSecrets, name: string, isTrial = false): Place {
    const { openHost, homeDir, fetch: send } = this.#parts
    switch (where.kind) {
      case 'folder':
        return folderPlace(expandPath(where.path, homeDir))
      case 's3': {
        const [secretKey = null] = login.hops
        // A test does not retry, because the user is waiting for the form.
        if (secretKey !== null) return s3Place(where, secretKey, { send, tries: isTrial ? 1 : 4 })
        throw new AppError('backup.destinationRefused', `No secret key is stored for ${where.bucket}.`, {
          hint: 'Open the destination and enter its secret key again.',
        })
      }
      case 'ssh': {
        const host = this.#hosts.get(name) ?? openHost(where.endpoint, login)
        this.#hosts.set(name, host)
        return sshPlace(host, where.path)
      }
      default:
        return assertNever(where)
    }
  }

  async #tried(
    where: BackupPlace,
    login: EndpointSecrets,
    newPassphrase: string | null,
    signal: AbortSignal,
  ): Promise<void> {
    const name = randomUUID()
    const path = `swarmdeck-test/${name}`
    try {
      const place = this.#placeOf(where, login, name, true)
      // List first, because some servers create a missing bucket on the first write.
      await place.list('swarmdeck-test', signal)
      await place.write(path, textOf(name), signal)
      const files = await place.list('swarmdeck-test', signal)
      const read = await buffer(place.read(path, signal))
      await place.remove([path], signal)
      if (read.toString() !== name || !files.some((file) => file.path === path))
        throw new AppError(
          'backup.destinationRefused',
          'A test file was written to the destination, but could not be read back correctly.',
        )
      if (newPassphrase !== null && !(await opensExistingBackups(place, newPassphrase, signal)))
        throw new AppError(
          'input.invalid',
          'This passphrase does not decrypt the existing backups at this destination.',
          {
            field: 'passphrase',
            hint: 'Enter their passphrase. To use a new one, choose another folder.',
          },
        )
      if (where.kind !== 's3') await place.write(marker, textOf(markerText), signal)
    } catch (error) {
      if (!(error instanceof AppError) || !/^backup\.|^host\.commandFailed$/.test(error.code)) throw error
      const field = error.field ?? (where.kind === 's3' ? 'place.bucket' : 'place.path')
      throw new AppError('input.invalid', error.message, { field, hint: error.hint, cause: error })
    } finally {
      await this.#letGo(name)
    }
  }
}

async function* textOf(text: string): AsyncIterable<Uint8Array> {
  yield Buffer.from(text)
}
