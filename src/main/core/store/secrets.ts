// Stores passwords, passphrases and unlock keys by owner (see `owners`). They are encrypted in the database with the
// keychain or a key file, or otherwise held only in memory. Never log them or send them out of the main process.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { hopsOf } from './endpointSecrets.ts'
import { sudoHop, type Endpoint, type SecretState } from '../../../shared/model/connection.ts'
import type { Log, SecretStore } from '../deps.ts'
import type { EndpointSecrets } from './endpointSecrets.ts'
import { inStore } from './database.ts'

interface KeptSecret {
  readonly secret: string
  /** False if the secret is only in memory. */
  readonly saved: boolean
}

const row = z.object({ owner: z.string(), hop: z.number(), sealed: z.instanceof(Uint8Array) })

/** Owner keys. A connection's key is its ID. An owner with a single secret stores it as hop 0. */
export const owners = {
  /** The credentials of a node's custom route (model/nodeLink.ts). */
  node: (connectionId: string, nodeId: string): string => `node:${connectionId}:${nodeId}`,
  /** The credentials of a server in a setup, or the shared credentials if `machineId` is null. */
  setup: (setupId: string, machineId: string | null): string => `setup:${setupId}:${machineId ?? ''}`,
  /** The unlock key of the swarm that a setup creates. Server IDs never start with `node:`. */
  setupSwarm: (setupId: string): string => `setup:${setupId}:node:swarm`,
  /** A registry password or token. */
  registry: (server: string): string => `registry:${server}`,
  /** The webhook URL of an alert channel. */
  alertChannel: (channelId: string): string => `alertChannel:${channelId}`,
  /** `USER:TOKEN` for a Git server such as `https://github.com`. */
  gitServer: (origin: string): string => `git:${origin}`,
  /** An app's build secrets, as JSON. */
  app: (connectionId: string, app: string): string => `app:${connectionId}:${app}`,
  /** The signing secret of a cluster's webhook. */
  webhook: (connectionId: string): string => `webhook:${connectionId}`,
  /** The heartbeat URL. */
  heartbeat: (heartbeatId: string): string => `heartbeat:${heartbeatId}`,
  /** The credentials for the always-on host. */
  alwaysOn: 'alwaysOn',
  /** The password of a CIFS share profile. */
  share: (profileId: string): string => `share:${profileId}`,
  /** Hop 0 holds the variables supplied with a stack's files. Hop 1 holds the digests of its secrets. */
  revision: (revisionId: string): string => `revision:${revisionId}`,
  /** A swarm's unlock key. */
  swarm: (swarmId: string): string => `swarm:${swarmId}`,
  /** Additional unlock keys that a manager may need, one per hop. */
  swarmBeside: (swarmId: string): string => `swarm:${swarmId}:beside`,
  /** The unlock key that a swarm backup requires. */
  backup: (backupId: string): string => `backup:${backupId}`,
  /** The credentials of a backup destination by hop, or its S3 secret key as hop 0. */
  destination: (name: string): string => `destination:${name}`,
  /** The passphrase that encrypts a destination's backups. */
  destinationPassphrase: (name: string): string => `destinationPassphrase:${name}`,
}

/** Unlock keys and revision variables may exist nowhere else, so the user cannot be asked for them again. */
const isTyped = (owner: string): boolean => !/^(swarm|backup|revision):|^setup:[^:]*:node:swarm$/.test(owner)

/** Holds all decrypted secrets in memory while Swarmdeck runs. */
export class Secrets {
  readonly #database: DatabaseSync
  #safe: SecretStore
  readonly #log: Log
  readonly #kept = new Map<string, Map<number, KeptSecret>>()
  readonly #unsaved = new Set<string>()

  constructor(database: DatabaseSync, safe: SecretStore, log: Log) {
    this.#database = database
    this.#safe = safe
    this.#log = log
  }

  /** Decrypts the saved secrets. A secret that cannot be decrypted counts as missing, so the user is prompted again. */
  async load(): Promise<void> {
    const rows = inStore('read the secrets', () =>
      this.#database
        .prepare('SELECT owner, hop, sealed FROM secrets WHERE sealer = ?')
        .all(this.#sealer)
        .map((each) => row.parse(each)),
    )
    await Promise.all(
      rows.map(async ({ owner, hop, sealed }) => {
        const isWeak = this.#safe.isWeak?.(sealed) ?? false
        if (!this.#safe.persistent && !isWeak) return
        let secret: string
        try {
          secret = await this.#safe.open(sealed)
        } catch (error) {
          this.#log('warn', 'A saved secret could not be decrypted', { owner, error: String(error) })
          return
        }
        this.#remember(owner, hop, { secret, saved: true })
        if (isWeak) await this.#strengthen(owner, hop, secret)
      }),
    )
  }

  /** Switches to a keychain that responded late. Loads its secrets, then saves those entered in the meantime. */
  async adopt(safe: SecretStore): Promise<void> {
    const typed = [...this.#kept].flatMap(([owner, hops]) =>
      [...hops].map(([hop, { secret }]) => ({ owner, hop, secret })),
    )
    this.#safe = safe
    await this.load()
    for (const { owner, hop, secret } of typed) await this.keep(owner, hop, secret)
  }

  /** Owners whose secrets were saved with a publicly known key and now last only for this session. */
  get unsaved(): readonly string[] {
    return [...this.#unsaved]
  }

  of(owner: string, endpoint: Endpoint): EndpointSecrets {
    const kept = this.#kept.get(owner)
    return {
      hops: hopsOf(endpoint).map((_, hop) => kept?.get(hop)?.secret ?? null),
      sudo: kept?.get(sudoHop)?.secret ?? null,
    }
  }

  /** Lists the owners that start with `prefix` and have a secret. */
  family(prefix: string): string[] {
    return [...this.#kept]
      .filter(([owner, { size }]) => owner.startsWith(prefix) && size > 0)
      .map(([owner]) => owner)
      .sort()
  }

  one(owner: string, hop = 0): string | null {
    return this.#kept.get(owner)?.get(hop)?.secret ?? null
  }

  get #sealer(): 'keychain' | 'keyFile' {
    return this.#safe.sealer ?? 'keychain'
  }

  get persistent(): boolean {
    return this.#safe.persistent
  }

  /** Why secrets are not saved, or null if they are. */
  get reason(): string | null {
    return this.#safe.reason
  }

  /**
   * Saves a secret encrypted if possible, and otherwise for this session only. The other host's copy is preserved, so
   * entering a password in the browser does not make the desktop app prompt again. Errors: `store.failed`.
   */
  async keep(owner: string, hop: number, secret: string): Promise<void> {
    this.#remember(owner, hop, { secret, saved: false })
    if (!this.#safe.persistent) return
    const sealed = await this.#sealed(owner, secret)
    // Otherwise, the outdated secret would be loaded at the next start.
    if (sealed === null) return this.#deleteOwn(owner, hop)
    this.#save(owner, hop, sealed)
    this.#remember(owner, hop, { secret, saved: true })
  }

  /** Null entries leave the existing secret unchanged. Errors: `store.failed`. */
  async keepAll(owner: string, { hops, sudo = null }: EndpointSecrets): Promise<void> {
    for (const [hop, secret] of [...hops.entries(), [sudoHop, sudo] as const])
      if (secret !== null) await this.keep(owner, hop, secret)
  }

  /** Does nothing if `to` has secrets. Copies the encrypted rows, including those that only the other host can decrypt. */
  copy(from: string, to: string): void {
    inStore('copy the secrets', () => {
      const isThere = this.#database.prepare('SELECT 1 FROM secrets WHERE owner = ?').get(to) !== undefined
      if (isThere || this.#kept.has(to)) return
      this.#database
        .prepare('INSERT INTO secrets SELECT ?, hop, sealer, sealed FROM secrets WHERE owner = ?')
        .run(to, from)
      for (const [hop, kept] of this.#kept.get(from) ?? []) this.#remember(to, hop, kept)
    })
  }

  forget(owner: string, hop: number): void {
    this.#kept.get(owner)?.delete(hop)
    inStore('remove the secret', () =>
      this.#database.prepare('DELETE FROM secrets WHERE owner = ? AND hop = ?').run(owner, hop),
    )
  }

  /** Deletes the secrets of all owners with this prefix, such as a connection's nodes, for both hosts. */
  forgetFamily(prefix: string): void {
    for (const owner of this.#kept.keys()) if (owner.startsWith(prefix)) this.#kept.delete(owner)
    inStore('remove the secrets', () =>
      this.#database.prepare('DELETE FROM secrets WHERE substr(owner, 1, length(?1)) = ?1').run(prefix),
    )
  }

  forgetAll(owner: string): void {
    this.#kept.delete(owner)
    inStore('remove the secrets', () =>
      this.#database.prepare('DELETE FROM secrets WHERE owner = ?').run(owner),
    )
  }

  /** How the endpoint's secrets are stored. `missing` means that a required password is not available. */
  state(owner: string, endpoint: Endpoint): SecretState {
    const kept = this.#kept.get(owner)
    const hops = hopsOf(endpoint)
    if (hops.some((hop, index) => hop.auth.kind === 'password' && !kept?.has(index))) return 'missing'
    const held = [sudoHop, ...hops.keys()].flatMap((hop) => kept?.get(hop) ?? [])
    if (held.length === 0) return 'none'
    return held.every((each) => each.saved) ? 'saved' : 'session'
  }

  /** Clears the decrypted secrets from memory. */
  close(): void {
    this.#kept.clear()
  }

  /** Re-encrypts a weakly encrypted secret. Without a keyring, deletes it from the database if the user can re-enter it. */
  async #strengthen(owner: string, hop: number, secret: string): Promise<void> {
    if (this.#safe.persistent) {
      const sealed = await this.#sealed(owner, secret)
      if (sealed !== null) this.#save(owner, hop, sealed)
      return
    }
    if (!isTyped(owner)) {
      this.#log('warn', 'A secret remains saved without a keyring because it may be the only copy', { owner })
      return
    }
    this.#deleteOwn(owner, hop)
    this.#remember(owner, hop, { secret, saved: false })
    this.#unsaved.add(owner)
  }

  /** Returns null if encryption fails. */
  async #sealed(owner: string, secret: string): Promise<Uint8Array | null> {
    try {
      return await this.#safe.seal(secret)
    } catch {
      this.#log('warn', 'A secret could not be encrypted and is available for this session only', { owner })
      return null
    }
  }

  #save(owner: string, hop: number, sealed: Uint8Array): void {
    inStore('save the secret', () =>
      this.#database
        .prepare('INSERT OR REPLACE INTO secrets (owner, hop, sealer, sealed) VALUES (?, ?, ?, ?)')
        .run(owner, hop, this.#sealer, sealed),
    )
  }

  /** Deletes only this host's copy. */
  #deleteOwn(owner: string, hop: number): void {
    inStore('remove the secret', () =>
      this.#database
        .prepare('DELETE FROM secrets WHERE owner = ? AND hop = ? AND sealer = ?')
        .run(owner, hop, this.#sealer),
    )
  }

  #remember(owner: string, hop: number, kept: KeptSecret): void {
    const hops = this.#kept.get(owner) ?? new Map<number, KeptSecret>()
    hops.set(hop, kept)
    this.#kept.set(owner, hops)
  }
}
