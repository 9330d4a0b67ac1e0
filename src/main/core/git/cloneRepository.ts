// Clones Git repositories into a private temporary folder that is always removed.
import { mkdtemp, realpath, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { isInsideFolder } from '../platform/paths.ts'
import { fetchSubmodulesAndLfs } from './fetchSubmodulesAndLfs.ts'
import { redactUrl } from './gitAddress.ts'
import { readGitIndex, resolveLinks, type GitIndex } from './gitIndex.ts'
import { isPlainFolder, rejectPlainFolder, snapshotFolder } from './nonGitFolder.ts'
import {
  createGitRunner,
  resolveGitAddress,
  runGit,
  type GitDeps,
  type Git,
  type RunOptions,
} from './runGit.ts'

export interface GitLocation {
  readonly url: string
  /** A branch, tag, full or abbreviated commit, or pull request ref. Empty for the default branch. */
  readonly ref: string
  /** A folder or file in the repository. Empty for the root. */
  readonly path: string
  /** If true, submodules and Git LFS files are also fetched. */
  readonly withSubmodulesAndLfs?: boolean
}

/** Matches refs such as `refs/pull/12/head`, which `git clone` does not accept. */
export const isPullRequestRef = (ref: string): boolean =>
  /^refs\/(?:pull|merge-requests)\/\d+\/head$/.test(ref)

const CLONE_TIMEOUT_MS = 120_000
/** Skips the Git LFS downloads during a checkout, because `fetchSubmodulesAndLfs` fetches those files later. */
const SKIP_LFS = { GIT_LFS_SKIP_SMUDGE: '1' }

/**
 * Clones a repository into a temporary folder, calls `callback`, and always removes the folder afterward.
 * `callback` receives the absolute path of `location.path` in the clone, and a function that runs git there.
 *
 * The clone is shallow unless the ref is an abbreviated commit. If the URL is a local folder that is not a
 * repository, the folder's current contents are used.
 *
 * Git never prompts for a password. It uses the credentials saved in Swarmdeck, and the local SSH agent, keys
 * and credential helpers.
 *
 * Throws AppError `git.missing`, `git.loginNeeded` or `git.failed`. A URL scheme that can run
 * programs is also rejected with `git.failed`. Throws AppError `input.invalid` if the path is not in the repository.
 */
export async function withClone<T>(
  location: GitLocation,
  deps: GitDeps,
  signal: AbortSignal,
  callback: (path: string, root: string, git: Git, index: GitIndex) => Promise<T>,
): Promise<T> {
  const inputUrl = resolveGitAddress(location.url, deps)
  validateRef(location.ref)
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-git-'))
  try {
    const limit = withTimeout(signal, CLONE_TIMEOUT_MS)
    const clone = join(folder, 'clone')
    const env: RunOptions['env'] = location.withSubmodulesAndLfs === true ? SKIP_LFS : {}
    const run = {
      folder,
      deps,
      limit,
      signal,
      url: inputUrl,
      operation: 'cloned',
      timeoutMs: CLONE_TIMEOUT_MS,
      env,
    } as const
    const git = (...args: string[]) => runGit(args, run)
    const isPlain = await isPlainFolder(inputUrl)
    const url = isPlain ? await snapshotFolder(inputUrl, folder, git) : inputUrl
    if (/^[0-9a-f]{40}$/.test(location.ref) || isPullRequestRef(location.ref)) {
      await git('init', '-q', '--', clone)
      await git('-C', clone, 'fetch', '-q', '--depth', '1', '--', url, location.ref)
      await git('-C', clone, 'checkout', '-q', 'FETCH_HEAD', '--')
    } else {
      const branch = location.ref === '' ? [] : ['--branch', location.ref]
      try {
        await git('clone', '-q', '--depth', '1', '--single-branch', '--no-tags', ...branch, '--', url, clone)
      } catch (error) {
        if (limit.aborted || !/^[0-9a-f]{4,39}$/i.test(location.ref)) throw error
        // A Git server cannot resolve an abbreviated commit. Fetch the full history without file contents,
        // and resolve the commit locally.
        await git('clone', '-q', '--filter=blob:none', '--no-checkout', '--', url, clone)
        await git('-C', clone, 'checkout', '-q', location.ref, '--')
      }
    }
    const root = await realpath(clone)
    const inClone: Git = (args, options) => runGit(['-C', clone, ...args], { ...run, ...options })
    const merged = await readGitIndex(root, inClone)
    const withoutLfs: Git = (args, options) => inClone(args, { env: SKIP_LFS, ...options })
    const fetch = async (path: string) => {
      for (const added of await fetchSubmodulesAndLfs(root, inputUrl, withoutLfs, path)) {
        for (const each of added.executables ?? []) merged.executables.add(each)
        for (const each of added.textLinks) merged.textLinks.set(...each)
      }
    }
    if (location.withSubmodulesAndLfs === true) await fetch(root)
    const executables = isPlain && process.platform === 'win32' ? null : merged.executables
    const index = { ...merged, executables, cloneRoot: root, fetch }
    const target = await resolveLinks(resolve(root, location.path), index)
    if (target === null || !isInsideFolder(root, target))
      throw new AppError(
        'input.invalid',
        `The path ${location.path} was not found in ${redactUrl(inputUrl)}.`,
        {
          hint: 'Check the branch and the path. The files may have been moved.',
          field: 'path',
        },
      )
    return await callback(target, root, inClone, index)
  } finally {
    await removeClone(folder)
  }
}

/** Retries the removal, because a virus scanner on Windows may briefly lock new files. */
const removeClone = (folder: string): Promise<void> =>
  rm(folder, { recursive: true, force: true, maxRetries: 5 })

interface HistoryOptions {
  /** The number of commits to fetch. */
  readonly depth: number
  /** Objects to omit, if the server supports partial clones. */
  readonly filter: 'blob:none' | 'tree:0'
}

/**
 * Calls `callback` with a temporary bare repository that holds the latest commits of a branch or tag.
 * Throws the same Git errors as `withClone`.
 */
export async function withHistory<T>(
  { url: inputUrl, ref }: Pick<GitLocation, 'url' | 'ref'>,
  { depth, filter }: HistoryOptions,
  deps: GitDeps,
  signal: AbortSignal,
  callback: (git: Git, folder: string) => Promise<T>,
): Promise<T> {
  const url = resolveGitAddress(inputUrl, deps)
  validateRef(ref)
  await rejectPlainFolder(url)
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-git-'))
  const run = createGitRunner(folder, deps, signal)
  const git: Git = (args, options) => run(args, { url, ...options })
  try {
    const history = ['--bare', '--no-local', '--depth', String(depth), `--filter=${filter}`]
    const branch = ref === '' ? [] : ['--branch', ref]
    if (isPullRequestRef(ref)) {
      await git(['init', '-q', '--bare', '--', 'log'])
      await git(['-C', 'log', 'fetch', '-q', '--no-tags', '--depth', String(depth), '--', url, ref])
      await git(['-C', 'log', 'update-ref', 'HEAD', 'FETCH_HEAD'])
    } else await git(['clone', '-q', ...history, '--single-branch', '--no-tags', ...branch, '--', url, 'log'])
    return await callback((args, options) => git(['-C', 'log', ...args], options), folder)
  } finally {
    await removeClone(folder)
  }
}

export function validateRef(ref: string): void {
  if (ref === '' || /^[A-Za-z0-9_][A-Za-z0-9_./+@-]*$/.test(ref)) return
  throw new AppError('git.failed', `${ref} is not a valid branch, tag or commit name.`, {
    field: 'ref',
  })
}
