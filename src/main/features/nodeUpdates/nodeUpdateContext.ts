// The state that is shared by all phases of a node update.
import { AppError } from '#shared/errors.ts'
import type { BrokenRoute } from '#shared/model/setup/networkTest.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import type { StepProgress } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Work } from './poll.ts'
import type { UpdateAction } from './updatePlan.ts'
import type { UpdateTools } from './updateTools.ts'

export interface RunState {
  readonly updated: string[]
  /** The number of nodes that this run cannot update, such as nodes without apt or dnf. */
  excluded: number
  /** Messages about skipped work, such as a pending reboot. They are shown in the final result. */
  readonly notes: string[]
  /**
   * A sentence that describes the state of the node being updated, or null if no node is out of service. It
   * is shown if the update fails or Swarmdeck crashes.
   */
  nodeState: string | null
  /**
   * Whether a failure puts the node back into service. False once its packages may have changed, its reboot
   * was requested, or someone else has set its availability.
   */
  restoresOnFailure: boolean
  /**
   * The node-to-node connections that already failed the network test before any node was updated. Null until
   * that test has run.
   */
  brokenRoutes: readonly BrokenRoute[] | null
}

export interface NodeContext {
  readonly node: SwarmNode
  readonly action: UpdateAction
  readonly tools: UpdateTools
  readonly cluster: StepTools
  readonly run: RunState
  /**
   * Aborts when the user stops the run. Swarmdeck still puts the node that is being updated back into
   * service.
   */
  readonly stopSignal: AbortSignal
  /** Aborts when Swarmdeck quits. */
  readonly signal: AbortSignal
}

/** Sends a request to the swarm, and retries during a leader election or a reconnect. */
export async function* request<T>(
  { cluster, signal }: NodeContext,
  send: (engine: Engine, signal: AbortSignal) => Promise<T>,
): Work<T> {
  const result = yield* retryRequest(cluster, signal, send)
  if (result === null) throw new AppError('cancelled', 'Swarmdeck is shutting down.')
  return result.value
}

export const logProgress = (detail: string): StepProgress => ({ detail, log: [detail] })
