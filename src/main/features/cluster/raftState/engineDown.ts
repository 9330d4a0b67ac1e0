// One piece of work with the engine of a machine down: begun, followed, asked to end, and settled, over losses of the link.
import { randomBytes } from 'node:crypto'
import { AppError } from '../../../../shared/errors.ts'
import { formatTimeout } from '../../../core/actions/deadlines.ts'
import type { Glimpse } from '../../../core/actions/steps.ts'
import type { Shell } from '../../../core/hosts/host.ts'
import type { Job } from './jobScript.ts'
import { patiently } from './patience.ts'
import { type JobStatus, type Workplace, makeWorkplace } from './workplace.ts'
import { pause } from '../../../../shared/util/pause.ts'

/** How long the machine itself may be away while its work goes on; milliseconds. */
export const awayMs = 10 * 60_000
const requestMs = 60_000

/** Where the machine has said that the engine was started, and that the change stays. */
const runsAgain: ReadonlySet<JobStatus['phase']> = new Set(['started', 'packing', 'packed'])

/** `running`: the engine runs as before, because it was asked to stop or something failed. */
export type Reached =
  | { readonly kind: 'reached'; readonly status: JobStatus }
  | { readonly kind: 'running'; readonly error: AppError | null }

/** Owns the workplace on the machine. */
export class EngineDown {
  readonly machine: string
  readonly #shell: (signal: AbortSignal) => Promise<Shell>
  #place: Workplace | null = null
  /** A job was begun of which it is not known that the engine runs again. */
  #unsettled = false
  /** The machine itself said that its engine does not start. */
  #failedToStart = false
  #unwanted = false
  /** The engine runs with the change, which the machine undoes unless it is told to keep it. */
  #onTrial = false
  /** The change of the last job stays. */
  #stays = false

  /** @param machine its name, for messages @param shell a shell there, asked for anew each time */
  constructor(machine: string, shell: (signal: AbortSignal) => Promise<Shell>) {
    this.machine = machine
    this.#shell = shell
  }

  /** Whether the engine may be down, or has a change on trial. */
  get unsettled(): boolean {
    return this.#unsettled
  }

  /** How the engine stands while that is so, one sentence without its full stop; null once that is settled. */
  get unsettledInWords(): string | null {
    if (!this.#unsettled) return null
    if (this.#failedToStart) return `The engine of ${this.machine} is down, and has to be started by hand`
    return this.#onTrial
      ? `${this.machine} itself puts back what it had, within some minutes`
      : `Whether the engine of ${this.machine} runs is not known; the machine starts it by itself`
  }

  /** See `Accepted.leftovers`. */
  get leftovers(): string[] {
    if (!this.#unsettled) return []
    const problem = this.#failedToStart ? 'did not start' : 'was stopped and should restart automatically'
    return [
      `Docker on ${this.machine} ${problem}; if it is not running, run there: sudo systemctl start docker`,
    ]
  }

  /** The folder there, made on first use. */
  async place(rootDir: string, signal: AbortSignal): Promise<Workplace> {
    this.#place ??= await makeWorkplace(this.#shell, rootDir, signal)
    return this.#place
  }

  /** Begins a job. A stop that comes now is heard by `follow`: whether this was carried out must be known. */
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
   * Until the job is so far. When `signal` aborts, the job is asked to end and this throws the signal's reason.
   * @throws AppError `docker.notRunning` if the engine does not start, `timeout` if a phase does not end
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
        // As after a stop by the user, the machine undoes the change and starts its engine.
        await this.#ask(place)
        throw new AppError(
          'timeout',
          `The work on ${this.machine} made no progress for ${formatTimeout(PHASE_TIMEOUT_MS)}. Last status: ${words[end.phase] ?? end.phase}.`,
          { hint: 'Log in there and check the disk and the engine: systemctl status docker.' },
        )
      }
      this.#onTrial = end.kind === 'reached' && end.status.phase === 'trying'
      this.#stays = end.kind === 'reached' && runsAgain.has(end.status.phase)
      // A job that failed or was stopped says so only once its engine runs.
      if (end.kind !== 'reached' || this.#stays) this.#unsettled = false
      if (end.kind === 'reached') return end
      return { kind: 'running', error: end.kind === 'failed' ? end.error : null }
    } catch (error) {
      if (error instanceof AppError && error.code === 'docker.notRunning') this.#failedToStart = true
      if (signal.aborted) await this.#ask(place)
      throw error
    }
  }

  /** Until the engine runs again, however it came to that; a job that nobody wants any more is asked to end. */
  async *settle(signal: AbortSignal): AsyncGenerator<Glimpse, Reached> {
    const place = this.#place
    if (place === null || !this.#unsettled) return { kind: 'running', error: null }
    if (this.#unwanted) yield* patiently((each) => place.stop(each), { signal, limitMs: awayMs })
    return yield* this.follow('started', signal)
  }

  /** Tells the machine that what is on trial there stays. `running` where it has undone it by then. */
  async *keep(signal: AbortSignal): AsyncGenerator<Glimpse, Reached> {
    const place = this.#place
    if (place !== null) yield* patiently((each) => place.keep(each), { signal, limitMs: awayMs })
    return yield* this.follow('started', signal)
  }

  /**
   * Until the last job's change is undone and the engine runs: by that job itself as long as it can, else by `back`.
   * @throws AppError `engine.failed` where `back` fails, `docker.notRunning`
   */
  async *takeBack(back: Job, signal: AbortSignal): AsyncGenerator<Glimpse> {
    this.#unwanted = true
    yield* this.settle(signal)
    if (!this.#stays) return
    yield* this.begin(back, signal)
    const end = yield* this.settle(signal)
    if (end.kind === 'running') {
      throw end.error ?? new AppError('engine.failed', `What was on ${this.machine} could not be put back.`)
    }
  }

  /**
   * Deletes what is on the machine, unless the engine there may still be down. What cannot be deleted goes by itself, a
   * quarter of an hour later. @returns whether it is gone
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

  /** Tells the job to end; where the link is away, `settle` does it. */
  async #ask(place: Workplace): Promise<void> {
    this.#unwanted = true
    await place.stop(AbortSignal.timeout(requestMs / 4)).catch(() => {})
  }
}

// Follows a job on a machine until it is as far as asked, over losses of the link: it goes on there by itself.

type Phase = JobStatus['phase']
/** In the order they come. */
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
/** A job that says nothing for so long never began. */
const beginMs = 30_000
/** Each phase normally takes seconds or minutes. */
const PHASE_TIMEOUT_MS = 60 * 60_000

const words: Readonly<Partial<Record<Phase, string>>> = {
  stopping: 'Waiting for the engine to stop',
  changing: 'The engine is down',
  starting: 'The engine starts',
  trying: 'The engine runs with the change',
  started: 'The engine was started',
  packing: 'Packing the copy',
}

/** How a job that is told to end, or fails, leaves the machine. */
type JobEnd =
  | { readonly kind: 'reached'; readonly status: JobStatus }
  /** It was asked to; nothing was changed and the engine runs. */
  | { readonly kind: 'stopped' }
  /** The same, but something went wrong. */
  | { readonly kind: 'failed'; readonly error: AppError }
  /** It is still in this phase, and the engine may be down. */
  | { readonly kind: 'stalled'; readonly phase: Phase }

/**
 * @param machine its name, for messages
 * @param limitMs how long the machine may be away
 * @throws AppError `docker.notRunning` where the engine does not start, `engine.failed` where nothing is known of the job;
 *   the signal's reason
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
            `${machine}: ${status.reason}; nothing was changed there and its engine runs.`,
            { hint: 'Correct the cause on that machine, then try again.' },
          ),
        }
      case 'down':
        throw new AppError(
          'docker.notRunning',
          `The engine of ${machine} does not start (${status.reason}).`,
          {
            hint: 'Log in there and start it by hand: systemctl start docker. Its log says why: journalctl -u docker.',
            details: { said: status.said.slice(-2000) },
          },
        )
      case 'gone':
        throw new AppError('engine.failed', `${machine} knows nothing of this work any more.`, {
          hint: 'Look there whether its engine runs.',
        })
      case 'waiting':
        if (Date.now() - began > beginMs) {
          throw new AppError('engine.failed', `The work on ${machine} did not begin.`, {
            hint: 'Nothing was changed there. Look whether its disk is full, then try again.',
          })
        }
        break
      default:
        if (order.indexOf(status.phase) >= order.indexOf(until)) return { kind: 'reached', status }
    }
    if (status.phase !== shown) {
      phaseStartedAt = Date.now()
      yield { detail: words[status.phase] ?? 'Beginning' }
    } else if (Date.now() - phaseStartedAt >= PHASE_TIMEOUT_MS)
      return { kind: 'stalled', phase: status.phase }
    shown = status.phase
    await pause(everyMs, signal)
    signal.throwIfAborted()
  }
}
