// Allows one deploy of a stack at a time, across all installations. The lock is a config that its holder keeps
// updating. It expires when the updates stop. Waiting deploys keep a ticket in the same way, and run in the order of
// their requests, so that the latest request runs last.
import { randomUUID } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import {
  createInternalConfig,
  listInternalConfigs,
  relabelInternalConfig,
  removeInternalConfig,
  type InternalConfig,
} from '#core/docker/api/internalConfigs.ts'
import type { Engine } from '#core/docker/engine.ts'
import { readManagerTime } from '#core/state/read/readManagerClock.ts'
import { toKey, toPlainLine } from './recordFormat.ts'

export const LOCK_PREFIX = 'lock-'
const TICKET_PREFIX = 'wait-'
const POSITION_LABEL = 'swarmdeck.lock.position'
const HOLDER_LABEL = 'swarmdeck.lock.holder'
const TOKEN_LABEL = 'swarmdeck.lock.token'
const RENEW_INTERVAL_MS = 10_000
/** For this long after a renewal, the lock cannot have expired. */
const TRUST_MS = 25_000
const EXPIRY_MS = 45_000

export const isLockExpired = ({ updatedAtMs, labels }: InternalConfig, managerNowMs: number): boolean =>
  labels[TOKEN_LABEL] === undefined || managerNowMs - updatedAtMs > EXPIRY_MS

const positionOf = ({ labels }: InternalConfig): number => Number(labels[POSITION_LABEL]) || 0

export class DeployLock {
  readonly #getEngine: (signal: AbortSignal) => Promise<Engine>
  readonly #stack: string
  readonly #name: string
  readonly #labels: Readonly<Record<string, string>>
  readonly #ticketName: string
  #id: string | null = null
  #ticketId: string | null = null
  #isForbidden = false
  #timer: NodeJS.Timeout | undefined
  /** Wall-clock time, because the monotonic clock stops while the computer sleeps. */
  #renewedAtMs = 0
  #renewal: Promise<void> | null = null
  /** The last update of each other lock and ticket, and when it was first seen. */
  readonly #observed = new Map<string, { readonly version: number; readonly atMs: number }>()

  constructor(getEngine: (signal: AbortSignal) => Promise<Engine>, stack: string, holder: string) {
    this.#getEngine = getEngine
    this.#stack = stack
    this.#name = LOCK_PREFIX + toKey(stack)
    this.#ticketName = `${TICKET_PREFIX}${toKey(stack)}-${toKey(randomUUID())}`
    this.#labels = { [HOLDER_LABEL]: toPlainLine(holder), [TOKEN_LABEL]: randomUUID() }
  }

  /**
   * Returns null if the lock was acquired, and otherwise the author of the deploy that goes first. It is safe to repeat
   * after an error. Throws AppError `engine.conflict` if a later deploy has passed this one.
   */
  async tryAcquire(signal: AbortSignal): Promise<string | null> {
    const engine = await this.#getEngine(signal)
    const configs = await listInternalConfigs(
      engine,
      [this.#name, TICKET_PREFIX + toKey(this.#stack)],
      signal,
    )
    // The lock has no position, so it comes first.
    const queue = configs.toSorted((a, b) => positionOf(a) - positionOf(b) || (a.name < b.name ? -1 : 1))
    const ticket = queue.find(({ name }) => name === this.#ticketName)
    if (this.#ticketId !== null && ticket?.labels[TOKEN_LABEL] === undefined) throw this.#takeoverError()
    this.#ticketId = ticket?.id ?? null
    let holder: string | undefined
    try {
      for (const other of ticket ? queue.slice(0, queue.indexOf(ticket)) : queue) {
        if (await this.#removeIfAbandoned(engine, other, signal)) continue
        holder = toPlainLine(other.labels[HOLDER_LABEL] ?? 'another deploy')
        break
      }
      if (holder === undefined && (await this.#create(engine, signal))) return null
      if (ticket === undefined) {
        const labels = {
          ...this.#labels,
          [POSITION_LABEL]: String(Math.max(0, ...queue.map(positionOf)) + 1),
        }
        this.#ticketId = await createInternalConfig(engine, { name: this.#ticketName, labels }, signal)
      } else if (Date.now() - this.#renewedAtMs > RENEW_INTERVAL_MS) {
        await relabelInternalConfig(engine, ticket, ticket.labels, signal)
        this.#renewedAtMs = Date.now()
      }
    } catch (error) {
      // A socket proxy or an authorization plugin may forbid new configs.
      if (!(error instanceof AppError && error.code === 'engine.invalid')) throw error
      this.#isForbidden = true
      return holder ?? null
    }
    return holder ?? toPlainLine((await this.#read(engine, signal))?.labels[HOLDER_LABEL] ?? 'another deploy')
  }

  listWarnings(): string[] {
    return this.#isForbidden
      ? [
          `Other deploys of ${this.#stack} will not wait for this one, because Docker refused to create the config that locks the stack.`,
        ]
      : []
  }

  /** Throws AppError `engine.conflict` if another deploy took over, for example while this computer was asleep. */
  async assertHeld(): Promise<void> {
    if (Date.now() - this.#renewedAtMs > TRUST_MS) await this.#renew()
  }

  async release(signal: AbortSignal): Promise<void> {
    clearInterval(this.#timer)
    const ids = [this.#ticketId, this.#id]
    this.#id = this.#ticketId = null
    for (const id of ids)
      if (id !== null) await removeInternalConfig(await this.#getEngine(signal), id, signal)
  }

  async #create(engine: Engine, signal: AbortSignal): Promise<boolean> {
    this.#renewedAtMs = Date.now()
    this.#id = await createInternalConfig(engine, { name: this.#name, labels: this.#labels }, signal)
    if (this.#id === null) return false
    // If a renewal fails, the next one or `assertHeld` tries again.
    this.#timer = setInterval(() => void this.#renew().catch(() => {}), RENEW_INTERVAL_MS).unref()
    return true
  }

  async #read(engine: Engine, signal: AbortSignal): Promise<InternalConfig | undefined> {
    return (await listInternalConfigs(engine, [this.#name], signal)).find(({ name }) => name === this.#name)
  }

  async #removeIfAbandoned(engine: Engine, other: InternalConfig, signal: AbortSignal): Promise<boolean> {
    let observed = this.#observed.get(other.name)
    if (observed?.version !== other.version)
      this.#observed.set(other.name, (observed = { version: other.version, atMs: Date.now() }))
    const isAbandoned =
      // The response to an earlier attempt was lost.
      other.labels[TOKEN_LABEL] === this.#labels[TOKEN_LABEL] ||
      // The lock's time is in the future if a manager's clock was set back.
      Date.now() - observed.atMs > EXPIRY_MS ||
      isLockExpired(other, await readManagerTime(engine, signal))
    // Unlike a removal, the update fails if the holder has just renewed the lock.
    if (!isAbandoned || !(await relabelInternalConfig(engine, other, {}, signal))) return false
    await removeInternalConfig(engine, other.id, signal)
    return true
  }

  #renew(): Promise<void> {
    return (this.#renewal ??= this.#sendRenewal().finally(() => (this.#renewal = null)))
  }

  async #sendRenewal(): Promise<void> {
    if (this.#id === null) return
    const startedAtMs = Date.now()
    const signal = withTimeout(undefined, TRUST_MS)
    const engine = await this.#getEngine(signal)
    const lock = await this.#read(engine, signal)
    const isHeld =
      lock !== undefined &&
      lock.labels[TOKEN_LABEL] === this.#labels[TOKEN_LABEL] &&
      (await relabelInternalConfig(engine, lock, this.#labels, signal))
    this.#renewedAtMs = isHeld ? startedAtMs : 0
    if (!isHeld) throw this.#takeoverError()
  }

  #takeoverError(): AppError {
    return new AppError(
      'engine.conflict',
      `Another deploy of ${this.#stack} started while this deploy could not reach the cluster.`,
      { hint: 'Check the stack’s history before you deploy again.' },
    )
  }
}
