// Stores hashes of the browser host's named access tokens, and tracks their sessions. Each open page or
// running request is a session. A session is closed when its token expires or is revoked, even if another
// Swarmdeck process with the same data folder revoked it.
import { createHash, randomUUID } from 'node:crypto'
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { role, type Access } from '#shared/access/access.ts'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Person, PersonDraft } from '#shared/model/person.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { Log } from '#core/deps.ts'
import { generateToken } from './token.ts'

export interface TokenSession {
  readonly caller: Pick<Caller, 'user' | 'access' | 'author'>
  readonly leave: () => void
}

interface ActiveSession {
  readonly id: string
  readonly from: string
  readonly end: () => void
}

const stringList = z.array(z.string())
const parseList = (json: string | null): string[] | null =>
  json === null ? null : stringList.parse(JSON.parse(json))

const row = z
  .object({
    id: z.string(),
    name: z.string(),
    role,
    clusters: z.string().nullable(),
    stacks: z.string().nullable(),
    created_at: z.string(),
    expires_at: z.string().nullable(),
    last_used_at: z.string().nullable(),
    last_used_from: z.string(),
  })
  .transform((stored) => ({
    id: stored.id,
    name: stored.name,
    role: stored.role,
    clusters: parseList(stored.clusters),
    stacks: parseList(stored.stacks),
    createdAt: stored.created_at,
    expiresAt: stored.expires_at,
    lastUsedAt: stored.last_used_at,
    lastUsedFrom: stored.last_used_from,
  }))
type StoredToken = z.infer<typeof row>

const columns = 'id, name, role, clusters, stacks, created_at, expires_at, last_used_at, last_used_from'
const SESSION_CHECK_INTERVAL_MS = 2_000
const LAST_USED_PRECISION_MS = 60_000

/** No salt or slow password hash is needed, because a token has 256 random bits and cannot be guessed. */
const hashOf = (token: string): string => createHash('sha256').update(token).digest('hex')
const isExpired = ({ expiresAt }: StoredToken): boolean =>
  expiresAt !== null && Date.parse(expiresAt) <= Date.now()

export interface TokenState {
  readonly id: string
  readonly name: string
  readonly expiresAt: string | null
  readonly isExpired: boolean
}

/** All named tokens that have not been revoked. */
export const tokenStates = (database: DatabaseSync): TokenState[] =>
  readRows(database, 'TRUE').map((token) => ({
    id: token.id,
    name: token.name,
    expiresAt: token.expiresAt,
    isExpired: isExpired(token),
  }))

const readRows = (database: DatabaseSync, where: string, ...values: string[]): StoredToken[] =>
  withStoreErrors('read the tokens', () =>
    database
      .prepare(`SELECT ${columns} FROM people WHERE ${where}`)
      .all(...values)
      .map((each) => row.parse(each)),
  )

/** Builds a token's access checks. It is injected because the checks need data from other features. */
type ScopeResolver = (token: StoredToken) => Pick<Access, 'stacks' | 'find' | 'checkSource'>

export class TokenStore {
  readonly #database: DatabaseSync
  readonly #resolveScope: ScopeResolver
  readonly #sessions = new Set<ActiveSession>()
  readonly #stopJob: () => void

  constructor(database: DatabaseSync, resolveScope: ScopeResolver, log: Log) {
    this.#database = database
    this.#resolveScope = resolveScope
    this.#stopJob = startPeriodicJob({
      intervalMs: SESSION_CHECK_INTERVAL_MS,
      log,
      failureMessage: 'Tokens could not be checked',
      run: () => this.#checkSessions(),
    })
  }

  /** Sorted by name. */
  list(): Omit<Person, 'isYou' | 'isStart' | 'rules'>[] {
    return this.#rows('TRUE ORDER BY name COLLATE NOCASE')
  }

  /** Throws AppError `object.name` if a token with this name already exists. */
  add({ name, role: tokenRole, clusters, stacks, expiresAt }: PersonDraft): {
    readonly id: string
    readonly token: string
  } {
    if (this.#rows('name = ? COLLATE NOCASE', name).length > 0)
      throw new AppError('object.name', `A token for ${name} already exists.`, { field: 'name' })
    const [id, token] = [randomUUID(), generateToken()]
    withStoreErrors('save a token', () =>
      this.#database
        .prepare(
          `INSERT INTO people (id, hash, name, role, clusters, stacks, created_at, expires_at) VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
        )
        .run(
          id,
          hashOf(token),
          name,
          tokenRole,
          clusters === null ? null : JSON.stringify(clusters),
          stacks === null ? null : JSON.stringify([...new Set(stacks)]),
          new Date().toISOString(),
          expiresAt,
        ),
    )
    return { id, token }
  }

  remove(id: string): void {
    withStoreErrors('revoke a token', () => this.#database.prepare('DELETE FROM people WHERE id = ?').run(id))
    this.#checkSessions()
  }

  /**
   * Starts a session. Returns null if the token is unknown or has expired.
   * @param from describes the client, for example `Firefox from 10.20.0.40`
   * @param end called to close the session if the token becomes invalid
   */
  authenticate(token: string, from: string, end: () => void): TokenSession | null {
    const [stored] = this.#rows('hash = ?', hashOf(token))
    if (stored === undefined || isExpired(stored)) return null
    const session: ActiveSession = { id: stored.id, from, end }
    this.#sessions.add(session)
    this.#recordUse(stored, from)
    const access: Access = {
      id: stored.id,
      role: stored.role,
      clusters: stored.clusters === null ? null : new Set(stored.clusters),
      ...this.#resolveScope(stored),
    }
    return { caller: { user: stored.name, access }, leave: () => this.#sessions.delete(session) }
  }

  close(): void {
    this.#stopJob()
  }

  /** Ends the sessions of expired and revoked tokens. */
  #checkSessions(): void {
    if (this.#sessions.size === 0) return
    const stored = new Map(this.#rows('TRUE').map((each) => [each.id, each]))
    for (const session of this.#sessions) {
      const token = stored.get(session.id)
      if (token !== undefined && !isExpired(token)) {
        this.#recordUse(token, session.from)
        continue
      }
      this.#sessions.delete(session)
      session.end()
    }
  }

  #recordUse({ id, lastUsedAt, lastUsedFrom }: StoredToken, from: string): void {
    const isFresh = lastUsedAt !== null && Date.now() - Date.parse(lastUsedAt) < LAST_USED_PRECISION_MS
    if (isFresh && lastUsedFrom === from) return
    withStoreErrors('record the use of a token', () =>
      this.#database
        .prepare('UPDATE people SET last_used_at = ?, last_used_from = ? WHERE id = ?')
        .run(new Date().toISOString(), from, id),
    )
  }

  #rows(where: string, ...values: string[]): StoredToken[] {
    return readRows(this.#database, where, ...values)
  }
}
