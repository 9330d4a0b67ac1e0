// Stores passwords, passphrases and unlock keys, grouped by owner (see `owners`). Secrets are encrypted with
// the keychain or a key file and saved in the database. If neither is available, they are held only in
// memory. Never log secrets or send them out of the main process. Only a draft returns to its author.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { fillMissingSecrets, findStaleSecretHops, hopsOf } from './endpointSecrets.ts'
import { SUDO_HOP, type Endpoint, type SecretState } from '#shared/model/connection.ts'
import type { Log, SecretStore } from '../deps.ts'
import type { EndpointSecrets } from './endpointSecrets.ts'
import { withStoreErrors } from './database.ts'

interface CachedSecret {
  readonly secret: string
  /** False if the secret is only in memory. */
  readonly saved: boolean
}

const row = z.object({ owner: z.string(), hop: z.number(), sealed: z.instanceof(Uint8Array) })

/**
 * Builds owner names. A secret is identified by an owner, such as a connection ID, and an index that starts
 * at 0. The index is called `hop`, because an SSH connection has one secret per hop.
 */
export const owners = {
  /** The credentials for a node that has custom connection settings (model/nodeConnection.ts). */
  node: (connectionId: string, nodeId: string): string => `node:${connectionId}:${nodeId}`,
  /**
   * The credentials for one server during cluster setup. Pass null as `machineId` for the credentials that
   * the servers share.
   */
  setup: (setupId: string, machineId: string | null): string => `setup:${setupId}:${machineId ?? ''}`,
  /**
   * The unlock key of a swarm created during setup. `node:` keeps this name from colliding with the server
   * credentials above.
   */
  setupSwarm: (setupId: string): string => `setup:${setupId}:node:swarm`,
  /** A registry password or token. */
  registry: (server: string): string => `registry:${server}`,
  /** An alert channel's webhook URL, or its endpoint as JSON. */
  alertChannel: (channelId: string): string => `alertChannel:${channelId}`,
  /** `USER:TOKEN` for a Git server such as `https://github.com`. */
  gitServer: (origin: string): string => `git:${origin}`,
  forgottenHost: (id: string): string => `forgottenHost:${id}`,
  rebuild: (connectionId: string): string => `rebuild:${connectionId}`,
  /** An app's build secrets, as JSON. */
  app: (connectionId: string, app: string): string => `app:${connectionId}:${app}`,
  /** The prefix of all drafts, of a connection's drafts, or of one token's drafts in that connection. */
  drafts: (...ids: [connectionId?: string, tokenId?: string]): string => `${['draft', ...ids].join(':')}:`,
  /** The signing secret of a cluster's webhook. */
  webhook: (connectionId: string): string => `webhook:${connectionId}`,
  /** The heartbeat URL. */
  heartbeat: (heartbeatId: string): string => `heartbeat:${heartbeatId}`,
  /** The credentials for the always-on host. */
  alwaysOn: 'alwaysOn',
  /** The password of a CIFS share profile. */
  share: (profileId: string): string => `share:${profileId}`,
  /**
   * Hop 0 holds the variables that were supplied with a stack revision. Hop 1 holds the digests of the
   * stack's Docker secrets. Hop 2 holds the variables from the revision's record in the swarm.
   */
  revision: (revisionId: string): string => `revision:${revisionId}`,
  /** A swarm's unlock key. */
  swarm: (swarmId: string): string => `swarm:${swarmId}`,
  /** Fallback unlock keys that a manager may need besides the current key, stored one per `hop`. */
  swarmBeside: (swarmId: string): string => `swarm:${swarmId}:beside`,
  /** The unlock key that a swarm backup requires. */
  backup: (backupId: string): string => `backup:${backupId}`,
  /**
   * The credentials for a backup destination. An SSH destination has one secret per hop. An S3 destination
   * stores its secret key as hop 0.
   */
  destination: (name: string): string => `destination:${name}`,
  /** The passphrase that encrypts a destination's backups. */
  destinationPassphrase: (name: string): string => `destinationPassphrase:${name}`,
}

/**
 * Whether the user could enter this secret again if it were deleted. False for unlock keys and stack
 * variables, because Swarmdeck may hold the only copy.
 */
const canBeReentered = (owner: string): boolean =>
  !/^(swarm|backup|revision):|^setup:[^:]*:node:swarm$/.test(owner)

/** Holds all decrypted secrets in memory while Swarmdeck runs. */
export class Secrets {
  readonly #database: DatabaseSync
  #secretStore: SecretStore
  readonly #log: Log
  readonly #cache = new Map<string, Map<number, CachedSecret>>()
  readonly #unsaved = new Set<string>()
  #hasFailedSave = false

  constructor(database: DatabaseSync, secretStore: SecretStore, log: Log) {
    this.#database = database
    this.#secretStore = secretStore
    this.#log = log
  }

  /** Decrypts the saved secrets. A secret that cannot be decrypted counts as missing, so the user is prompted again. */
  async load(): Promise<void> {
    const rows = withStoreErrors('read the secrets', () =>
      this.#database
        .prepare('SELECT owner, hop, sealed FROM secrets WHERE sealer = ?')
        .all(this.#sealer)
        .map((each) => row.parse(each)),
    )
    await Promise.all(
      rows.map(async ({ owner, hop, sealed }) => {
        const isWeak = this.#secretStore.isWeak?.(sealed) ?? false
        if (!this.#secretStore.persistent && !isWeak) return
        let secret: string
        try {
          secret = await this.#secretStore.open(sealed)
        } catch (error) {
          this.#log('warn', 'A saved secret could not be decrypted', { owner, error: String(error) })
          return
        }
        this.#remember(owner, hop, { secret, saved: true })
        if (isWeak) await this.#replaceWeakSecret(owner, hop, secret)
      }),
    )
  }

  /**
   * Switches to a keychain that became available after startup. Loads the secrets that it can decrypt, and
   * saves the secrets that the user entered in the meantime.
   */
  async adopt(secretStore: SecretStore): Promise<void> {
    const enteredSecrets = [...this.#cache].flatMap(([owner, hops]) =>
      [...hops].map(([hop, { secret }]) => ({ owner, hop, secret })),
    )
    this.#secretStore = secretStore
    await this.load()
    for (const { owner, hop, secret } of enteredSecrets) await this.save(owner, hop, secret)
  }

  /**
   * The owners whose secrets exist only in memory. These secrets were deleted from the database because they
   * were weakly encrypted.
   */
  get unsaved(): readonly string[] {
    return [...this.#unsaved]
  }

  forEndpoint(owner: string, endpoint: Endpoint): EndpointSecrets {
    const cached = this.#cache.get(owner)
    return {
      hops: hopsOf(endpoint).map((_, hop) => cached?.get(hop)?.secret ?? null),
      sudo: cached?.get(SUDO_HOP)?.secret ?? null,
    }
  }

  /** Lists the owner names that start with `prefix`. Owners without a secret are omitted. */
  listOwners(prefix: string): string[] {
    return [...this.#cache]
      .filter(([owner, { size }]) => owner.startsWith(prefix) && size > 0)
      .map(([owner]) => owner)
      .sort()
  }

  get(owner: string, hop = 0): string | null {
    return this.#cache.get(owner)?.get(hop)?.secret ?? null
  }

  /** False if the secret is missing or exists only in memory. */
  isSaved(owner: string, hop = 0): boolean {
    return this.#cache.get(owner)?.get(hop)?.saved ?? false
  }

  get #sealer(): 'keychain' | 'keyFile' {
    return this.#secretStore.sealer ?? 'keychain'
  }

  get persistent(): boolean {
    return this.#secretStore.persistent && !this.#hasFailedSave
  }

  /** Why secrets are not saved, or null if they are. */
  get reason(): string | null {
    return this.#hasFailedSave ? 'The keychain stopped working in this session.' : this.#secretStore.reason
  }

  /**
   * Encrypts and saves a secret. If encryption is unavailable, the secret stays in memory only. The desktop
   * app and the browser host use different encryption keys, so each stores its own copy.
   * @throws AppError `store.failed`
   */
  async save(owner: string, hop: number, secret: string): Promise<void> {
    this.#remember(owner, hop, { secret, saved: false })
    if (!this.#secretStore.persistent) return
    const sealed = await this.#tryEncrypt(owner, secret)
    // The earlier row stays, because it may be the only copy of a key that is still needed.
    this.#hasFailedSave ||= sealed === null
    if (sealed === null) return
    this.#writeRow(owner, hop, sealed)
    this.#remember(owner, hop, { secret, saved: true })
  }

  /** Saves an endpoint's secrets. A null entry leaves the saved secret unchanged. Throws AppError `store.failed`. */
  async saveAll(owner: string, { hops, sudo = null }: EndpointSecrets): Promise<void> {
    for (const [hop, secret] of [...hops.entries(), [SUDO_HOP, sudo] as const])
      if (secret !== null) await this.save(owner, hop, secret)
  }

  /** After an endpoint is edited, keeps each secret only for its login, which may now be another hop. */
  async reassign(owner: string, before: Endpoint, after: Endpoint): Promise<void> {
    const saved = { endpoint: before, secrets: this.forEndpoint(owner, before) }
    const { hops } = fillMissingSecrets(after, { hops: [] }, [saved])
    const stale = findStaleSecretHops(after, before)
    for (const hop of stale) this.forget(owner, hop)
    if (stale.length > 0) await this.saveAll(owner, { hops })
  }

  /**
   * Copies all secrets of owner `from` to owner `to` without decrypting them. This includes the secrets saved
   * by the desktop app and those saved by the browser host. Does nothing if `to` already has secrets.
   */
  copy(from: string, to: string): void {
    withStoreErrors('copy the secrets', () => {
      const exists = this.#database.prepare('SELECT 1 FROM secrets WHERE owner = ?').get(to) !== undefined
      if (exists || this.#cache.has(to)) return
      this.#database
        .prepare('INSERT INTO secrets SELECT ?, hop, sealer, sealed FROM secrets WHERE owner = ?')
        .run(to, from)
      for (const [hop, cached] of this.#cache.get(from) ?? []) this.#remember(to, hop, cached)
    })
  }

  forget(owner: string, hop: number): void {
    this.#cache.get(owner)?.delete(hop)
    withStoreErrors('remove the secret', () =>
      this.#database.prepare('DELETE FROM secrets WHERE owner = ? AND hop = ?').run(owner, hop),
    )
  }

  /**
   * Deletes the secrets of every owner whose name starts with `prefix`, for both the desktop app and the
   * browser host.
   */
  forgetByPrefix(prefix: string): void {
    for (const owner of this.#cache.keys()) if (owner.startsWith(prefix)) this.#cache.delete(owner)
    withStoreErrors('remove the secrets', () =>
      this.#database
        .prepare('DELETE FROM secrets WHERE substr(owner, 1, length(:prefix)) = :prefix')
        .run({ prefix }),
    )
  }

  forgetAll(owner: string): void {
    this.#cache.delete(owner)
    withStoreErrors('remove the secrets', () =>
      this.#database.prepare('DELETE FROM secrets WHERE owner = ?').run(owner),
    )
  }

  /** How the endpoint's secrets are stored. `missing` means that a required password is not available. */
  state(owner: string, endpoint: Endpoint): SecretState {
    const cached = this.#cache.get(owner)
    const hops = hopsOf(endpoint)
    if (hops.some((hop, index) => hop.auth.kind === 'password' && !cached?.has(index))) return 'missing'
    const available = [SUDO_HOP, ...hops.keys()].flatMap((hop) => cached?.get(hop) ?? [])
    if (available.length === 0) return 'none'
    return available.every((each) => each.saved) ? 'saved' : 'session'
  }

  /** Clears the decrypted secrets from memory. */
  close(): void {
    this.#cache.clear()
  }

  /**
   * Re-encrypts a weakly encrypted secret with the keyring. Without a keyring, the secret is deleted from the
   * database, but only if the user can enter it again.
   */
  async #replaceWeakSecret(owner: string, hop: number, secret: string): Promise<void> {
    if (this.#secretStore.persistent) {
      const sealed = await this.#tryEncrypt(owner, secret)
      if (sealed !== null) this.#writeRow(owner, hop, sealed)
      return
    }
    if (!canBeReentered(owner)) {
      this.#log(
        'warn',
        'No keyring is available. A weakly encrypted secret was kept because it may be the only copy',
        { owner },
      )
      return
    }
    this.#deleteRow(owner, hop)
    this.#remember(owner, hop, { secret, saved: false })
    this.#unsaved.add(owner)
  }

  /** Returns null if encryption fails. */
  async #tryEncrypt(owner: string, secret: string): Promise<Uint8Array | null> {
    try {
      return await this.#secretStore.seal(secret)
    } catch {
      this.#log('warn', 'A secret could not be encrypted and is available for this session only', { owner })
      return null
    }
  }

  #writeRow(owner: string, hop: number, sealed: Uint8Array): void {
    withStoreErrors('save the secret', () =>
      this.#database
        .prepare('INSERT OR REPLACE INTO secrets (owner, hop, sealer, sealed) VALUES (?, ?, ?, ?)')
        .run(owner, hop, this.#sealer, sealed),
    )
  }

  /** Deletes only the row for the current key source (keychain or key file). */
  #deleteRow(owner: string, hop: number): void {
    withStoreErrors('remove the secret', () =>
      this.#database
        .prepare('DELETE FROM secrets WHERE owner = ? AND hop = ? AND sealer = ?')
        .run(owner, hop, this.#sealer),
    )
  }

  #remember(owner: string, hop: number, cached: CachedSecret): void {
    const hops = this.#cache.get(owner) ?? new Map<number, CachedSecret>()
    hops.set(hop, cached)
    this.#cache.set(owner, hops)
  }
}
