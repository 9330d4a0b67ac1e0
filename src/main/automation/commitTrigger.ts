// Deploys new commits of stacks that follow their branch.
import type { AutomationRule } from '../../shared/model/automation.ts'
import type { FollowedBranch } from '../apps/watchCommits.ts'
import type { AutomationDeps } from './deps.ts'
import type { Runner } from './runner.ts'

/** A commit whose deploy failed for a temporary reason is retried after this delay. */
const RETRY_DELAY_MS = 30 * 60_000

export interface FollowedStack extends FollowedBranch {
  readonly connectionId: string
  readonly stack: string
}

export function followedStacks(deps: AutomationDeps, runner: Runner): FollowedStack[] {
  return deps.book.rules().flatMap(({ rule }) => {
    const { id, connectionId, on, when } = rule
    const [action] = rule.actions
    if (!on || when.kind !== 'commit' || action?.kind !== 'stack.deployNewest') return []
    if (!deps.isLive(connectionId)) return []
    const look = (signal: AbortSignal) => checkCommits(deps, runner, rule, action.stack, signal)
    return [{ id, connectionId, stack: action.stack, look }]
  })
}

/** Starts one deploy for each new head of the branch, whatever its result. */
async function checkCommits(
  { book, commits }: AutomationDeps,
  runner: Runner,
  { id, connectionId }: AutomationRule,
  stack: string,
  signal: AbortSignal,
): Promise<void> {
  const news = await commits(connectionId, stack, signal).catch((error: unknown) => {
    signal.throwIfAborted()
    return error instanceof Error ? error.message : String(error)
  })
  // The rule may have changed while the repository was read.
  const rule = book.find(id)?.rule
  if (rule?.on !== true || runner.isBusy(rule)) return
  if (typeof news === 'string') return runner.setProblem(rule, { code: 'repository', text: news })
  runner.setProblem(rule, null)
  const [newest] = news.commits
  if (newest === undefined) {
    const last = book.latest(id)
    if (last?.outcome === 'failed' && news.deployedAt !== null && news.deployedAt > last.beganAt) {
      const detail = 'The newest commit was deployed manually'
      book.begin(rule, { trigger: 'manual', why: 'by hand' }, null, { outcome: 'done', detail, log: [] })
    }
    return
  }
  const previous = book.about(id, newest.commit)
  if (previous !== null) {
    const waitedMs = Date.now() - Date.parse(previous.endedAt ?? '')
    const isRetryDue = previous.outcome === 'skipped' || waitedMs >= RETRY_DELAY_MS
    if (previous.again !== true || !isRetryDue) return
  }
  const why = `commit ${newest.commit.slice(0, 7)} “${newest.subject}” by ${newest.by}`
  runner.start(rule, { trigger: 'commit', why, commit: newest.commit }, null)
}
