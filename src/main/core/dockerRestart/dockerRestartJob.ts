// Starts, monitors and stops a job that runs on a node while Docker is stopped. The job survives lost connections.
import { randomBytes } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { StepProgress } from '../actions/steps.ts'
import type { Shell } from '../hosts/host.ts'
import type { Job } from './dockerRestartScript.ts'
import { retryTransient } from './retryTransient.ts'
import { type JobStatus, type WorkDir, createWorkDir } from './workDir.ts'
import { pause } from '#shared/util/pause.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { formatRoughDuration } from '#shared/text/times.ts'

/** How long the node may be unreachable while its job runs. */
export const RECONNECT_TIMEOUT_MS = 10 * 60_000
const REQUEST_TIMEOUT_MS = 60_000

/** In these phases, Docker is running again and the change is permanent. */
const committedPhases: ReadonlySet<JobStatus['phase']> = new Set(['started', 'packing', 'packed'])

/**
 * The kinds of result:
 * - `reached`: the job reached the requested phase.
 * - `running`: the job was canceled or failed, and Docker is running again without the change.
 */
export type JobResult =
  | { readonly kind: 'reached'; readonly status: JobStatus }
  | { readonly kind: 'running'; readonly error: AppError | null }

type PinServices = (signal: AbortSignal) => AsyncGenerator<StepProgress, void>

/** Controls a job that stops Docker on a node. Also creates and deletes the job's working directory there. */
export class DockerRestartJob {
  readonly machine: string
  readonly #shell: (signal: AbortSignal) => Promise<Shell>
  readonly #pinServices: PinServices | null
  #workDir: WorkDir | null = null
  /** A request to create the directory failed. The node may have created it anyway, under an unknown name. */
  #hasLostWorkDir = false
  /** True from the start of a job until Docker is running again and the change is committed or rolled back. */
  #isPending = false
  /** The node reported that Docker failed to start. */
  #failedToStart = false
  #stopRequested = false
  /** True while the change is applied but not yet committed. Without a commit, the node rolls the change back. */
  #awaitingCommit = false
  #isCommitted = false

  /**
   * @param nodeName the node name to use in messages
   * @param shell called for every request, so that a lost connection can be reopened
   * @param pinServices keeps the node's services with their data. Pass null only if the swarm cannot be changed, or
   * if the node has just joined or has already dropped out.
   */
  constructor(
    nodeName: string,
    shell: (signal: AbortSignal) => Promise<Shell>,
    pinServices: PinServices | null,
  ) {
    this.#pinServices = pinServices
    this.machine = nodeName
    this.#shell = shell
  }

  /** True if Docker may be down or a change is not yet committed. */
  get isPending(): boolean {
    return this.#isPending
  }

  /**
   * A warning that Docker may be down or that the node will roll the change back. The text has no final
   * period. Null if `isPending` is false.
   */
  get pendingMessage(): string | null {
    if (!this.#isPending) return null
    if (this.#failedToStart) return `Docker on ${this.machine} is down and must be started manually`
    return this.#awaitingCommit
      ? `${this.machine} will roll back automatically within a few minutes`
      : `Docker on ${this.machine} may still be down, but should restart automatically`
  }

  /** Tells the user what to fix manually if Swarmdeck exits before the job finishes. */
  get leftovers(): string[] {
    if (!this.#isPending) return []
    const problem = this.#failedToStart ? 'did not start' : 'was stopped and should restart automatically'
    return [
      `Docker on ${this.machine} ${problem}; if it is not running, run this command on that node: sudo systemctl start docker`,
    ]
  }

  /** Creates the directory on first use. */
  async getWorkDir(rootDir: string, signal: AbortSignal): Promise<WorkDir> {
    this.#workDir ??= await createWorkDir(this.#shell, rootDir, signal).catch((error: unknown) => {
      this.#hasLostWorkDir = true
      throw error
    })
    return this.#workDir
  }

  /**
   * Starts the job on the node. Swarmdeck must know whether the job started, so the start request cannot be
   * aborted. If the user cancels, `waitForPhase` stops the job afterward.
   */
  async *start(job: Job, signal: AbortSignal): AsyncGenerator<StepProgress> {
    if (this.#pinServices !== null) yield* this.#pinServices(signal)
    const workDir = await this.getWorkDir(job.rootDir, signal)
    signal.throwIfAborted()
    const token = randomBytes(6).toString('hex')
    this.#isPending = true
    this.#failedToStart = false
    this.#stopRequested = false
    this.#awaitingCommit = false
    this.#isCommitted = false
    const limit = { signal: abortAfter(REQUEST_TIMEOUT_MS), limitMs: REQUEST_TIMEOUT_MS }
    yield* retryTransient((attemptSignal) => workDir.start(job, token, attemptSignal), limit)
  }

  /**
   * Waits until the job reaches `targetPhase`. If `signal` aborts, asks the job to stop and throws the abort
   * reason. Throws AppError `docker.notRunning` if Docker does not start, or `timeout` if the
   * job is stuck in a phase.
   */
  async *waitForPhase(
    targetPhase: 'changing' | 'starting' | 'trying' | 'started' | 'packed',
    signal: AbortSignal,
  ): AsyncGenerator<StepProgress, JobResult> {
    const workDir = this.#workDir
    if (workDir === null) return { kind: 'running', error: null }
    try {
      const result = yield* watchJobRun(workDir, targetPhase, {
        machine: this.machine,
        signal,
        timeoutMs: RECONNECT_TIMEOUT_MS,
      })
      if (result.kind === 'stalled') {
        // Stop the stalled job, which makes the node roll back the change and start Docker.
        await this.#requestStop(workDir)
        throw new AppError(
          'timeout',
          `The job that restarts Docker on ${this.machine} made no progress for ${formatRoughDuration(PHASE_TIMEOUT_MS)}. Last status: ${phaseLabels[result.phase] ?? result.phase}.`,
          { hint: 'Log in to the node, check its disk and run “systemctl status docker”.' },
        )
      }
      this.#awaitingCommit = result.kind === 'reached' && result.status.phase === 'trying'
      this.#isCommitted = result.kind === 'reached' && committedPhases.has(result.status.phase)
      // A failed or stopped job leaves nothing pending, because it reports that result only after Docker is
      // running again.
      if (result.kind !== 'reached' || this.#isCommitted) this.#isPending = false
      if (result.kind === 'reached') return result
      return { kind: 'running', error: result.kind === 'failed' ? result.error : null }
    } catch (error) {
      if (error instanceof AppError && error.code === 'docker.notRunning') this.#failedToStart = true
      if (signal.aborted) await this.#requestStop(workDir)
      throw error
    }
  }

  /** Waits until Docker is running again. If the job was told to stop earlier, sends that request again. */
  async *waitForDocker(signal: AbortSignal): AsyncGenerator<StepProgress, JobResult> {
    const workDir = this.#workDir
    if (workDir === null || !this.#isPending) return { kind: 'running', error: null }
    if (this.#stopRequested)
      yield* retryTransient((attemptSignal) => workDir.stop(attemptSignal), {
        signal,
        limitMs: RECONNECT_TIMEOUT_MS,
      })
    return yield* this.waitForPhase('started', signal)
  }

  /** Makes the change permanent. If the node has already rolled it back, the result's kind is `running`. */
  async *commit(signal: AbortSignal): AsyncGenerator<StepProgress, JobResult> {
    const workDir = this.#workDir
    if (workDir !== null)
      yield* retryTransient((attemptSignal) => workDir.commit(attemptSignal), {
        signal,
        limitMs: RECONNECT_TIMEOUT_MS,
      })
    return yield* this.waitForPhase('started', signal)
  }

  /**
   * Asks the most recently started job to undo its change. If the change is already committed, runs
   * `rollbackJob` instead. Throws AppError `engine.failed` if the rollback fails, or
   * `docker.notRunning` if Docker does not start.
   */
  async *rollBack(rollbackJob: Job, signal: AbortSignal): AsyncGenerator<StepProgress> {
    this.#stopRequested = true
    yield* this.waitForDocker(signal)
    if (!this.#isCommitted) return
    yield* this.start(rollbackJob, signal)
    const result = yield* this.waitForDocker(signal)
    if (result.kind === 'running') {
      throw (
        result.error ??
        new AppError('engine.failed', `The previous state of ${this.machine} could not be restored.`)
      )
    }
  }

  /**
   * Deletes the working directory. Returns false if that fails, or is skipped because Docker may still be
   * stopped. The node then deletes the directory after 15 minutes.
   */
  async *close(signal: AbortSignal): AsyncGenerator<StepProgress, boolean> {
    const workDir = this.#workDir
    if (workDir === null) return !this.#hasLostWorkDir
    if (this.#isPending) return false
    try {
      yield* retryTransient((attemptSignal) => workDir.remove(attemptSignal), {
        signal,
        limitMs: REQUEST_TIMEOUT_MS,
      })
      this.#workDir = null
      return !this.#hasLostWorkDir
    } catch {
      return false
    }
  }

  /** Ignores errors, such as a lost connection, because `waitForDocker` sends the stop request again. */
  async #requestStop(workDir: WorkDir): Promise<void> {
    this.#stopRequested = true
    await workDir.stop(abortAfter(REQUEST_TIMEOUT_MS / 4)).catch(() => {})
  }
}

type Phase = JobStatus['phase']
const phaseOrder: readonly Phase[] = [
  'waiting',
  'stopping',
  'changing',
  'starting',
  'trying',
  'started',
  'packing',
  'packed',
]
const POLL_INTERVAL_MS = 500
/** If a job reports no status within this time, it is assumed to have failed to start. */
const START_TIMEOUT_MS = 30_000
/** A job counts as stalled after this long in one phase. A phase normally takes seconds or minutes. */
const PHASE_TIMEOUT_MS = 60 * 60_000

const phaseLabels: Readonly<Partial<Record<Phase, string>>> = {
  stopping: 'Waiting for Docker to stop',
  changing: 'Docker is stopped',
  starting: 'Starting Docker',
  trying: 'Docker is running with the modified swarm data',
  started: 'Docker has started',
  packing: 'Creating the archive',
}

type JobEnd =
  | { readonly kind: 'reached'; readonly status: JobStatus }
  /** Stopped on request. Nothing was changed, and Docker is running. */
  | { readonly kind: 'stopped' }
  /** Nothing was changed, and Docker is running. */
  | { readonly kind: 'failed'; readonly error: AppError }
  /** The job is stuck in this phase, and Docker may be down. */
  | { readonly kind: 'stalled'; readonly phase: Phase }

/**
 * Polls until the job reaches a phase. The job keeps running on the node if the connection drops.
 * Throws AppError `docker.notRunning` if Docker does not start, or `engine.failed` if the job
 * is missing. Also throws if the signal aborts.
 * @param timeoutMs how long the node may be unreachable
 */
async function* watchJobRun(
  workDir: WorkDir,
  targetPhase: 'changing' | 'starting' | 'trying' | 'started' | 'packed',
  { machine: nodeName, signal, timeoutMs }: { machine: string; signal: AbortSignal; timeoutMs: number },
): AsyncGenerator<StepProgress, JobEnd> {
  const startedAt = Date.now()
  let lastPhase: Phase | null = null
  let phaseStartedAt = startedAt
  for (;;) {
    const status = yield* retryTransient((attemptSignal) => workDir.status(attemptSignal), {
      signal,
      limitMs: timeoutMs,
    })
    switch (status.phase) {
      case 'failed':
        if (status.reason === 'stopped') return { kind: 'stopped' }
        return {
          kind: 'failed',
          error: new AppError(
            'engine.failed',
            `${nodeName}: ${status.reason}. Nothing was changed, and Docker is running.`,
            { hint: 'Fix the problem on that node, then try again.' },
          ),
        }
      case 'down':
        throw new AppError('docker.notRunning', `Docker failed to start on ${nodeName} (${status.reason}).`, {
          hint: 'Log in to the node and run “systemctl start docker”. For details, run “journalctl -u docker”.',
          details: { said: status.output.slice(-2000) },
        })
      case 'gone':
        throw new AppError('engine.failed', `The job that restarts Docker no longer exists on ${nodeName}.`, {
          hint: 'Check that Docker is running on the node.',
        })
      case 'waiting':
        if (Date.now() - startedAt > START_TIMEOUT_MS) {
          throw new AppError('engine.failed', `The job that restarts Docker on ${nodeName} did not start.`, {
            hint: 'Nothing was changed. Check whether the node’s disk is full, then try again.',
          })
        }
        break
      default:
        if (phaseOrder.indexOf(status.phase) >= phaseOrder.indexOf(targetPhase))
          return { kind: 'reached', status }
    }
    if (status.phase !== lastPhase) {
      phaseStartedAt = Date.now()
      yield { detail: phaseLabels[status.phase] ?? 'Starting' }
    } else if (Date.now() - phaseStartedAt >= PHASE_TIMEOUT_MS)
      return { kind: 'stalled', phase: status.phase }
    lastPhase = status.phase
    await pause(POLL_INTERVAL_MS, signal)
    signal.throwIfAborted()
  }
}
