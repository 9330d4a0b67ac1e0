// Defines a setup step and runs it with a timeout and retries.
import { AppError } from '#shared/errors.ts'
import { withProgress, type ReportProgress } from '#core/actions/withProgress.ts'
import type { Outcome, Step } from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { Host } from '#core/hosts/host.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { isLeaderless } from '#core/state/leaderElection.ts'
import type { OverlayTest } from '#shared/model/setup/networkTest.ts'
import type { Repair } from '#shared/model/setup/setup.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { PlannedStep } from '../plan.ts'
import type { RunSpec, MachineSpec } from '../setupDocument.ts'
import { retry } from '#core/jobs/waitUntil.ts'

/** Dependencies that setup steps use to reach the servers and the swarm. */
export interface RunTools {
  /** How long to wait for managers to elect a leader, for example after a network outage. */
  readonly electionMs: number
  /**
   * How long to wait for nodes to discover each other on the overlay network. A daemon that cannot reach its
   * known peers retries once a minute (libnetwork's rejoinClusterInterval).
   */
  readonly gossipMs: number
  /** Returns the connection to a server. It stays open between steps. */
  host(machineId: string): Host
  /**
   * Records that a fix was applied to a server. Reconnects if the fix changed the SSH user's groups, which
   * takes effect only at the next login.
   */
  markRepaired(repair: Repair): void
  /**
   * When servers are added to an existing swarm, returns the Docker client for that swarm's manager. Throws a
   * transport error or a `connection.*` error if the manager is unavailable.
   */
  connectedEngine(signal: AbortSignal): Promise<Engine>
  /** Connects to a node that is already in the swarm. Throws a `nodeLink.*` or `ssh.*` error on failure. */
  memberHost(nodeId: string, signal: AbortSignal): Promise<Host>
  /** Saves the connection settings of a server that has joined the swarm. */
  saveNodeConnection(machine: MachineSpec, nodeId: string): Promise<void>
  /** Stores the result for the cluster's Overview and network test pages. */
  saveOverlayTest(test: OverlayTest): void
  /** Deletes the node connection that `saveNodeConnection` saved. */
  forget(nodeId: string): Promise<void>
  /** Stores the new swarm's unlock key until the setup is deleted or undone. */
  readonly unlockKeys: { save(key: string): Promise<void>; forget(): void }
}

export interface RunContext {
  readonly tools: RunTools
  /** The current settings of the setup, including all changes made through `updateSpec`. */
  readonly spec: RunSpec
  /** The server that the step runs on, or null if the step applies to all servers. */
  readonly machineId: string | null
  /** Whether this setup has already attempted a swarm init or join on the server. */
  readonly wasStarted: (machineId: string) => boolean
  /** True if an init or join was already attempted on this step's server. */
  readonly isRetry: boolean
  /** The IDs of the servers that the user chose to skip. */
  readonly skippedIds: ReadonlySet<string>
  /** Removes a skipped server from the setup. */
  readonly drop: (machineId: string) => void
  /** Whether Docker may be restarted on nodes that run tasks. False once the setup has finished. */
  readonly mayStopTasks: boolean
  /** Aborts when the step times out. For a cancelable step, it also aborts when the user stops the run. */
  readonly signal: AbortSignal
  /** Aborts only when the user stops the run. Non-cancelable steps use it for waits that are safe to interrupt. */
  readonly stop: AbortSignal
  /** Updates `spec` and saves it immediately. */
  readonly updateSpec: (changes: Partial<RunSpec>) => void
  /** Adds a sentence, without a final period, to the result of the run. */
  readonly warn: (text: string) => void
  /** Reports a short progress message and optional log lines. */
  readonly report: ReportProgress
}

export interface StepHandler {
  readonly timeoutMs: number
  /** If false, the step runs to completion even when the user stops the run. */
  readonly cancelable: boolean
  /** True if the step adds its server to the swarm. */
  readonly joinsMachine?: boolean
  /** Returns a short result message if the step is already done, and otherwise null. */
  checkDone?(context: RunContext): Promise<string | null>
  /** Returns a short result message. */
  run(context: RunContext): Promise<string>
}

/** State shared by all steps of a run. */
export interface RunState extends Omit<RunContext, 'machineId' | 'isRetry' | 'signal' | 'stop' | 'report'> {
  /** Records that an init or join is about to start on the server. */
  readonly markStarted: (machineId: string) => void
}

/**
 * A step is retried once after a lost connection. The retry first checks whether the step already
 * finished.
 */
const MAX_CONNECTION_ATTEMPTS = 2
const RETRY_DELAY_MS = 1000

/** @param onFailure if set to `continue`, dependent steps still run when this step fails */
export function toStep(
  run: RunState,
  { id, machineId, title, needs }: Pick<PlannedStep, 'id' | 'machineId' | 'title' | 'needs'>,
  handler: StepHandler,
  onFailure: 'wait' | 'continue' = 'wait',
): Step {
  return {
    id,
    title,
    needs,
    facts: { machineId, isNetworkTest: id === 'verify' && run.spec.verifyImage !== null },
    run: (_, stop) =>
      withProgress(async (report): Promise<Outcome> => {
        const timeout = abortAfter(handler.timeoutMs)
        const signal = handler.cancelable ? AbortSignal.any([timeout, stop]) : timeout
        const context: RunContext = {
          ...run,
          // Use a getter so that the step sees the changes that `updateSpec` makes while it runs.
          get spec() {
            return run.spec
          },
          machineId,
          isRetry: machineId !== null && run.wasStarted(machineId),
          signal,
          stop,
          report,
        }
        if (handler.joinsMachine === true && machineId !== null) run.markStarted(machineId)
        try {
          return { state: 'done', detail: await runWithRetry(context, handler) }
        } catch (error) {
          if (stop.aborted && (handler.cancelable || error === stop.reason)) return { state: 'stopped' }
          // A fix can also run on an existing node, which is not one of the setup's servers.
          const name = run.spec.machines.find((each) => each.id === machineId)?.name
          const failure = timeout.aborted
            ? new AppError('timeout', `${title}: timed out after ${handler.timeoutMs / 1000} s.`, {
                cause: error,
              })
            : toAppError(name === undefined ? error : withMachineName(name, error), title)
          if (onFailure === 'wait') throw failure
          return { state: 'failed', detail: failure.message, error: failure }
        }
      }),
  }
}

/**
 * Retries the step after a lost connection. Also retries it for a limited time while the swarm has no
 * leader.
 */
function runWithRetry(context: RunContext, handler: StepHandler): Promise<string> {
  let attempts = 1
  let leaderDeadline: number | null = null
  const isRetryable = (error: unknown): boolean => {
    if (context.signal.aborted) return false
    if (isLeaderless(error)) {
      leaderDeadline ??= Date.now() + leaderTimeoutMs(context)
      if (Date.now() >= leaderDeadline) return false
      context.report('Waiting for the managers to elect a leader')
    } else {
      const isConnectionLost = error instanceof AppError && error.code === 'link.lost'
      if (!isConnectionLost || attempts === MAX_CONNECTION_ATTEMPTS) return false
      attempts += 1
      context.report('Connection lost; retrying')
    }
    return true
  }
  const run = async () => (await handler.checkDone?.(context)) ?? handler.run(context)
  // No request is running during the delay, so the user can safely stop even a non-cancelable step.
  const signal = AbortSignal.any([context.signal, context.stop])
  return retry(run, { isRetryable, intervalMs: RETRY_DELAY_MS, signal })
}

/**
 * Returns how long to wait for a leader. The timeout is longer when a join is retried: a partially joined
 * manager already counts toward quorum, so the election may have to wait for it. With Docker 20.10, managers
 * took 45 to 120 seconds to reconnect after a network partition.
 */
const leaderTimeoutMs = ({ tools, isRetry }: RunContext): number =>
  isRetry ? 3 * tools.electionMs : tools.electionMs

export function withMachineName(name: string, error: unknown): unknown {
  if (!(error instanceof AppError) || error.message.includes(name)) return error
  return new AppError(error.code, `${name}: ${error.message}`, {
    hint: error.hint,
    cause: error,
    details: { ...error.details, machine: name },
  })
}

export function machineOf({ machineId, spec }: Pick<RunContext, 'machineId' | 'spec'>): MachineSpec {
  const machine = spec.machines.find(({ id }) => id === machineId)
  if (machine === undefined)
    throw new AppError('internal', `The step refers to an unknown server (${machineId}).`)
  return machine
}

export const engineOf = ({ tools, signal }: RunContext, { id }: MachineSpec): Promise<Engine> =>
  tools.host(id).engine(signal)
