// Saved connections and their secrets. Names are unique, and a secret is only ever sent to the host and user
// that it was entered for.
import { randomUUID } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { ConnectionDraft, Endpoint, SecretState } from '#shared/model/connection.ts'
import type { EndpointSecrets } from '../store/endpointSecrets.ts'
import { getEndpointKey } from '../dockerEndpoints/endpointKey.ts'
import { hopsOf, splitEndpoint } from '../store/endpointSecrets.ts'
import { owners } from '../store/secrets.ts'
import type { SavedConnection } from '../store/savedConnections.ts'
import type { Store } from '../store/store.ts'

export interface ConnectionPatch {
  readonly name?: string | undefined
  readonly readOnly?: boolean | undefined
  readonly endpoint?: Endpoint | undefined
}

/**
 * Methods throw errors with these codes: `connection.notFound` for an unknown ID, `input.invalid` for a
 * duplicate name, and `store.failed` if saving fails.
 */
export class ConnectionList {
  readonly #store: Pick<Store, 'connections' | 'secrets'>
  readonly #saved = new Map<string, SavedConnection>()

  constructor(store: Pick<Store, 'connections' | 'secrets'>) {
    this.#store = store
    for (const each of store.connections.list()) this.#saved.set(each.id, each)
  }

  /** Returns the connections in the order they were added. */
  all(): SavedConnection[] {
    return [...this.#saved.values()]
  }

  get(id: string): SavedConnection {
    const saved = this.#saved.get(id)
    if (saved === undefined) throw new AppError('connection.notFound', `There is no connection ${id}.`)
    return saved
  }

  async add(draft: ConnectionDraft): Promise<SavedConnection> {
    this.#assertNameIsFree(draft.name)
    const { endpoint, ...secrets } = splitEndpoint(draft.endpoint)
    const saved: SavedConnection = {
      id: randomUUID(),
      name: draft.name,
      readOnly: draft.readOnly,
      endpoint,
      createdAt: new Date().toISOString(),
    }
    this.#store.connections.insert(saved)
    this.#saved.set(saved.id, saved)
    await this.#store.secrets.saveAll(saved.id, secrets)
    return saved
  }

  /**
   * Saves the changes. Reports whether a reconnect is needed, which is the case if the endpoint or a secret
   * changed.
   * @param secrets for an endpoint that does not contain its secrets
   */
  async change(
    id: string,
    patch: ConnectionPatch,
    secrets?: EndpointSecrets,
  ): Promise<{ saved: SavedConnection; moved: boolean }> {
    const before = this.get(id)
    if (patch.name !== undefined) this.#assertNameIsFree(patch.name, id)
    const split = patch.endpoint === undefined ? null : splitEndpoint(patch.endpoint)
    const saved: SavedConnection = {
      ...before,
      name: patch.name ?? before.name,
      readOnly: patch.readOnly ?? before.readOnly,
      endpoint: split?.endpoint ?? before.endpoint,
    }
    this.#store.connections.update(saved)
    this.#saved.set(id, saved)
    if (split === null) return { saved, moved: false }
    await this.#store.secrets.reassign(id, before.endpoint, split.endpoint)
    await this.#store.secrets.saveAll(id, secrets ?? split)
    const same = JSON.stringify(before.endpoint) === JSON.stringify(split.endpoint)
    return { saved, moved: !same || [...split.hops, split.sudo].some((secret) => secret !== null) }
  }

  /** Also deletes the connection's secrets. */
  remove(id: string): void {
    this.get(id)
    this.#store.secrets.forgetAll(id)
    this.#store.secrets.forgetByPrefix(owners.app(id, ''))
    this.#store.secrets.forgetByPrefix(owners.drafts(id))
    this.#store.secrets.forgetAll(owners.webhook(id))
    this.#store.connections.remove(id)
    this.#saved.delete(id)
  }

  /** @param hop 0 for the target, 1 and up for jump hosts, or `SUDO_HOP` for the target's sudo password */
  async saveSecret(id: string, secret: string, hop: number): Promise<void> {
    const { name, endpoint } = this.get(id)
    if (hop >= hopsOf(endpoint).length) {
      throw new AppError('input.invalid', `${name} has no such jump host.`, { field: 'hop' })
    }
    await this.#store.secrets.save(id, hop, secret)
  }

  secretsOf({ id, endpoint }: SavedConnection): EndpointSecrets {
    return this.#store.secrets.forEndpoint(id, endpoint)
  }

  secretState({ id, endpoint }: SavedConnection): SecretState {
    return this.#store.secrets.state(id, endpoint)
  }

  /** The id of a saved connection with the same engine and user, or null. */
  savedAs(endpoint: Endpoint): string | null {
    const wanted = getEndpointKey(endpoint)
    return this.all().find((saved) => getEndpointKey(saved.endpoint) === wanted)?.id ?? null
  }

  /** Appends a number if the name is taken. */
  findFreeName(wanted: string): string {
    let name = wanted
    for (let n = 2; this.#nameTaken(name); n += 1) name = `${wanted} ${n}`
    return name
  }

  #assertNameIsFree(name: string, except?: string): void {
    if (this.#nameTaken(name, except)) {
      throw new AppError('input.invalid', `Another connection is already named ${name}.`, { field: 'name' })
    }
  }

  #nameTaken(name: string, except?: string): boolean {
    return this.all().some((saved) => saved.id !== except && saved.name.toLowerCase() === name.toLowerCase())
  }
}
