// Collects the results of a deploy's services, and describes its progress and outcome.
import type { StepsSummary } from '#core/actions/steps.ts'
import { formatList, pluralize } from '#core/actions/previewText.ts'
import type { PollStatus } from '#core/actions/progressPoller.ts'
import type { PendingPlan } from '../plan/pendingPlans.ts'
import type { DesiredService } from '../model/desiredObjects.ts'
import { runsOnce } from '../model/readStartOrder.ts'

const WORST_FIRST = ['failed', 'paused', 'superseded', 'rolledBack'] as const

/** The steps write to it. The maps are by service name. */
export interface DeployProgress {
  readonly results: Map<string, PollStatus>
  readonly waitReasons: Map<string, string>
  /** Set when the final check of the unchanged services starts. It is null until that check has a result. */
  unchangedResult?: PollStatus | null
}

export function describeOutcome(
  pending: PendingPlan,
  changed: readonly DesiredService[],
  progress: DeployProgress,
): ReturnType<StepsSummary['done']> {
  const { results, unchangedResult } = progress
  if (unchangedResult && unchangedResult.state !== 'converged')
    return {
      state: unchangedResult.state,
      detail: `A service that this deploy did not change is not running as requested. ${unchangedResult.detail}`,
    }
  const failures = [...results.values()].filter(({ state }) => state !== 'converged')
  const state = WORST_FIRST.find((worst) => failures.some((each) => each.state === worst)) ?? 'converged'
  const exitCode = failures.find((each) => each.state === 'failed' && each.exitCode)?.exitCode
  const list = (label: string, wanted?: PollStatus['state']): string => {
    const found = changed.filter(({ name }) => results.get(name)?.state === wanted)
    const names = found.map(({ name, spec }) => (wanted && runsOnce(spec) ? `the migration ${name}` : name))
    return names.length === 0 ? '' : `. ${label}: ${formatList(names, 12)}`
  }
  // Docker rolls back only the service that failed, so the stack can be left with two versions.
  const rolledBack = list('Rolled back', 'rolledBack')
  const hasFailedMigration = changed.some(
    ({ name, spec }) => runsOnce(spec) && results.get(name)?.state === 'failed',
  )
  const versions =
    rolledBack || hasFailedMigration ? rolledBack + list('Still on the new version', 'converged') : ''
  return {
    state,
    hasNodeFault: failures.length > 0 && failures.every((each) => each.hasNodeFault),
    ...(exitCode !== undefined && { exitCode }),
    detail:
      state === 'converged'
        ? describeSuccess(pending, changed.length)
        : describeProgress(changed, progress) + versions + list('Not applied'),
  }
}

function describeSuccess({ plan }: PendingPlan, services: number): string {
  const changed = plan.items.filter(({ verb }) => verb !== 'leave').length
  if (changed === 0 && plan.folders === undefined) return 'No changes'
  if (services === 0) return 'The stack is up to date'
  const serviceCount = plan.items.filter(({ kind, verb }) => kind === 'service' && verb !== 'remove').length
  if (serviceCount === 1) return 'The service is up to date'
  return `${serviceCount === 2 ? 'Both' : `All ${serviceCount}`} services are up to date`
}

/** Describes the failures, the number of converged services, and what the other services are waiting for. */
export function describeProgress(
  services: readonly DesiredService[],
  { results, waitReasons }: DeployProgress,
): string {
  const failures = [...results].flatMap(([name, { state, detail }]) =>
    state === 'converged' ? [] : `${name}: ${detail}`,
  )
  const count = `${results.size - failures.length} of ${pluralize(services.length, 'service')} up to date`
  const [first, ...others] = waitReasons
  const pending =
    first === undefined
      ? []
      : [others.length === 0 ? first.join(': ') : `Waiting for ${formatList([...waitReasons.keys()])}`]
  if (failures.length === 0) return [count, ...pending].join('. ')
  return [formatList(failures, 3), ...(failures.length < services.length ? [count] : []), ...pending].join(
    '. ',
  )
}
