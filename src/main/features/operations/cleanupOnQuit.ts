// Tracks the temporary changes that a multi-step operation makes. On shutdown, Swarmdeck verifies that
// they were reverted and reports any that remain.
import type { Operation } from '#shared/state/operation.ts'
import { pause } from '#shared/util/pause.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import type { Engine } from '#core/docker/engine.ts'
import { orNull } from '#core/docker/notFound.ts'
import { readService, replicasOf } from '#core/state/read/rawService.ts'
import type { ReplicaJournal } from '#core/actions/actionTools.ts'
import type { ReplicaChange } from './replicaChangeStore.ts'
import { isTransientError } from '#core/jobs/retryPolicy.ts'

const POLL_INTERVAL_MS = 500

/** Tracks the services that an operation has scaled temporarily. */
export class ScaledServices {
  /** Services whose original replica count has not been restored yet. */
  readonly pending = new Map<string, ReplicaChange>()
  /** Stopped services that were scaled up again, but have not started a task yet. */
  readonly restarted = new Map<string, ReplicaChange>()

  /** Wraps `journal`, so that this `ScaledServices` instance also tracks each replica change. */
  recording(journal: ReplicaJournal): ReplicaJournal {
    return {
      ...journal,
      note: (service) => {
        journal.note(service)
        this.restarted.delete(service.id)
        this.pending.set(service.id, service)
      },
      forget: (id) => {
        journal.forget(id)
        const service = this.pending.get(id)
        this.pending.delete(id)
        if (service?.to === 0 && service.from > 0) this.restarted.set(id, service)
      },
    }
  }
}

export interface Cleanup extends Pick<AcceptedAction, 'leftovers' | 'revertOnQuit'> {
  readonly scaled: ScaledServices
}

/**
 * Runs during shutdown, after the operation's steps have ended. Reverts the operation's temporary changes
 * and waits for stopped services to start again. If the cluster is unreachable, it retries until `signal`
 * aborts.
 * @returns a sentence for the audit log if a change was reverted, or null
 */
export async function finishCleanup(
  { scaled, revertOnQuit }: Cleanup,
  getEngine: (signal: AbortSignal) => Promise<Engine>,
  signal: AbortSignal,
): Promise<string | null> {
  let revert = revertOnQuit
  let reverted: string | null = null
  while ((revert !== undefined || scaled.restarted.size > 0) && !signal.aborted) {
    try {
      const engine = await getEngine(signal)
      if (revert !== undefined) reverted = await revert(engine, signal)
      revert = undefined
      for (const id of scaled.restarted.keys())
        if (await hasStarted(engine, id, signal)) scaled.restarted.delete(id)
      if (scaled.restarted.size === 0) break
    } catch (error) {
      if (!isTransientError(error)) throw error
    }
    await pause(POLL_INTERVAL_MS, signal)
  }
  return reverted
}

/**
 * Returns true once a task of the service has started, even if its health checks have not passed yet (they
 * can take minutes). Also returns true if someone else has removed or stopped the service, because no task
 * will start.
 */
async function hasStarted(engine: Engine, serviceId: string, signal: AbortSignal): Promise<boolean> {
  const service = await orNull(readService(engine, serviceId, signal))
  if (service === null || replicasOf(service.Spec) === 0) return true
  const filters = { service: [serviceId], 'desired-state': ['running'] }
  const tasks = await readTasks(engine, filters, signal)
  return tasks.some(({ state }) => state === 'starting' || state === 'running')
}

/** One sentence for each temporary change that is still in place, with the command that fixes it. */
export function describeLeftovers({ scaled, leftovers }: Cleanup, operation: Operation): string[] {
  const descriptions = [
    ...[...scaled.pending.values()].map(
      ({ name, from, to }) =>
        `The replica count of ${name} may still be ${to}. To restore the previous count, run: ${docker('service', 'scale', `${name}=${from}`)}`,
    ),
    ...[...scaled.restarted.values()].map(
      ({ name, from }) =>
        `${name} was scaled back to ${from}, but Swarmdeck did not see a task start. To check the service, run: ${docker('service', 'ps', name)}`,
    ),
    ...(leftovers?.() ?? []),
  ]
  if (descriptions.length > 0 || operation.state !== 'running') return descriptions
  const step = operation.steps.find(({ state }) => state === 'running')
  const { kind } = operation.target
  const check = kind === 'node' || kind === 'cluster' ? docker('node', 'ls') : docker('service', 'ls')
  return [
    `“${operation.title}” did not stop in time${step === undefined ? '' : ` (at “${step.title}”)`}. To check the result, run: ${check}`,
  ]
}

/** Builds the audit log text for an operation that was running when Swarmdeck quit. */
export function describeOutcome({ state, detail }: Operation, notes: readonly string[]): string {
  const summary =
    state === 'running'
      ? ['Canceled because Swarmdeck quit', 'The cleanup did not finish in time']
      : state === 'stopped'
        ? [
            'Canceled because Swarmdeck quit',
            detail.replace(/^(?:Stopped|Swarmdeck is shutting down)\. ?/, ''),
          ]
        : [detail]
  return [...summary, ...notes]
    .filter((sentence) => sentence !== '')
    .map((sentence) => sentence.replace(/\.$/, ''))
    .join('. ')
}

const docker = (...args: string[]): string => shellLine(['docker', ...args])
