// Reads the branches, tags and commits of a Git repository.
import { tmpdir } from 'node:os'
import { AppError } from '#shared/errors.ts'
import { MAX_COMMITS, type RepositoryCommit, type RepositoryRefs } from '#shared/model/apps/app.ts'
import { redactUrl } from './gitAddress.ts'
import { isPlainFolder, rejectPlainFolder } from './nonGitFolder.ts'
import { createGitRunner, resolveGitAddress, type GitDeps } from './runGit.ts'
import { isPullRequestRef, validateRef, withHistory, type GitLocation } from './cloneRepository.ts'

/**
 * Resolves a branch, a tag or the default branch to a commit without cloning.
 * Throws the same Git errors as `withClone`, including `git.failed` if the branch or tag does not exist.
 */
export async function getLatestCommit(
  { url: inputUrl, ref }: Pick<GitLocation, 'url' | 'ref'>,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<string> {
  if (/^[0-9a-f]{40}$/.test(ref)) return ref
  const url = resolveGitAddress(inputUrl, deps)
  validateRef(ref)
  await rejectPlainFolder(url)
  // Look up refs in the same order as `git clone --branch`. `^{}` resolves an annotated tag to its commit.
  const names =
    ref === '' || isPullRequestRef(ref)
      ? [ref || 'HEAD']
      : [`refs/heads/${ref}`, `refs/tags/${ref}^{}`, `refs/tags/${ref}`]
  const git = createGitRunner(tmpdir(), deps, signal)
  const output = await git(['ls-remote', '--', url, ...names], { url })
  const found = new Map(
    output.split('\n').map((line): [string, string] => {
      const [commit = '', name = ''] = line.split('\t')
      return [name, commit]
    }),
  )
  const commit = names.map((name) => found.get(name)).find((each) => each !== undefined)
  if (commit === undefined)
    throw new AppError('git.failed', `${redactUrl(url)} has no branch or tag named ${ref || 'HEAD'}.`, {
      field: 'ref',
    })
  return commit
}

/** Returns the newest commit first. Throws the same Git errors as `withClone`. */
export const listRecentCommits = (
  location: Pick<GitLocation, 'url' | 'ref'>,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<RepositoryCommit[]> =>
  withHistory(location, { depth: MAX_COMMITS, filter: 'tree:0' }, deps, signal, async (git) =>
    parseCommitLog(await git(['log', logFormat])),
  )

const logFormat = '--format=%H%x00%an%x00%cI%x00%s'

const parseCommitLog = (output: string): RepositoryCommit[] =>
  output
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => {
      const [commit = '', by = '', at = '', subject = ''] = line.split('\0')
      return { commit, by, at, subject }
    })

/**
 * Returns the commits after `commit` that change any of `files`, newest first. Paths are relative to the
 * repository root. The result is empty if `commit` is not in the branch's recent history, for example after
 * a force push.
 * Throws the same errors as `getLatestCommit`.
 */
export const listCommitsSince = (
  commit: string,
  location: Pick<GitLocation, 'url' | 'ref'>,
  files: readonly string[],
  deps: GitDeps,
  signal: AbortSignal,
): Promise<RepositoryCommit[]> =>
  withHistory(location, { depth: MAX_COMMITS, filter: 'blob:none' }, deps, signal, async (git) => {
    const recent = (await git(['rev-list', 'HEAD'])).split('\n')
    if (!recent.includes(commit)) return []
    return parseCommitLog(
      await git(['--literal-pathspecs', 'log', logFormat, `${commit}..HEAD`, '--', ...files]),
    )
  })

/**
 * Lists the branch and tag names. Both lists are empty for a folder that is not a repository. Throws the same
 * errors as `getLatestCommit`.
 */
export async function listRefs(
  inputUrl: string,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<RepositoryRefs> {
  const url = resolveGitAddress(inputUrl, deps)
  if (await isPlainFolder(url)) return { head: '', branches: [], tags: [] }
  const git = createGitRunner(tmpdir(), deps, signal)
  const lines = (await git(['ls-remote', '--symref', '--', url], { url })).split('\n')
  const listRefNames = (kind: string): string[] =>
    lines.flatMap((line) => {
      const name = line.split(`\trefs/${kind}/`)[1]
      return name === undefined || name.endsWith('^{}') ? [] : [name]
    })
  const head = lines.find((line) => line.startsWith('ref: refs/heads/') && line.endsWith('\tHEAD'))
  return {
    head: head?.slice('ref: refs/heads/'.length, -'\tHEAD'.length) ?? '',
    branches: listRefNames('heads'),
    tags: listRefNames('tags').toReversed(),
  }
}

export interface Branches {
  /** The default branch, or empty if there is none. */
  readonly head: string
  /** The latest commit, by branch name. */
  readonly commits: ReadonlyMap<string, string>
}

/**
 * Lists the branches with their latest commits. Throws the same errors as `getLatestCommit`.
 * @param only the one branch to look up. Do not search the full list instead, because a very long list is
 * truncated.
 */
export async function listBranches(
  inputUrl: string,
  deps: GitDeps,
  signal: AbortSignal,
  only?: string,
): Promise<Branches> {
  const url = resolveGitAddress(inputUrl, deps)
  validateRef(only ?? '')
  await rejectPlainFolder(url)
  const git = createGitRunner(tmpdir(), deps, signal)
  const output = await git(['ls-remote', '--symref', '--', url, 'HEAD', `refs/heads/${only ?? '*'}`], {
    url,
  })
  const found = [...output.matchAll(/^([0-9a-f]+)\trefs\/heads\/(.+)\n/gm)]
  return {
    head: /^ref: refs\/heads\/(.+)\tHEAD$/m.exec(output)?.[1] ?? '',
    commits: new Map(found.map(([, commit = '', name = '']) => [name, commit])),
  }
}

export async function getHeadCommit(
  root: string,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<RepositoryCommit> {
  const output = await createGitRunner(root, deps, signal)(['log', '-1', '--format=%H%n%s%n%an%n%cI'])
  const [commit = '', subject = '', by = '', at = ''] = output.split('\n')
  return { commit, subject, by, at }
}
