// Finds out whether a branch differs from the stack that was deployed from it. It compares files, not history, so symbolic links
// and forced pushes need no special handling.
import { createHash } from 'node:crypto'
import { AppError } from '../../../shared/errors.ts'
import type { RepositoryCommit } from '../../../shared/model/app.ts'
import { isJob } from '../../../shared/model/service.ts'
import { lastReadFromGit, type GitOrigin } from '../../../shared/model/stack.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { commitsSince, getLatestCommit, listRecentCommits, type GitDeps } from '../../core/git/cloneGit.ts'
import { readEarlierCommit, readRepository, type RepositoryStack } from './files/readRepository.ts'
import { getLastGitRevision } from './planNewest.ts'
import type { StoredRevision } from './revisionTable.ts'

export interface BranchComparison {
  readonly head: string
  /** The commits that changed the stack's files, newest first. Empty only if the files are the same. */
  readonly commits: readonly RepositoryCommit[]
}

export interface StackBranchStatus extends BranchComparison {
  /** When the last deploy started, if it succeeded. */
  readonly deployedAt: string | null
  /** When the last deploy started, if it went back to an older commit on purpose. */
  readonly rolledBackAt: string | null
  /** The last deploy is still running, and waiting will not help. */
  readonly isStuck: boolean
}

const MAX_CACHED_COMPARISONS = 500
/** During a healthy rollout, a task can briefly wait for a port or for resources that the old task still holds. */
const UNSCHEDULED_GRACE_MS = 30_000

export class BranchChanges {
  readonly #git: GitDeps
  /** By deployed commit, so that a repository is cloned only when its branch has moved. */
  readonly #cache = new Map<string, BranchComparison & { readonly deployedDigest: string | null }>()

  constructor(git: GitDeps) {
    this.#git = git
  }

  /** Errors: `git.*`. */
  async compare(deployed: GitOrigin, signal: AbortSignal): Promise<BranchComparison> {
    const head = await getLatestCommit(deployed, this.#git, signal)
    if (head === deployed.commit) return { head, commits: [] }
    const key = JSON.stringify([deployed.url, deployed.ref, deployed.path, deployed.commit])
    const cached = this.#cache.get(key)
    if (cached?.head === head) return { head, commits: cached.commits }

    const deployedDigest =
      cached?.deployedDigest ?? digestFiles(await readEarlierCommit(deployed, this.#git, signal))
    const current = await readRepository(deployed, this.#git, signal).catch((error: unknown) => {
      // Files that were moved or deleted are a change. The deploy reports what is wrong.
      if (error instanceof AppError && error.code === 'input.invalid') return null
      throw error
    })
    const isSame = current !== null && digestFiles(current) === deployedDigest
    const comparison = {
      head: current?.commit.commit ?? head,
      commits: isSame ? [] : await this.#listCommits(deployed, current, signal),
    }
    this.#cache.delete(key)
    this.#cache.set(key, { ...comparison, deployedDigest })
    for (const old of [...this.#cache.keys()].slice(0, -MAX_CACHED_COMPARISONS)) this.#cache.delete(old)
    return comparison
  }

  /**
   * After a rollback, the branch is compared with the files that were rolled back, so the rollback holds until they change.
   * @param history newest first
   */
  async news(
    history: readonly StoredRevision[],
    stack: string,
    getState: () => ClusterState,
    signal: AbortSignal,
  ): Promise<StackBranchStatus> {
    const last = getLastGitRevision(history, stack)
    const baseline = lastReadFromGit(history.map(({ document }) => document.source)) ?? last.git
    const comparison = await this.compare(baseline, signal)
    const { outcome, at } = last.revision
    return {
      ...comparison,
      deployedAt: outcome === 'converged' ? at : null,
      rolledBackAt: baseline.commit === last.git.commit ? null : at,
      isStuck: isDeployStuck(last, getState(), Date.now()),
    }
  }

  /** The list is only for display. If history does not explain the difference, it names the head. */
  async #listCommits(
    deployed: GitOrigin,
    current: RepositoryStack | null,
    signal: AbortSignal,
  ): Promise<RepositoryCommit[]> {
    if (current === null) return (await listRecentCommits(deployed, this.#git, signal)).slice(0, 1)
    const commits = await commitsSince(deployed.commit, deployed, current.paths, this.#git, signal)
    return commits.length > 0 ? commits : [current.commit]
  }
}

/** Covers the files of secrets, so it stays in memory. */
function digestFiles(stack: RepositoryStack | null): string | null {
  if (stack === null) return null
  const { compose, files } = stack.source
  const sorted = files.toSorted((a, b) => (a.path < b.path ? -1 : 1))
  return createHash('sha256')
    .update(JSON.stringify([compose, sorted]))
    .digest('hex')
}

/** True if a service that the deploy changed cannot start its tasks. A running job, such as a migration, is always waited for. */
export function isDeployStuck(
  { revision, document }: StoredRevision,
  { services, tasks }: Pick<ClusterState, 'services' | 'tasks'>,
  nowMs: number,
): boolean {
  if (revision.outcome !== 'running') return false
  const names = new Set(
    document.plan?.items.flatMap(({ kind, verb, name }) =>
      kind === 'service' && verb !== 'leave' ? name : [],
    ),
  )
  const changed = [...services.values()].filter(({ name }) => names.has(name))
  const tasksByService = Map.groupBy(tasks.values(), ({ serviceId }) => serviceId)
  const tasksOf = (serviceId: string) => tasksByService.get(serviceId) ?? []
  const hasRunningJob = changed.some(
    (service) =>
      (isJob(service) || service.restart === 'none') &&
      tasksOf(service.id).some(({ phase }) => phase === 'running' || phase === 'starting'),
  )
  if (hasRunningJob) return false
  return changed.some(
    ({ id, crashLoop, overdue }) =>
      crashLoop !== null ||
      (overdue > 0 && nowMs - Date.parse(revision.at) >= UNSCHEDULED_GRACE_MS) ||
      // With start-first, the old task keeps running, so no replica is overdue.
      tasksOf(id).some(
        ({ phase, error, createdAt }) =>
          phase === 'pending' && error !== null && nowMs - Date.parse(createdAt) >= UNSCHEDULED_GRACE_MS,
      ),
  )
}
