// The activity history of all clusters. It is recorded while a cluster is connected, and readable at any
// time.
import type { SwarmEvent } from '#shared/state/cluster.ts'
import type { MetricsHistory } from '#shared/model/metrics.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Log } from '#core/deps.ts'
import type { Engine } from '#core/docker/engine.ts'
import { WakeableTimer } from '#core/jobs/wakeableTimer.ts'
import type { ClusterFeed } from '#core/state/clusterFeed.ts'
import type { Recorder } from '#core/state/clusterHandle.ts'
import type { ActivityStore, ActivityFilter } from './activityStore.ts'
import { recordClusterActivity, type ContainerExit } from './recordClusterActivity.ts'
import { recordRevisions, type RevisionSource } from './recordRevisions.ts'

type OnOomKill = (serviceId: string, at: number, memoryLimit?: number) => void

export interface ActivityDeps {
  /** A demo cluster gets an in-memory store. */
  readonly getStore: (connectionId: string) => ActivityStore
  /** The id of the swarm that the connection last reached. */
  readonly swarmOf: (connectionId: string) => string | null
  readonly containerEnd: (
    connectionId: string,
    taskId: string,
    signal: AbortSignal,
    onOomKill: OnOomKill,
  ) => Promise<ContainerExit>
  readonly log: Log
}

/** How long an activity query waits for Docker's past events to be imported. */
const CATCH_UP_TIMEOUT_MS = 5_000

export class Activity {
  readonly #deps: ActivityDeps
  readonly #listeners = new Map<string, Set<(events: readonly SwarmEvent[]) => void>>()
  /** The ids of the connections for which Docker's past events have been imported. */
  readonly #caughtUp = new Set<string>()

  constructor(deps: ActivityDeps) {
    this.#deps = deps
  }

  recorder(connectionId: string, revisions: RevisionSource, onOomKill: OnOomKill): Recorder {
    const { getStore, containerEnd, log } = this.#deps
    const store = getStore(connectionId)
    return {
      exitsOf: (swarmId) => {
        try {
          return store.exitsOf(swarmId)
        } catch (error) {
          log('warn', 'Could not read the history of task exits', { error: String(error) })
          return new Map()
        }
      },
      follow: (feed: ClusterFeed, engine: () => Engine) => {
        const notify = (events: readonly SwarmEvent[]): void => {
          if (events.length === 0) this.#caughtUp.add(connectionId)
          for (const listener of this.#listeners.get(connectionId) ?? []) listener(events)
        }
        const stopRevisions = recordRevisions(revisions, { store, feed, log, notify })
        const stop = recordClusterActivity({
          store,
          feed,
          engine,
          log,
          containerEnd: (taskId, signal) => containerEnd(connectionId, taskId, signal, onOomKill),
          notify,
        })
        return () => {
          this.#caughtUp.delete(connectionId)
          stopRevisions()
          stop()
        }
      },
    }
  }

  /** Returns the matching events, oldest first. Throws AppError `store.failed` if the database cannot be read. */
  list(connectionId: string, filter: ActivityFilter): SwarmEvent[] {
    const swarmId = this.#deps.swarmOf(connectionId)
    return swarmId === null ? [] : this.#deps.getStore(connectionId).list(swarmId, filter)
  }

  /** Like `list`, but first waits a limited time for Docker's past events to be imported. */
  async listAfterCatchUp(
    connectionId: string,
    filter: ActivityFilter,
    signal: AbortSignal,
  ): Promise<SwarmEvent[]> {
    const changed = new WakeableTimer()
    const stop = this.#listen(connectionId, () => changed.wake())
    const deadline = withTimeout(signal, CATCH_UP_TIMEOUT_MS)
    try {
      while (!this.#caughtUp.has(connectionId) && !deadline.aborted)
        await changed.wait(CATCH_UP_TIMEOUT_MS, deadline)
    } finally {
      stop()
    }
    return this.list(connectionId, filter)
  }

  exitsSince(connectionId: string, serviceId: string, since: number): MetricsHistory['exits'] {
    const swarmId = this.#deps.swarmOf(connectionId)
    if (swarmId === null) return { before: 0, list: [] }
    return this.#deps.getStore(connectionId).exitsSince(swarmId, serviceId, since)
  }

  /**
   * Yields recent events, then new events as they occur. Repeated task exits are grouped into one event. That
   * event is sent again with the same ID after each exit.
   */
  async *watch(
    connectionId: string,
    filter: ActivityFilter,
    signal: AbortSignal,
  ): AsyncGenerator<SwarmEvent, void, undefined> {
    const timer = new WakeableTimer()
    const queue: SwarmEvent[] = []
    const stop = this.#listen(connectionId, (events) => {
      queue.push(...events.filter(({ actorName }) => filter.name === undefined || actorName === filter.name))
      timer.wake()
    })
    try {
      if (filter.limit > 0) yield* this.list(connectionId, filter)
      while (!signal.aborted) {
        const event = queue.shift()
        if (event === undefined) await timer.wait(60_000, signal)
        else yield event
      }
    } finally {
      stop()
    }
  }

  #listen(connectionId: string, listener: (events: readonly SwarmEvent[]) => void): () => void {
    const listeners = this.#listeners.get(connectionId) ?? new Set()
    this.#listeners.set(connectionId, listeners)
    listeners.add(listener)
    return () => listeners.delete(listener)
  }
}
