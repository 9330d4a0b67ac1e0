// The state that the phases of a node's update share.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { StepTools } from '../../core/actions/acceptedAction.ts'
import { retryRequest, type StepProgress } from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Work } from './poll.ts'
import type { UpdateAction } from './updatePlan.ts'
import type { UpdateTools } from './updateTools.ts'

export interface RunState {
  readonly updated: string[]
  /** The number of nodes that this run cannot update, such as nodes without apt or dnf. */
  excluded: number
  /** Work that was left out, for the result. */
  readonly notes: string[]
  /** Describes the node that is out of service, for errors and the crash journal. */
  nodeState: string | null
  /** The network routes that were broken before the first node changed. */
  brokenRoutes: ReadonlySet<string> | null
}

export interface NodeContext {
  readonly node: SwarmNode
  readonly action: UpdateAction
  readonly tools: UpdateTools
  readonly cluster: StepTools
  readonly run: RunState
  /** Aborts when the user stops the run. The current node is still returned to service. */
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
