// Helpers for the actions that change the firewalls of several nodes.
import { AppError } from '#shared/errors.ts'
import type { FollowPlan } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { runSteps, type Outcome, type Step } from '#core/actions/steps.ts'
import { withProgress, type ReportProgress } from '#core/actions/withProgress.ts'
import { describeFailures, type GetNodeHost, type NodeFailure } from './allowList.ts'

/**
 * Returns a function that connects to a node. Waits for the cluster state first, because node connections
 * depend on it.
 */
export async function loadNodeHostGetter(tools: ActionTools, signal: AbortSignal): Promise<GetNodeHost> {
  await tools.clusterState(signal)
  return (id, deadline) => tools.nodeHost(id, deadline)
}

/** @param skipped the nodes that `work` leaves out. They are listed as a skipped step. */
export function createFirewallPlan(
  title: string,
  work: (report: ReportProgress, signal: AbortSignal) => Promise<string>,
  skipped: readonly NodeFailure[] = [],
): FollowPlan {
  let summary = 'No rules were changed'
  const step: Step = {
    title,
    run: (_, signal) =>
      withProgress(async (report): Promise<Outcome> => {
        try {
          summary = await work(report, signal)
          return { state: 'done', detail: summary }
        } catch (error) {
          if (signal.aborted && error instanceof AppError && error !== signal.reason) summary = error.message
          if (signal.aborted) return { state: 'stopped' }
          summary = 'Other ports are not affected'
          throw error
        }
      }),
  }
  const steps = [step]
  if (skipped.length > 0)
    steps.push({
      title: 'Change the other nodes',
      async *run() {
        const detail = `Swarmdeck cannot change the firewall on ${describeFailures(skipped)}`
        yield { detail }
        summary = `${summary}. ${detail}`
        return { state: 'skipped', detail }
      },
    })
  const summaries = { done: () => summary, describeState: () => summary }
  return { kind: 'steps', run: (tools, signal) => runSteps(steps, summaries, tools, signal) }
}
