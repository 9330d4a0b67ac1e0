// Named access tokens for the browser host, stored as hashes. Each open page or request is a session. It ends
// when its token expires or is revoked, even by another process that shares the data folder.
import { createHash, randomUUID } from 'node:crypto'
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { role, type Access } from '../../../shared/access/access.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Person, PersonDraft } from '../../../shared/model/person.ts'
import { inStore } from '../../core/store/database.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'
import type { Log } from '../../core/deps.ts'
import { freshToken } from './token.ts'

export interface Visit {
  readonly caller: Pick<Caller, 'user' | 'access'>
  readonly leave: () => void
}

interface Inside {
  readonly id: string
  readonly from: string
  readonly end: () => void
}

const texts = z.array(z.string())
const listIn = (json: string | null): string[] | null =>
  json === null ? null : texts.parse(JSON.parse(json))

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
  .transform((kept) => ({
    id: kept.id,
    name: kept.name,
    role: kept.role,
    clusters: listIn(kept.clusters),
    stacks: listIn(kept.stacks),
    createdAt: kept.created_at,
    expiresAt: kept.expires_at,
    lastUsedAt: kept.last_used_at,
    lastUsedFrom: kept.last_used_from,
  }))
type Kept = z.infer<typeof row>

const columns = 'id, name, role, clusters, stacks, created_at, expires_at, last_used_at, last_used_from'
const lookMs = 2_000
const usedMs = 60_000

/** A plain hash is enough, because a token has 256 random bits. */
const hashOf = (token: string): string => createHash('sha256').update(token).digest('hex')
const isOver = ({ expiresAt }: Kept): boolean => expiresAt !== null && Date.parse(expiresAt) <= Date.now()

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
    isExpired: isOver(token),
  }))

const readRows = (database: DatabaseSync, where: string, ...values: string[]): Kept[] =>
  inStore('read the tokens', () =>
    database
      .prepare(`SELECT ${columns} FROM people WHERE ${where}`)
      .all(...values)
      .map((each) => row.parse(each)),
  )

/** Supplies the access checks that depend on other features. */
type Reach = (token: Pick<Kept, 'id' | 'stacks'>) => Pick<Access, 'stacks' | 'find'>

export class People {
  readonly #database: DatabaseSync
  readonly #reach: Reach
  readonly #inside = new Set<Inside>()
  readonly #stopJob: () => void

  constructor(database: DatabaseSync, reach: Reach, log: Log) {
    this.#database = database
    this.#reach = reach
    this.#stopJob = startPeriodicJob({
      intervalMs: lookMs,
      log,
      failureMessage: 'Tokens could not be checked',
      run: () => this.#look(),
    })
  }

  /** Sorted by name. */
  list(): Omit<Person, 'isYou' | 'isStart' | 'rules'>[] {
    return this.#rows('TRUE ORDER BY name COLLATE NOCASE')
  }

  /** Errors: `object.name` */
  add({ name, role: given, clusters, stacks, expiresAt }: PersonDraft): {
    readonly id: string
    readonly token: string
  } {
    if (this.#rows('name = ? COLLATE NOCASE', name).length > 0)
      throw new AppError('object.name', `A token for ${name} already exists.`, { field: 'name' })
    const [id, token] = [randomUUID(), freshToken()]
    inStore('save a token', () =>
      this.#database
        .prepare(
          `INSERT INTO people (id, hash, name, role, clusters, stacks, created_at, expires_at) VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
        )
        .run(
          id,
          hashOf(token),
          name,
          given,
          clusters === null ? null : JSON.stringify(clusters),
          stacks === null ? null : JSON.stringify([...new Set(stacks)]),
          new Date().toISOString(),
          expiresAt,
        ),
    )
    return { id, token }
  }

  remove(id: string): void {
    inStore('revoke a token', () => this.#database.prepare('DELETE FROM people WHERE id = ?').run(id))
    this.#look()
  }

  /**
   * Starts a session. Returns null if the token is unknown or has expired.
   * @param from for example `Firefox from 10.20.0.40`
   * @param end called to close the session if the token becomes invalid
   */
  enter(token: string, from: string, end: () => void): Visit | null {
    const [kept] = this.#rows('hash = ?', hashOf(token))
    if (kept === undefined || isOver(kept)) return null
    const inside: Inside = { id: kept.id, from, end }
    this.#inside.add(inside)
    this.#note(kept, from)
    const access: Access = {
      id: kept.id,
      role: kept.role,
      clusters: kept.clusters === null ? null : new Set(kept.clusters),
      ...this.#reach(kept),
    }
    return { caller: { user: kept.name, access }, leave: () => this.#inside.delete(inside) }
  }

  close(): void {
    this.#stopJob()
  }

  /** Ends the sessions of expired and revoked tokens. */
  #look(): void {
    if (this.#inside.size === 0) return
    const kept = new Map(this.#rows('TRUE').map((each) => [each.id, each]))
    for (const inside of this.#inside) {
      const own = kept.get(inside.id)
      if (own !== undefined && !isOver(own)) {
        this.#note(own, inside.from)
        continue
      }
      this.#inside.delete(inside)
      inside.end()
    }
  }

  #note({ id, lastUsedAt, lastUsedFrom }: Kept, from: string): void {
    const isFresh = lastUsedAt !== null && Date.now() - Date.parse(lastUsedAt) < usedMs
    if (isFresh && lastUsedFrom === from) return
    inStore('record the use of a token', () =>
      this.#database
        .prepare('UPDATE people SET last_used_at = ?, last_used_from = ? WHERE id = ?')
        .run(new Date().toISOString(), from, id),
    )
  }

  #rows(where: string, ...values: string[]): Kept[] {
    return readRows(this.#database, where, ...values)
  }
}
