// Allows one deploy of a stack at a time, across all installations. The lock is a config that its holder keeps
// updating. It expires when the updates stop.
import { randomUUID } from 'node:crypto'
import { AppError } from '../../../../shared/errors.ts'
import { withTimeout } from '../../../../shared/util/withTimeout.ts'
import {
  createInternalConfig,
  listInternalConfigs,
  relabelInternalConfig,
  removeInternalConfig,
  type InternalConfig,
} from '../../../core/docker/api/internalConfigs.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { readManagerTime } from '../../../core/state/read/readManagerClock.ts'
import { toKey, toPlainLine } from './recordFormat.ts'

export const LOCK_PREFIX = 'lock-'
const HOLDER_LABEL = 'swarmdeck.lock.holder'
const TOKEN_LABEL = 'swarmdeck.lock.token'
const RENEW_INTERVAL_MS = 10_000
/** For this long after a renewal, the lock cannot have expired. */
const TRUST_MS = 25_000
const EXPIRY_MS = 45_000

export const isLockExpired = ({ updatedAtMs, labels }: InternalConfig, managerNowMs: number): boolean =>
  labels[TOKEN_LABEL] === undefined || managerNowMs - updatedAtMs > EXPIRY_MS

export class DeployLock {
  readonly #getEngine: (signal: AbortSignal) => Promise<Engine>
  readonly #stack: string
  readonly #name: string
  readonly #labels: Readonly<Record<string, string>>
  #id: string | null = null
  #timer: NodeJS.Timeout | undefined
  /** Wall-clock time, because the monotonic clock stops while the computer sleeps. */
  #renewedAtMs = 0
  #renewal: Promise<void> | null = null
  /** The other holder's last update, and when it was first seen. */
  #observed = { version: 0, atMs: 0 }

  constructor(getEngine: (signal: AbortSignal) => Promise<Engine>, stack: string, holder: string) {
    this.#getEngine = getEngine
    this.#stack = stack
    this.#name = LOCK_PREFIX + toKey(stack)
    this.#labels = { [HOLDER_LABEL]: toPlainLine(holder), [TOKEN_LABEL]: randomUUID() }
  }

  /** Returns null if the lock was acquired, and otherwise its holder. It is safe to repeat after an error. */
  async tryAcquire(signal: AbortSignal): Promise<string | null> {
    const engine = await this.#getEngine(signal)
    for (let attempt = 1; ; attempt += 1) {
      this.#renewedAtMs = Date.now()
      try {
        this.#id = await createInternalConfig(engine, { name: this.#name, labels: this.#labels }, signal)
      } catch (error) {
        // A socket proxy or an authorization plugin may forbid new configs. The deploy then runs without a lock.
        if (error instanceof AppError && error.code === 'engine.invalid') return null
        throw error
      }
      if (this.#id !== null) {
        // If a renewal fails, the next one or `assertHeld` tries again.
        this.#timer = setInterval(() => void this.#renew().catch(() => {}), RENEW_INTERVAL_MS).unref()
        return null
      }
      const other = await this.#read(engine, signal)
      if (attempt > 1 || (other !== undefined && !(await this.#removeIfAbandoned(engine, other, signal))))
        return toPlainLine(other?.labels[HOLDER_LABEL] ?? 'another deploy')
    }
  }

  /** Throws AppError `engine.conflict` if another deploy took over, for example while this computer was asleep. */
  async assertHeld(): Promise<void> {
    if (Date.now() - this.#renewedAtMs > TRUST_MS) await this.#renew()
  }

  async release(signal: AbortSignal): Promise<void> {
    clearInterval(this.#timer)
    const id = this.#id
    this.#id = null
    if (id !== null) await removeInternalConfig(await this.#getEngine(signal), id, signal)
  }

  async #read(engine: Engine, signal: AbortSignal): Promise<InternalConfig | undefined> {
    return (await listInternalConfigs(engine, [this.#name], signal)).find(({ name }) => name === this.#name)
  }

  async #removeIfAbandoned(engine: Engine, other: InternalConfig, signal: AbortSignal): Promise<boolean> {
    if (this.#observed.version !== other.version)
      this.#observed = { version: other.version, atMs: Date.now() }
    const isAbandoned =
      // The response to an earlier attempt was lost.
      other.labels[TOKEN_LABEL] === this.#labels[TOKEN_LABEL] ||
      // The lock's time is in the future if a manager's clock was set back.
      Date.now() - this.#observed.atMs > EXPIRY_MS ||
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
    if (!isHeld)
      throw new AppError(
        'engine.conflict',
        `Another deploy of ${this.#stack} started while this deploy could not reach the cluster.`,
        { hint: 'Check the stack’s history before you deploy again.' },
      )
  }
}
