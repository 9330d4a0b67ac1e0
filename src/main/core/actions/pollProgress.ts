// Polls the progress of an action until it finishes. Retries if the connection is lost.
import { assertNever } from '#shared/errors.ts'
import type { Engine } from '../docker/engine.ts'
import type { FeedHistory } from '../state/read/services.ts'
import type { FollowPlan } from './acceptedAction.ts'
import { CONNECTION_TIMEOUT_MS, STALL_TIMEOUT_MS, stallError, unreachableError } from '../jobs/timeouts.ts'
import { watchCaRotation } from './watchCaRotation.ts'
import { watchDrain } from './watchDrain.ts'
import { watchRemoval } from './watchRemoval.ts'
import { watchRoleChange, withCertificateWait } from './watchRoleChange.ts'
import { watchServiceUpdate } from './watchServiceUpdate.ts'
import {
  getPollIntervalMs,
  POLL_INTERVAL_MS,
  StallTimer,
  type ProgressPoller,
  type Nodes,
  type PollStatus,
} from './progressPoller.ts'
import { pause } from '#shared/util/pause.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { isTransientError } from '../jobs/retryPolicy.ts'

export interface ProgressPollerDeps {
  /** Rejects with the connection error while disconnected. */
  engine(signal: AbortSignal): Promise<Engine>
  nodes(): Nodes
  history?(): FeedHistory | undefined
}

/** The kinds of change that Docker applies in the background while Swarmdeck polls their progress. */
export type PolledPlan = Exclude<FollowPlan, { kind: 'nothing' | 'steps' }>

/**
 * Yields a status after each poll until the state is no longer `running`. If `signal` aborts, the generator
 * ends without a final status.
 */
export async function* pollProgress(
  plan: PolledPlan,
  name: string,
  deps: ProgressPollerDeps,
  signal: AbortSignal,
): AsyncGenerator<PollStatus> {
  yield* runPoller(createProgressPoller(plan, name), deps, signal)
}

/**
 * Like `pollProgress`, but with a custom poller. Throws AppError `timeout` if the change makes
 * no progress or the cluster stays unreachable.
 */
export async function* runPoller(
  poller: ProgressPoller,
  deps: ProgressPollerDeps,
  signal: AbortSignal,
): AsyncGenerator<PollStatus> {
  const stall = new StallTimer()
  const startedAt = Date.now()
  let disconnectedSince: number | null = null
  let last: PollStatus | null = null
  while (!signal.aborted) {
    let status: PollStatus
    try {
      const engine = await deps.engine(signal)
      status = await poller.poll(engine, deps.nodes(), signal, deps.history?.())
    } catch (error) {
      if (signal.aborted) return
      const reason = errorMessage(error)
      if (!isTransientError(error)) throw error
      poller.resume()
      stall.skipTo(Date.now())
      const detail = `Waiting for the cluster: ${reason.replace(/\.$/, '')}`
      const log = disconnectedSince === null ? [detail] : []
      disconnectedSince ??= Date.now()
      if (Date.now() - disconnectedSince >= CONNECTION_TIMEOUT_MS)
        throw unreachableError(CONNECTION_TIMEOUT_MS, reason, last?.detail)
      yield { state: 'running', progress: last?.progress ?? null, detail, log, isUnreachable: true }
      await pause(POLL_INTERVAL_MS, signal)
      continue
    }
    yield disconnectedSince === null ? status : { ...status, log: ['Connection restored', ...status.log] }
    if (status.state !== 'running') return
    disconnectedSince = null
    last = status
    const { progress, detail, timeoutMs = STALL_TIMEOUT_MS } = status
    // Restart the stall timer whenever the progress or the timeout changes. The timeout can change midway:
    // for example, a drain shortens its timeout after the last job finishes.
    if (stall.check(`${progress?.done}/${timeoutMs}`, Date.now()) >= timeoutMs)
      throw stallError(timeoutMs, detail)
    await pause(getPollIntervalMs(Date.now() - startedAt, progress?.total ?? Infinity), signal)
  }
}

function createProgressPoller(plan: PolledPlan, name: string): ProgressPoller {
  switch (plan.kind) {
    case 'serviceConverges':
      return watchServiceUpdate(plan.serviceId, plan.rollback, { ...plan, withEvidence: true })
    case 'jobEnds':
      return watchServiceUpdate(plan.serviceId, false, { asJob: true, withEvidence: true })
    case 'tasksGone':
      return watchRemoval(plan.serviceId, name)
    case 'nodeDrains':
      return watchDrain(plan.nodeId)
    case 'roleSettles':
      return withCertificateWait(
        watchRoleChange(plan.nodeId, plan.role, plan.connected),
        name,
        plan.hasWorkerCertificate,
      )
    case 'caRotates':
      return watchCaRotation(plan.round, plan.issuerBefore)
    default:
      return assertNever(plan)
  }
}
