// Passwords, passphrases and unlock keys, each with whoever it belongs to (`owners`): sealed into the database by the
// keychain or with a key file, else kept in memory until the program ends. Nothing here is ever logged or sent out of main.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { hopsOf } from './endpointSecrets.ts'
import { sudoHop, type Endpoint, type SecretState } from '../../../shared/model/connection.ts'
import type { Log, SecretStore } from '../deps.ts'
import type { EndpointSecrets } from './endpointSecrets.ts'
import { inStore } from './database.ts'

interface KeptSecret {
  readonly secret: string
  /** Whether it is in the database, sealed. */
  readonly saved: boolean
}

const row = z.object({ owner: z.string(), hop: z.number(), sealed: z.instanceof(Uint8Array) })

/** Whose secret it is. A connection's is its id. */
export const owners = {
  /** A node's own way (model/nodeLink.ts). */
  node: (connectionId: string, nodeId: string): string => `node:${connectionId}:${nodeId}`,
  /** A machine of a set-up, or its shared login (null). */
  setup: (setupId: string, machineId: string | null): string => `setup:${setupId}:${machineId ?? ''}`,
  /** The unlock key of the swarm that a set-up makes, as hop 0. No machine's id begins with `node:`. */
  setupSwarm: (setupId: string): string => `setup:${setupId}:node:swarm`,
  /** The password or token of a registry login, as hop 0. */
  registry: (server: string): string => `registry:${server}`,
  /** The address of a webhook that is told of alerts, as hop 0. */
  alertChannel: (channelId: string): string => `alertChannel:${channelId}`,
  /** Of a Git server, as in `https://github.com`: `USER:TOKEN` as hop 0. */
  gitServer: (origin: string): string => `git:${origin}`,
  /** What builds of an app read, as JSON, as hop 0. */
  app: (connectionId: string, app: string): string => `app:${connectionId}:${app}`,
  /** What deliveries to a cluster's webhook are signed with, as hop 0. */
  webhook: (connectionId: string): string => `webhook:${connectionId}`,
  /** The URL of the heartbeat, as hop 0. */
  heartbeat: (heartbeatId: string): string => `heartbeat:${heartbeatId}`,
  /** Of the login on the always-on host. */
  alwaysOn: 'alwaysOn',
  /** The password of a CIFS share's profile, as hop 0. */
  share: (profileId: string): string => `share:${profileId}`,
  /** The variables that were given beside a stack's files, as hop 0; digests of its secrets, as hop 1. */
  revision: (revisionId: string): string => `revision:${revisionId}`,
  /** The unlock key of a swarm, as hop 0. */
  swarm: (swarmId: string): string => `swarm:${swarmId}`,
  /** Unlock keys that a manager of the swarm may need besides, from hop 0 on. */
  swarmBeside: (swarmId: string): string => `swarm:${swarmId}:beside`,
  /** The unlock key that opens a backup, as hop 0. */
  backup: (backupId: string): string => `backup:${backupId}`,
  /** The login of a destination of backups, by hop, or its S3 secret key as hop 0. */
  destination: (name: string): string => `destination:${name}`,
  /** What encrypts the backups there, as hop 0. */
  destinationPassphrase: (name: string): string => `destinationPassphrase:${name}`,
}

/** Whether the user knows it anyway. An unlock key may open a backup, and a revision may be the only place of its variables. */
const isTyped = (owner: string): boolean => !/^(swarm|backup|revision):|^setup:[^:]*:node:swarm$/.test(owner)

/** Holds the opened secrets of all owners for as long as the program runs. */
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

  /** Opens what is sealed. One that the OS no longer opens counts as missing: the user is asked again. */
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
          this.#log('warn', 'A saved secret can no longer be opened', { owner, error: String(error) })
          return
        }
        this.#remember(owner, hop, { secret, saved: true })
        if (isWeak) await this.#strengthen(owner, hop, secret)
      }),
    )
  }

  /** Goes on with a keychain that answered late: opens what it sealed, and seals what was typed meanwhile. */
  async adopt(safe: SecretStore): Promise<void> {
    const typed = [...this.#kept].flatMap(([owner, hops]) =>
      [...hops].map(([hop, { secret }]) => ({ owner, hop, secret })),
    )
    this.#safe = safe
    await this.load()
    for (const { owner, hop, secret } of typed) await this.keep(owner, hop, secret)
  }

  /** Whose secrets were saved with a key that anybody can know, and now last for this session only. */
  get unsaved(): readonly string[] {
    return [...this.#unsaved]
  }

  /** As the link wants them. */
  of(owner: string, endpoint: Endpoint): EndpointSecrets {
    const kept = this.#kept.get(owner)
    return {
      hops: hopsOf(endpoint).map((_, hop) => kept?.get(hop)?.secret ?? null),
      sudo: kept?.get(sudoHop)?.secret ?? null,
    }
  }

  /** The names of all owners that begin so and have a secret. */
  family(prefix: string): string[] {
    return [...this.#kept]
      .filter(([owner, { size }]) => owner.startsWith(prefix) && size > 0)
      .map(([owner]) => owner)
      .sort()
  }

  /** One secret; null where none is kept. */
  one(owner: string, hop = 0): string | null {
    return this.#kept.get(owner)?.get(hop)?.secret ?? null
  }

  get #sealer(): 'keychain' | 'keyFile' {
    return this.#safe.sealer ?? 'keychain'
  }

  get persistent(): boolean {
    return this.#safe.persistent
  }

  /** Why secrets are not saved; null where they are. */
  get reason(): string | null {
    return this.#safe.reason
  }

  /**
   * Keeps a secret: sealed where that lasts, else for this session. What the other host sealed stays: whoever types a password
   * in the browser need not type it again on the desktop. Errors: `store.failed`.
   */
  async keep(owner: string, hop: number, secret: string): Promise<void> {
    this.#remember(owner, hop, { secret, saved: false })
    if (!this.#safe.persistent) return
    const sealed = await this.#sealed(owner, secret)
    // The older one would be used again at the next start.
    if (sealed === null) return this.#deleteOwn(owner, hop)
    this.#save(owner, hop, sealed)
    this.#remember(owner, hop, { secret, saved: true })
  }

  /** Keeps those that are given; the others stay as they are. Errors: `store.failed`. */
  async keepAll(owner: string, { hops, sudo = null }: EndpointSecrets): Promise<void> {
    for (const [hop, secret] of [...hops.entries(), [sudoHop, sudo] as const])
      if (secret !== null) await this.keep(owner, hop, secret)
  }

  /** Gives what one owner has to another that has none: as it lies sealed, so also what only the other host can open. */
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

  /** Those of every owner whose name begins so, as all nodes of a connection; also what only the other host can open. */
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

  /** Where the secrets of this owner's endpoint are; `missing` where a password is needed and none is kept. */
  state(owner: string, endpoint: Endpoint): SecretState {
    const kept = this.#kept.get(owner)
    const hops = hopsOf(endpoint)
    if (hops.some((hop, index) => hop.auth.kind === 'password' && !kept?.has(index))) return 'missing'
    const held = [sudoHop, ...hops.keys()].flatMap((hop) => kept?.get(hop) ?? [])
    if (held.length === 0) return 'none'
    return held.every((each) => each.saved) ? 'saved' : 'session'
  }

  /** Drops every opened secret from memory. */
  close(): void {
    this.#kept.clear()
  }

  /** Seals anew what anybody could open. Without a keyring it leaves the database, where it can be typed again. */
  async #strengthen(owner: string, hop: number, secret: string): Promise<void> {
    if (this.#safe.persistent) {
      const sealed = await this.#sealed(owner, secret)
      if (sealed !== null) this.#save(owner, hop, sealed)
      return
    }
    if (!isTyped(owner)) {
      this.#log('warn', 'A secret stays saved without a keyring: it may be the only copy', { owner })
      return
    }
    this.#deleteOwn(owner, hop)
    this.#remember(owner, hop, { secret, saved: false })
    this.#unsaved.add(owner)
  }

  /** Null where the OS refuses: it is kept for this session only then. */
  async #sealed(owner: string, secret: string): Promise<Uint8Array | null> {
    try {
      return await this.#safe.seal(secret)
    } catch {
      this.#log('warn', 'A secret could not be sealed; it is kept for this session only', { owner })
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

  /** Deletes what this program sealed. */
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
