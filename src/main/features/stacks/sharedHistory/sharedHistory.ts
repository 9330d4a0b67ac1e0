// Keeps the local history of each stack and its records in the swarm in sync.
import { errorMessage } from '#shared/util/errorMessage.ts'
import { waitAtMost, withTimeout } from '#shared/util/withTimeout.ts'
import type { Core } from '#core/core.ts'
import {
  createInternalConfig,
  listInternalConfigs,
  removeInternalConfig,
} from '#core/docker/api/internalConfigs.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import type { Log } from '#core/deps.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'
import type { StackStores } from '../revisions/revisionImportExport.ts'
import { DeployLock, isLockExpired, LOCK_PREFIX } from './deployLock.ts'
import { deleteValues, expireRecords } from './expireRecords.ts'
import { importRecords, type StackRecords } from './importRecords.ts'
import { publishRevisions } from './publishRevisions.ts'
import {
  DISABLED_NAME,
  findStackKey,
  parseRecords,
  RECORD_PREFIX,
  toKey,
  VALUES_PREFIX,
  type SwarmRecord,
} from './recordFormat.ts'

export interface SharedHistory {
  /**
   * Imports the stack's newer revisions from the swarm. Call this before you read the local history.
   * @param options periodic work sets `ifChanged`, which skips the request unless Docker has reported a change
   */
  sync(
    connectionId: string,
    stack: string,
    signal: AbortSignal,
    options?: { ifChanged?: boolean },
  ): Promise<void>
  /** Writes the stack's newest local revisions to the swarm. Never throws: it returns warnings for the user. */
  publish(connectionId: string, stack: string): Promise<string[]>
  /** Deletes the values of a removed stack's revisions from the swarm. This installation keeps its copy. */
  deleteValues(
    connectionId: string,
    stack: string,
    ids: readonly string[],
    signal: AbortSignal,
  ): Promise<void>
  /** `release` waits for the stack's pending writes, and never throws. */
  createLock(connectionId: string, stack: string, holder: string): StackLock
  isEnabled(connectionId: string, signal: AbortSignal): Promise<boolean>
  /** Applies to every installation. Turning the history off deletes all records. */
  setEnabled(connectionId: string, isEnabled: boolean, signal: AbortSignal): Promise<void>
}

export type StackLock = Pick<DeployLock, 'tryAcquire' | 'assertHeld' | 'listWarnings'> & {
  release(): Promise<void>
}

interface SharedHistoryDeps extends Pick<Core, 'clusters' | 'work'> {
  readonly stores: StackStores
  readonly log: Log
}

/** What is known about a cluster whose events are followed. */
interface FollowedCluster {
  /** Keys of the stacks whose records have not changed since they were read. */
  readonly current: Set<string>
  /** The names of all stacks that have records. Null until they are read. */
  stacks: Set<string> | null
  /** Stacks whose last write failed. */
  readonly unpublished: Set<string>
  expiredAtMs: number
  /** The stacks that had services at the last maintenance. */
  liveStacks: ReadonlySet<string | null>
}

const TIMEOUT_MS = 30_000
/** How long a write may delay quitting. */
const QUIT_TIMEOUT_MS = 5_000
/** One revision causes several events. */
const EVENT_DELAY_MS = 200
const EXPIRY_INTERVAL_MS = 24 * 60 * 60_000
const MAX_PARALLEL_REQUESTS = 4

export class SwarmHistory implements SharedHistory {
  readonly #deps: SharedHistoryDeps
  readonly #followed = new Map<string, FollowedCluster>()
  readonly #queues = new Map<string, Promise<unknown>>()
  readonly #listeners = new Set<(connectionId: string, stack: string | null) => void>()

  constructor(deps: SharedHistoryDeps) {
    this.#deps = deps
  }

  async sync(
    connectionId: string,
    stack: string,
    signal: AbortSignal,
    { ifChanged = false } = {},
  ): Promise<void> {
    const key = toKey(stack)
    await this.#enqueue(connectionId, key, async () => {
      if (ifChanged && this.#followed.get(connectionId)?.current.has(key)) return
      await this.#import(connectionId, key, stack, signal)
    })
  }

  async publish(connectionId: string, stack: string): Promise<string[]> {
    const { clusters, stores, log } = this.#deps
    const unpublished = this.#followed.get(connectionId)?.unpublished
    const key = toKey(stack)
    try {
      const isComplete = await this.#enqueue(connectionId, key, async () => {
        unpublished?.delete(stack)
        const signal = withTimeout(undefined, TIMEOUT_MS)
        const found = await this.#import(connectionId, key, stack, signal)
        if (found === null || clusters.connection(connectionId).readOnly) return true
        return publishRevisions(await clusters.engine(connectionId, signal), found, stores, signal)
      })
      return isComplete
        ? []
        : [`The files of ${stack} are too large to store in the swarm, so others cannot open them.`]
    } catch (error) {
      unpublished?.add(stack)
      log('warn', 'A revision could not be written to the swarm', { connectionId, error: String(error) })
      return [`This revision of ${stack} is saved only on this computer for now. ${errorMessage(error)}`]
    } finally {
      this.#notify(connectionId, stack)
    }
  }

  async deleteValues(
    connectionId: string,
    stack: string,
    ids: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    this.#followed.get(connectionId)?.unpublished.delete(stack)
    await this.#enqueue(connectionId, toKey(stack), async () => {
      const found = await this.#import(connectionId, toKey(stack), stack, signal)
      const engine = await this.#deps.clusters.engine(connectionId, signal)
      if (found !== null)
        await deleteValues(
          engine,
          found.values.filter(({ id }) => ids.includes(id)),
          found.nowMs,
          signal,
        )
    })
  }

  createLock(connectionId: string, stack: string, holder: string): StackLock {
    const lock = new DeployLock((signal) => this.#deps.clusters.engine(connectionId, signal), stack, holder)
    const enqueue = <T>(run: () => Promise<T>) => this.#enqueue(connectionId, toKey(stack), run)
    return {
      tryAcquire: (signal) => enqueue(() => lock.tryAcquire(signal)),
      assertHeld: () => lock.assertHeld(),
      listWarnings: () => lock.listWarnings(),
      // A lock that cannot be removed expires.
      release: () => enqueue(() => lock.release(withTimeout(undefined, TIMEOUT_MS))).catch(() => {}),
    }
  }

  async isEnabled(connectionId: string, signal: AbortSignal): Promise<boolean> {
    const engine = await this.#deps.clusters.engine(connectionId, signal)
    return (await listInternalConfigs(engine, [DISABLED_NAME], signal)).length === 0
  }

  async setEnabled(connectionId: string, isEnabled: boolean, signal: AbortSignal): Promise<void> {
    const engine = await this.#deps.clusters.engine(connectionId, signal)
    if (!isEnabled) await createInternalConfig(engine, { name: DISABLED_NAME, labels: {} }, signal)
    const prefixes = isEnabled ? [DISABLED_NAME] : [VALUES_PREFIX, RECORD_PREFIX]
    await forEachConcurrent(
      await listInternalConfigs(engine, prefixes, signal),
      MAX_PARALLEL_REQUESTS,
      ({ id }) => removeInternalConfig(engine, id, signal),
    )
  }

  /** Imports the history of the stacks that have records but are not in `liveStacks`. */
  async syncRemoved(
    connectionId: string,
    liveStacks: ReadonlySet<string | null>,
    signal: AbortSignal,
  ): Promise<void> {
    const followed = this.#followed.get(connectionId)
    let stacks = followed?.stacks
    if (!stacks) {
      const engine = await this.#deps.clusters.engine(connectionId, signal)
      const values = parseRecords(await listInternalConfigs(engine, [VALUES_PREFIX], signal), VALUES_PREFIX)
      stacks = new Set(values.map(({ stack }) => stack))
      if (followed) followed.stacks = stacks
    }
    const removed = [...stacks].filter((stack) => !liveStacks.has(stack))
    await forEachConcurrent(removed, MAX_PARALLEL_REQUESTS, (stack) =>
      this.sync(connectionId, stack, signal, { ifChanged: true }),
    )
  }

  /** Calls `listener` when a stack's history has changed. `stack` is null if changes may have been missed. */
  onChange(listener: (connectionId: string, stack: string | null) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Imports records as they are written. Returns a function that stops. */
  follow(connectionId: string, feed: Pick<ClusterFeed, 'onInternalConfig'>): () => void {
    const followed: FollowedCluster = {
      current: new Set(),
      stacks: null,
      unpublished: new Set(),
      expiredAtMs: 0,
      liveStacks: new Set(),
    }
    this.#followed.set(connectionId, followed)
    const timers = new Map<string, NodeJS.Timeout>()
    const importChanged = (key: string): void => {
      timers.delete(key)
      // After a failure, the stack stays outdated, so the next reader tries again.
      this.#enqueue(connectionId, key, async () => {
        const signal = withTimeout(this.#deps.work.signal, TIMEOUT_MS)
        if (!followed.current.has(key)) await this.#import(connectionId, key, undefined, signal)
      }).catch(() => {})
    }
    const stopListening = feed.onInternalConfig((name) => {
      if (name === null) {
        followed.current.clear()
        followed.stacks = null
        for (const stack of followed.unpublished) void this.publish(connectionId, stack)
        return this.#notify(connectionId, null)
      }
      const key = findStackKey(name)
      if (key === undefined) return
      followed.current.delete(key)
      if (!timers.has(key)) timers.set(key, setTimeout(importChanged, EVENT_DELAY_MS, key).unref())
    })
    return () => {
      stopListening()
      timers.forEach((timer) => clearTimeout(timer))
      if (this.#followed.get(connectionId) === followed) this.#followed.delete(connectionId)
    }
  }

  /** Repeats failed writes, and cleans up after removed stacks. */
  async maintain(signal: AbortSignal): Promise<void> {
    const { clusters } = this.#deps
    for (const [id, followed] of this.#followed) {
      if (clusters.snapshot(id)?.link.state !== 'connected') continue
      const { feed, connection } = clusters.get(id)
      if (connection.readOnly || !feed.fresh) continue
      await Promise.all([...followed.unpublished].map((stack) => this.publish(id, stack)))
      const liveStacks = new Set([...feed.state.services.values()].map(({ stack }) => stack))
      if ([...followed.liveStacks].some((stack) => !liveStacks.has(stack))) followed.expiredAtMs = 0
      followed.liveStacks = liveStacks
      if (Date.now() - followed.expiredAtMs < EXPIRY_INTERVAL_MS) continue
      followed.expiredAtMs = Date.now()
      const importStack = (stack: string) => this.sync(id, stack, signal)
      if (
        !(await expireRecords(await clusters.engine(id, signal), liveStacks, feed.now(), importStack, signal))
      )
        followed.expiredAtMs = 0
    }
  }

  /** Waits for the outcomes and lock releases of the last operations. */
  async flush(): Promise<void> {
    await waitAtMost(Promise.all(this.#queues.values()), QUIT_TIMEOUT_MS)
  }

  /** Returns null if the history is turned off, or if the stack's name is unknown because it has no records. */
  async #import(
    connectionId: string,
    key: string,
    name: string | undefined,
    signal: AbortSignal,
  ): Promise<StackRecords | null> {
    const { clusters, stores } = this.#deps
    const engine = await clusters.engine(connectionId, signal)
    const { feed } = clusters.get(connectionId)
    const followed = this.#followed.get(connectionId)
    // Mark the stack before the request, so that an event during the request clears the mark.
    followed?.current.add(key)
    try {
      const prefixes = [RECORD_PREFIX + key, VALUES_PREFIX + key, LOCK_PREFIX + key, DISABLED_NAME]
      const list = () => listInternalConfigs(engine, prefixes, signal)
      // List the configs while the cluster state loads, to save a round trip. After a failure, wait for the state
      // and list them again, because loading the state reports a connection problem more clearly.
      const early = feed.fresh ? null : list().catch(() => null)
      const swarmId = (await feed.partiallySynced(signal)).info?.swarmId ?? ''
      const configs = (await early) ?? (await list())
      const records = parseRecords(configs, RECORD_PREFIX)
      const stack = name ?? records[0]?.stack
      if (stack === undefined) return null
      const nowMs = feed.now()
      const isLocked = configs.some((each) => each.name === LOCK_PREFIX + key && !isLockExpired(each, nowMs))
      const found = { swarmId, stack, records, values: parseRecords(configs, VALUES_PREFIX), isLocked, nowMs }
      if (await importRecords(found, stores, signal)) this.#notify(connectionId, stack)
      // No event reports that the author of a running revision has died.
      const isRunning = ({ id, outcome }: SwarmRecord): boolean =>
        outcome === 'running' && stores.revisions.get(id)?.revision.outcome === 'running'
      if (records.some(isRunning)) followed?.current.delete(key)
      return configs.some((each) => each.name === DISABLED_NAME) ? null : found
    } catch (error) {
      followed?.current.delete(key)
      throw error
    }
  }

  /** Runs the reads and writes of one stack in order. */
  #enqueue<T>(connectionId: string, key: string, run: () => Promise<T>): Promise<T> {
    const queue = `${connectionId} ${key}`
    const result = (this.#queues.get(queue) ?? Promise.resolve()).then(run)
    const settled: Promise<unknown> = result
      .catch(() => {})
      .finally(() => this.#queues.get(queue) === settled && this.#queues.delete(queue))
    this.#queues.set(queue, settled)
    return result
  }

  #notify(connectionId: string, stack: string | null): void {
    for (const listener of this.#listeners) listener(connectionId, stack)
  }
}
