// Compares a stack's deployed files with the head of its Git branch. It compares file contents instead of
// commit history, so that it also detects force pushes and changes to the targets of symbolic links.
import { createHash } from 'node:crypto'
import { AppError } from '#shared/errors.ts'
import type { RepositoryCommit } from '#shared/model/apps/app.ts'
import { lastReadFromGit, type GitOrigin } from '#shared/model/swarm/stack.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { digestMount } from '#core/compose/folderManifest.ts'
import { listCommitsSince, getLatestCommit, listRecentCommits } from '#core/git/queryGit.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { readEarlierCommit, readRepository, type RepositoryStack } from '../files/readRepository.ts'
import { getLastGitRevision } from './planLatestCommit.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { posix } from 'node:path'
import { nameBuilds } from '../build/nameBuilds.ts'
import { createTranslator } from '../files/translateProject.ts'
import type { StackTools } from '../plan/stackTools.ts'
import { isDeployStuck } from '../revisions/isDeployStuck.ts'

export interface BranchComparison {
  readonly head: string
  /**
   * The commits that changed the stack's files, newest first. The list is empty only if the stack's files
   * have not changed.
   */
  readonly commits: readonly RepositoryCommit[]
}

export interface StackBranchStatus extends BranchComparison {
  /** The start time of the last deploy, or null if that deploy has not succeeded. */
  readonly deployedAt: string | null
  /** If the last deploy was a rollback to an older commit, this is its start time. Otherwise, it is null. */
  readonly rolledBackAt: string | null
  /** True if the last deploy is still in progress but its tasks cannot start. */
  readonly isStuck: boolean
}

const MAX_CACHED_COMPARISONS = 500

type BranchDeps = Pick<StackTools, 'git' | 'variables' | 'shares'>

export class BranchChanges {
  readonly #git: GitDeps
  readonly #stacks: BranchDeps
  /** The last comparison for each deployed commit. It avoids cloning again until the branch head changes. */
  readonly #cache = new Map<string, BranchComparison & { readonly deployedDigest: string | null }>()

  constructor(stacks: BranchDeps) {
    this.#git = stacks.git
    this.#stacks = stacks
  }

  /**
   * Throws a `git.*` error if the repository cannot be read.
   * @param last the newest revision, whose choices decide what a project builds
   */
  async compare(deployed: GitOrigin, last: StoredRevision, signal: AbortSignal): Promise<BranchComparison> {
    const head = await getLatestCommit(deployed, this.#git, signal)
    if (head === deployed.commit) return { head, commits: [] }
    const key = JSON.stringify([deployed.url, deployed.ref, deployed.path, deployed.commit, last.revision.id])
    const cached = this.#cache.get(key)
    if (cached?.head === head) return { head, commits: cached.commits }

    const deployedDigest =
      cached?.deployedDigest ??
      digestFiles(await this.#withBuilds(await readEarlierCommit(deployed, this.#git, signal), last, signal))
    const current = await this.#withBuilds(
      await readRepository(deployed, this.#git, signal).catch(nullIfInvalid),
      last,
      signal,
    )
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
   * Checks the branch for changes to deploy. After a rollback from commit B to commit A, the branch is still
   * compared with B. Otherwise B would look new and be redeployed automatically.
   * @param history the stack's revisions, newest first
   */
  async findChanges(
    history: readonly StoredRevision[],
    stack: string,
    getState: () => ClusterState,
    signal: AbortSignal,
  ): Promise<StackBranchStatus> {
    const last = getLastGitRevision(history, stack)
    const baseline = lastReadFromGit(history.map(({ document }) => document.source)) ?? last.git
    const comparison = await this.compare(baseline, last, signal)
    const { outcome, at } = last.revision
    return {
      ...comparison,
      deployedAt: outcome === 'converged' ? at : null,
      rolledBackAt: baseline.commit === last.git.commit ? null : at,
      isStuck: isDeployStuck(last, getState(), Date.now()),
    }
  }

  /** Adds the inputs of a project's builds and large folders to its files. Returns null if a build's files are missing. */
  async #withBuilds(
    stack: RepositoryStack | null,
    last: StoredRevision,
    signal: AbortSignal,
  ): Promise<ComparedStack | null> {
    const translate = createTranslator(last, this.#stacks)
    if (stack === null || translate === null) return stack
    const source = { ...translate(stack.source), env: this.#stacks.variables.getKnown(last.revision.id) }
    const named = await nameBuilds(source, { stack: last.revision.stack, git: this.#git }, signal).catch(
      nullIfInvalid,
    )
    if (named === null) return null
    const contexts = named.builds.map(({ settings }) =>
      posix.join(stack.paths[0] ?? '', '..', settings.context),
    )
    // The stack file names a large folder's digest only if a deploy sends that folder.
    const text = source.files.find(({ path }) => path === source.compose[0])?.text ?? ''
    const folders = Object.entries(source.listings ?? {}).flatMap(([folder, listing]) =>
      (['all', 'tracked'] as const)
        .flatMap((which) =>
          listing.digests?.[which] ? digestMount({ files: [], listing }, folder, which) : [],
        )
        .flatMap((digest) => (text.includes(digest) ? { folder, digest } : [])),
    )
    return {
      ...stack,
      paths: [
        ...stack.paths,
        ...contexts,
        ...folders.map(({ folder }) => posix.join(stack.paths[0] ?? '', '..', folder)),
      ],
      inputs: [...named.builds.map(({ image }) => image), ...folders.map(({ digest }) => digest)],
    }
  }

  /** Lists the commits that changed the stack's files. If none can be identified, returns the head commit. */
  async #listCommits(
    deployed: GitOrigin,
    current: RepositoryStack | null,
    signal: AbortSignal,
  ): Promise<RepositoryCommit[]> {
    if (current === null) return (await listRecentCommits(deployed, this.#git, signal)).slice(0, 1)
    const commits = await listCommitsSince(deployed.commit, deployed, current.paths, this.#git, signal)
    return commits.length > 0 ? commits : [current.commit]
  }
}

type ComparedStack = RepositoryStack & { readonly inputs?: readonly string[] }

/** Files that were moved or deleted count as a change. The deploy that follows reports the error. */
function nullIfInvalid(error: unknown): null {
  if (error instanceof AppError && error.code === 'input.invalid') return null
  throw error
}

/** Never store this hash, because its input includes secret files. */
function digestFiles(stack: ComparedStack | null): string | null {
  if (stack === null) return null
  const { compose, files } = stack.source
  const sorted = files.toSorted((a, b) => (a.path < b.path ? -1 : 1))
  const modes = Object.values(stack.source.listings ?? {})
    .flatMap((each) => (each.read === 'none' ? [] : (each.modes ?? [])))
    .map((each) => JSON.stringify(each))
  return createHash('sha256')
    .update(JSON.stringify([compose, sorted, modes.toSorted(), stack.inputs]))
    .digest('hex')
}
