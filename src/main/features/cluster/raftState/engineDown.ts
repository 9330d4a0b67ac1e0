// Starts, monitors and stops a remote job that runs while Docker is stopped. It survives lost connections.
import { randomBytes } from 'node:crypto'
import { AppError } from '../../../../shared/errors.ts'
import { formatTimeout } from '../../../core/actions/deadlines.ts'
import type { Glimpse } from '../../../core/actions/steps.ts'
import type { Shell } from '../../../core/hosts/host.ts'
import type { Job } from './jobScript.ts'
import { patiently } from './patience.ts'
import { type JobStatus, type Workplace, makeWorkplace } from './workplace.ts'
import { pause } from '../../../../shared/util/pause.ts'

/** How long the node may be unreachable while its job runs. */
export const awayMs = 10 * 60_000
const requestMs = 60_000

/** In these phases, Docker is running again and the change is permanent. */
const runsAgain: ReadonlySet<JobStatus['phase']> = new Set(['started', 'packing', 'packed'])

/** `running` means that the job was stopped or failed, and Docker is running without the change. */
export type Reached =
  | { readonly kind: 'reached'; readonly status: JobStatus }
  | { readonly kind: 'running'; readonly error: AppError | null }

/** Owns the working directory on the node. */
export class EngineDown {
  readonly machine: string
  readonly #shell: (signal: AbortSignal) => Promise<Shell>
  #place: Workplace | null = null
  /** True from the start of a job until Docker is known to be running again. */
  #unsettled = false
  /** The node reported that Docker failed to start. */
  #failedToStart = false
  #unwanted = false
  /** Docker is running with the change, but the node rolls it back unless it is committed. */
  #onTrial = false
  #stays = false

  /** `machine` is the node name for messages. `shell` is called for every request, so that it can reconnect. */
  constructor(machine: string, shell: (signal: AbortSignal) => Promise<Shell>) {
    this.machine = machine
    this.#shell = shell
  }

  /** True if Docker may be down or a change is not yet committed. */
  get unsettled(): boolean {
    return this.#unsettled
  }

  /** Describes the pending state in a sentence without a final period. Null if nothing is pending. */
  get unsettledInWords(): string | null {
    if (!this.#unsettled) return null
    if (this.#failedToStart) return `Docker on ${this.machine} is down and must be started manually`
    return this.#onTrial
      ? `${this.machine} will roll back automatically within a few minutes`
      : `Docker on ${this.machine} may still be down, but should restart automatically`
  }

  /** See `AcceptedAction.leftovers`. */
  get leftovers(): string[] {
    if (!this.#unsettled) return []
    const problem = this.#failedToStart ? 'did not start' : 'was stopped and should restart automatically'
    return [
      `Docker on ${this.machine} ${problem}; if it is not running, run there: sudo systemctl start docker`,
    ]
  }

  /** Creates the directory on first use. */
  async place(rootDir: string, signal: AbortSignal): Promise<Workplace> {
    this.#place ??= await makeWorkplace(this.#shell, rootDir, signal)
    return this.#place
  }

  /** The start request cannot be aborted, because its outcome must be known. `waitForPhase` handles a stop. */
  async *begin(job: Job, signal: AbortSignal): AsyncGenerator<Glimpse> {
    const place = await this.place(job.rootDir, signal)
    signal.throwIfAborted()
    const token = randomBytes(6).toString('hex')
    this.#unsettled = true
    this.#failedToStart = false
    this.#unwanted = false
    this.#onTrial = false
    this.#stays = false
    const limit = { signal: AbortSignal.timeout(requestMs), limitMs: requestMs }
    yield* patiently((each) => place.start(job, token, each), limit)
  }

  /**
   * If `signal` aborts, asks the job to stop and throws the signal's reason.
   * @throws AppError `docker.notRunning` if Docker does not start, `timeout` if a phase does not end
   */
  async *follow(
    until: 'changing' | 'starting' | 'trying' | 'started' | 'packed',
    signal: AbortSignal,
  ): AsyncGenerator<Glimpse, Reached> {
    const place = this.#place
    if (place === null) return { kind: 'running', error: null }
    try {
      const end = yield* followJob(place, until, { machine: this.machine, signal, limitMs: awayMs })
      if (end.kind === 'stalled') {
        // The node rolls back and starts Docker, as it does when the user stops the job.
        await this.#ask(place)
        throw new AppError(
          'timeout',
          `The job on ${this.machine} made no progress for ${formatTimeout(PHASE_TIMEOUT_MS)}. Last status: ${words[end.phase] ?? end.phase}.`,
          { hint: 'Log in to the node, check its disk and run systemctl status docker.' },
        )
      }
      this.#onTrial = end.kind === 'reached' && end.status.phase === 'trying'
      this.#stays = end.kind === 'reached' && runsAgain.has(end.status.phase)
      // A job reports that it failed or stopped only after Docker is running again.
      if (end.kind !== 'reached' || this.#stays) this.#unsettled = false
      if (end.kind === 'reached') return end
      return { kind: 'running', error: end.kind === 'failed' ? end.error : null }
    } catch (error) {
      if (error instanceof AppError && error.code === 'docker.notRunning') this.#failedToStart = true
      if (signal.aborted) await this.#ask(place)
      throw error
    }
  }

  /** Waits until Docker is running again. Resends the stop request if there was one. */
  async *settle(signal: AbortSignal): AsyncGenerator<Glimpse, Reached> {
    const place = this.#place
    if (place === null || !this.#unsettled) return { kind: 'running', error: null }
    if (this.#unwanted) yield* patiently((each) => place.stop(each), { signal, limitMs: awayMs })
    return yield* this.follow('started', signal)
  }

  /** Makes the change permanent. Returns `running` if the node has already rolled it back. */
  async *keep(signal: AbortSignal): AsyncGenerator<Glimpse, Reached> {
    const place = this.#place
    if (place !== null) yield* patiently((each) => place.keep(each), { signal, limitMs: awayMs })
    return yield* this.follow('started', signal)
  }

  /**
   * Asks the last job to undo its change, or runs `rollbackJob` if the change is already committed.
   * Throws `engine.failed` if the rollback fails, or `docker.notRunning`.
   */
  async *takeBack(back: Job, signal: AbortSignal): AsyncGenerator<Glimpse> {
    this.#unwanted = true
    yield* this.settle(signal)
    if (!this.#stays) return
    yield* this.begin(back, signal)
    const end = yield* this.settle(signal)
    if (end.kind === 'running') {
      throw (
        end.error ??
        new AppError('engine.failed', `The previous state of ${this.machine} could not be restored.`)
      )
    }
  }

  /**
   * Deletes the working directory unless Docker may still be down. Returns false if it remains, in which case
   * the node deletes it after 15 minutes.
   */
  async *close(signal: AbortSignal): AsyncGenerator<Glimpse, boolean> {
    const place = this.#place
    if (place === null) return true
    if (this.#unsettled) return false
    try {
      yield* patiently((each) => place.remove(each), { signal, limitMs: requestMs })
      this.#place = null
      return true
    } catch {
      return false
    }
  }

  /** If the connection is down, `waitForDocker` resends the request. */
  async #ask(place: Workplace): Promise<void> {
    this.#unwanted = true
    await place.stop(AbortSignal.timeout(requestMs / 4)).catch(() => {})
  }
}

type Phase = JobStatus['phase']
const order: readonly Phase[] = [
  'waiting',
  'stopping',
  'changing',
  'starting',
  'trying',
  'started',
  'packing',
  'packed',
]
const everyMs = 500
/** A job that reports no status within this time never started. */
const beginMs = 30_000
/** Each phase normally takes seconds or minutes. */
const PHASE_TIMEOUT_MS = 60 * 60_000

const words: Readonly<Partial<Record<Phase, string>>> = {
  stopping: 'Waiting for Docker to stop',
  changing: 'Docker is stopped',
  starting: 'Starting Docker',
  trying: 'Docker is running with the change',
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
 * Throws `docker.notRunning` if Docker does not start, `engine.failed` if the job is missing, or the abort reason.
 * @param timeoutMs how long the node may be unreachable
 */
async function* followJob(
  place: Workplace,
  until: 'changing' | 'starting' | 'trying' | 'started' | 'packed',
  { machine, signal, limitMs }: { machine: string; signal: AbortSignal; limitMs: number },
): AsyncGenerator<Glimpse, JobEnd> {
  const began = Date.now()
  let shown: Phase | null = null
  let phaseStartedAt = began
  for (;;) {
    const status = yield* patiently((each) => place.status(each), { signal, limitMs })
    switch (status.phase) {
      case 'failed':
        if (status.reason === 'stopped') return { kind: 'stopped' }
        return {
          kind: 'failed',
          error: new AppError(
            'engine.failed',
            `${machine}: ${status.reason}. Nothing was changed, and Docker is running.`,
            { hint: 'Fix the problem on that node, then try again.' },
          ),
        }
      case 'down':
        throw new AppError('docker.notRunning', `Docker failed to start on ${machine} (${status.reason}).`, {
          hint: 'Log in to the node and run systemctl start docker. For details, run journalctl -u docker.',
          details: { said: status.said.slice(-2000) },
        })
      case 'gone':
        throw new AppError('engine.failed', `The job no longer exists on ${machine}.`, {
          hint: 'Check that Docker is running on the node.',
        })
      case 'waiting':
        if (Date.now() - began > beginMs) {
          throw new AppError('engine.failed', `The job on ${machine} did not start.`, {
            hint: 'Nothing was changed. Check whether the node’s disk is full, then try again.',
          })
        }
        break
      default:
        if (order.indexOf(status.phase) >= order.indexOf(until)) return { kind: 'reached', status }
    }
    if (status.phase !== shown) {
      phaseStartedAt = Date.now()
      yield { detail: words[status.phase] ?? 'Starting' }
    } else if (Date.now() - phaseStartedAt >= PHASE_TIMEOUT_MS)
      return { kind: 'stalled', phase: status.phase }
    shown = status.phase
    await pause(everyMs, signal)
    signal.throwIfAborted()
  }
}
