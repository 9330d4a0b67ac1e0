// Runs a step's action together with its failure, and checks that Swarmdeck restarts the services it has stopped.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Violation } from './invariants.ts'
import { type Lab, retry } from './lab.ts'
import type { ActionResult, Context, ScheduledFailure, Step } from './step.ts'
import type { WorkloadName } from './workloads.ts'

const RESTART_TIMEOUT_MS = 90_000

interface FailureReport {
  readonly killedNode: string | undefined
  readonly leftStopped: readonly Violation[]
}

/** Resolves when both the action and the failure have finished. */
export async function runActionWithFailure(
  { action, failure }: Step,
  context: Context,
): Promise<FailureReport & { readonly result: ActionResult }> {
  if (failure === null) return { result: await action.run(context), killedNode: undefined, leftStopped: [] }
  const finished = new AbortController()
  const started = waitForTurn(failure, context.lab, finished.signal).then(() => failure.start(context))
  if (failure.delayMs === null) await started
  const ended = started.then(async (active): Promise<FailureReport> => {
    const { killedNode, blocksSwarmdeck = false } = active
    const startedAt = Date.now()
    await sleep(failure.durationMs)
    // If Swarmdeck can act, the failure continues during the check. Otherwise, the time counts from its end.
    if (blocksSwarmdeck) await active.end()
    const deadline = (blocksSwarmdeck ? Date.now() : startedAt) + RESTART_TIMEOUT_MS
    const late = await waitForRestarts(context, killedNode, deadline)
    if (!blocksSwarmdeck) await active.end()
    const leftStopped = late.map((workload): Violation => ({
      invariant: 'stops-are-short',
      detail: `Swarmdeck stopped ${workload}, and it did not run ${RESTART_TIMEOUT_MS / 1000} s after the failure`,
    }))
    return { killedNode, leftStopped }
  })
  const [result, report] = await Promise.all([action.run(context).finally(() => finished.abort()), ended])
  return { result, ...report }
}

async function waitForTurn({ delayMs }: ScheduledFailure, lab: Lab, finished: AbortSignal): Promise<void> {
  if (delayMs !== 'untilStopped') return sleep(delayMs ?? 0)
  while (!finished.aborted && (await lab.findStopped()).length === 0) await sleep(100)
}

/** Returns the stopped workloads that do not run again by the deadline, although their node is up. */
async function waitForRestarts(
  { lab, tasks }: Context,
  killedNode: string | undefined,
  deadline: number,
): Promise<WorkloadName[]> {
  const findStopped = () => retry(() => lab.findStopped())
  let waiting = (await findStopped()).filter((workload) => tasks[workload].node !== killedNode)
  while (waiting.length > 0 && Date.now() < deadline) {
    await sleep(1000)
    const stopped = await findStopped()
    const late: WorkloadName[] = []
    for (const workload of waiting)
      if (stopped.includes(workload) || (await lab.findTasks(workload)).length === 0) late.push(workload)
    waiting = late
  }
  return waiting
}
