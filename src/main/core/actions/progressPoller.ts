// The interface for polling an operation, and the status that each poll returns.
import type { OperationState } from '#shared/state/operation.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { Engine } from '../docker/engine.ts'
import type { FeedHistory } from '../state/read/services.ts'
import { PULL_ALLOWANCE_MS } from '../jobs/timeouts.ts'

export const POLL_INTERVAL_MS = 1000
const FAST_POLL = { intervalMs: 250, periodMs: 15_000, maxTasks: 10 }

/** A small change usually ends soon, and its polls are cheap. */
export const getPollIntervalMs = (elapsedMs: number, taskCount: number): number =>
  elapsedMs < FAST_POLL.periodMs && taskCount <= FAST_POLL.maxTasks ? FAST_POLL.intervalMs : POLL_INTERVAL_MS

export interface PollStatus {
  /** Polling continues as long as this is `running`. */
  readonly state: OperationState
  /** Null if the progress cannot be counted, as for a role change. */
  readonly progress: { readonly done: number; readonly total: number } | null
  /** A short status message. */
  readonly detail: string
  /** New log lines since the last poll. */
  readonly log: readonly string[]
  /** True if the cluster is temporarily unreachable. `detail` gives the reason. */
  readonly isUnreachable?: boolean
  /**
   * How long the operation may stay in this state without making progress. Defaults to `STALL_TIMEOUT_MS`. Use
   * Infinity if the poller enforces its own deadline.
   */
  readonly timeoutMs?: number
  /** Set when a job has finished. */
  readonly exitCode?: number
  /** Set by a poller that watches several services. */
  readonly failedServices?: string[]
  readonly failsHealthCheck?: boolean
  /** True if the change failed only because of a node, so that a rollback would fail too. */
  readonly hasNodeFault?: boolean
  /** See `Operation.evidence`. */
  readonly evidence?: string | undefined
}

export type Nodes = ReadonlyMap<string, SwarmNode>

/** Polls the progress of one change. `resume` is called after each poll that fails with a temporary error. */
export interface ProgressPoller {
  poll(engine: Engine, nodes: Nodes, signal: AbortSignal, history?: FeedHistory): Promise<PollStatus>
  resume(): void
}

/**
 * Measures the time since an operation last made progress. Returning to an earlier state does not count as
 * progress, so a flapping service still times out.
 */
export class StallTimer {
  readonly #states = new Set<string>()
  #progressAt: number | null = null
  #checkedAt = 0
  #pullMs = 0

  /** The time spent on image pulls since the last progress. Callers add it to their timeout. */
  get pullMs(): number {
    return Math.min(this.#pullMs, PULL_ALLOWANCE_MS)
  }

  /**
   * @param state a key for the operation's current state. A new key, or null, counts as progress.
   * @param tasks the tasks on reachable nodes, used to detect image pulls
   * @returns the milliseconds since the last progress
   */
  check(
    state: string | null,
    nowMs: number,
    tasks: ReadonlyArray<Pick<Task, 'state' | 'phase'>> = [],
  ): number {
    if (this.#progressAt === null || state === null || !this.#states.has(state)) {
      this.#progressAt = nowMs
      this.#pullMs = 0
    } else if (tasks.some((task) => task.state === 'preparing' && task.phase === 'starting')) {
      this.#pullMs += nowMs - this.#checkedAt
    }
    if (state !== null) this.#states.add(state)
    this.#checkedAt = nowMs
    return nowMs - this.#progressAt
  }

  /** Call while the cluster is unreachable, so that the outage does not count as time without progress. */
  skipTo(nowMs: number): void {
    if (this.#progressAt !== null) this.#progressAt += nowMs - this.#checkedAt
    this.#checkedAt = nowMs
  }
}
