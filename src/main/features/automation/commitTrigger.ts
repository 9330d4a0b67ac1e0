// Deploys new commits for stacks that track a Git branch.
import type { AutomationRule, AutomationRun } from '#shared/state/automation.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { FollowedBranch } from '../apps/index.ts'
import type { StackBranchStatus } from '../stacks/index.ts'
import type { AutomationDeps } from './deps.ts'
import type { Runner } from './ruleRunner.ts'
import { MAX_RUNS_PER_RULE } from './ruleStore.ts'

/**
 * If a deploy fails for a temporary reason, the same commit is retried with a doubling delay, because each
 * attempt looks up every image, which counts toward a registry's pull limit.
 */
const MIN_RETRY_DELAY_MS = 5 * 60_000
const MAX_RETRY_DELAY_MS = 60 * 60_000

export interface FollowedStack extends FollowedBranch {
  readonly connectionId: string
  readonly stack: string
}

export function followedStacks(deps: AutomationDeps, runner: Runner): FollowedStack[] {
  return deps.ruleStore.rules().flatMap(({ rule }) => {
    const { id, connectionId, on, when } = rule
    const [action] = rule.actions
    if (!on || when.kind !== 'commit' || action?.kind !== 'stack.deployNewest') return []
    if (!deps.isConnected(connectionId) || deps.isSettling()) return []
    const check = (signal: AbortSignal) => checkCommits(deps, runner, rule, action.stack, signal)
    return [{ id, connectionId, stack: action.stack, check }]
  })
}

/** Starts a deploy if the branch's files differ from the deployed files. */
async function checkCommits(
  { ruleStore, commits, hasStack, isStackStopped, hasDeployRecovered }: AutomationDeps,
  runner: Runner,
  { id, connectionId }: AutomationRule,
  stack: string,
  signal: AbortSignal,
): Promise<void> {
  const branchState = await commits(connectionId, stack, signal).catch((error: unknown) => {
    signal.throwIfAborted()
    return errorMessage(error)
  })
  // The rule may have changed while the repository was read.
  const rule = ruleStore.find(id)?.rule
  if (rule?.on !== true) return
  if (hasStack(connectionId, stack) === false)
    return runner.setProblem(rule, { code: 'stackMissing', text: `The stack ${stack} was removed` })
  if (branchState === null) return
  if (typeof branchState === 'string')
    return runner.setProblem(rule, { code: 'repository', text: branchState })
  runner.setProblem(rule, null)
  const last = ruleStore.latestRun(id)
  const [newest] = branchState.commits
  if (newest === undefined) {
    const isRepaired = last?.outcome === 'failed' && hasDeployRecovered(connectionId, stack, last.beganAt)
    const detail =
      describeRecovery(last, branchState) ?? (isRepaired ? 'The stack is healthy on the newest commit' : null)
    if (detail !== null)
      ruleStore.startRun(rule, { trigger: 'commit', why: 'branch check' }, null, {
        outcome: 'done',
        detail,
        log: [],
      })
    return
  }
  if (last?.outcome === 'failed' && last.commit === branchState.head) {
    const failures = ruleStore
      .runsOf([id], MAX_RUNS_PER_RULE)
      .filter(({ outcome, commit }) => outcome === 'failed' && commit === last.commit)
    if (!isRetryDue(last, failures.length, branchState)) return
  }
  // Record one skipped run for each commit, not one for each poll.
  const [previous] = ruleStore.runsOf([id], 1)
  const wasSkipped = previous?.code === 'stackStopped' && previous.commit === branchState.head
  if (wasSkipped && isStackStopped(connectionId, stack)) return
  const commit = `commit ${newest.commit.slice(0, 7)}`
  if (runner.isBusy(rule)) {
    if (
      !branchState.isStuck ||
      !(await runner.cancel(id, `The stuck deploy was canceled so that ${commit} could be deployed`))
    )
      return
  }
  const why = `${commit} “${newest.subject}” by ${newest.by}`
  runner.start(rule, { trigger: 'commit', why, commit: branchState.head }, null)
}

function isRetryDue(
  { again, beganAt, endedAt }: AutomationRun,
  failures: number,
  { rolledBackAt }: StackBranchStatus,
): boolean {
  // Do not retry after a manual rollback, because that would redeploy the same commit.
  if (rolledBackAt !== null && rolledBackAt > beganAt) return false
  const delayMs = Math.min(MIN_RETRY_DELAY_MS * 2 ** (failures - 1), MAX_RETRY_DELAY_MS)
  return again === true && Date.now() - Date.parse(endedAt ?? '') >= delayMs
}

/**
 * Describes how the last failed deploy was resolved, for example by a manual deploy. Returns null if no
 * failure was resolved. Call this only if no commit is waiting to be deployed.
 */
function describeRecovery(
  last: AutomationRun | null,
  { head, deployedAt, rolledBackAt }: StackBranchStatus,
): string | null {
  if (last?.outcome !== 'failed' || deployedAt === null) return null
  if (deployedAt > last.beganAt)
    return rolledBackAt === null
      ? 'The newest commit was deployed manually'
      : 'The stack was rolled back manually'
  return last.commit === undefined || last.commit === head
    ? null
    : 'The branch matches the deployed files again'
}
