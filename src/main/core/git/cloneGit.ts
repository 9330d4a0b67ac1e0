// Reads Git repositories with the local git executable. Clones go into a private temporary folder that is always removed.
import { existsSync } from 'node:fs'
import { mkdtemp, realpath, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { AppError } from '../../../shared/errors.ts'
import { MAX_COMMITS, type RepositoryCommit, type RepositoryRefs } from '../../../shared/model/app.ts'
import { shellQuote } from '../../../shared/text/shellQuote.ts'
import { isInsideFolder } from '../platform/paths.ts'
import { isProgramMissing, runProcess } from '../platform/processes.ts'
import { completeClone } from './completeClone.ts'
import { validateGitAddress, gitServerOf, isLocalRepository, redactUrl } from './gitAddress.ts'
import { mergeGitIndexes, readGitIndex, resolveLinks, type GitIndex } from './gitIndex.ts'

export interface GitLocation {
  readonly url: string
  /** A branch, tag, full or abbreviated commit, or pull request ref. Empty for the default branch. */
  readonly ref: string
  /** A folder or file in the repository. Empty for the root. */
  readonly path: string
  /** Also fetch submodules and Git LFS files. */
  readonly whole?: boolean
}

export interface GitDeps {
  readonly env: Readonly<Record<string, string | undefined>>
  /** Returns the saved `USER:TOKEN` for a Git server such as `https://github.com`, or null. */
  readonly gitLogin?: (origin: string) => string | null
  /** Sends requests to the Git server's API; see `AppDeps.fetch`. */
  readonly fetch?: typeof fetch
}

/** Matches refs such as `refs/pull/12/head`, which `git clone` does not accept. */
const isPullRequestRef = (ref: string): boolean => /^refs\/(?:pull|merge-requests)\/\d+\/head$/.test(ref)

const CLONE_TIMEOUT_MS = 120_000
const QUERY_TIMEOUT_MS = 30_000

/**
 * Clones a repository into a temporary folder, which is always removed afterward. `callback` receives the
 * resolved path and a function that runs git in the clone.
 * The clone is shallow unless the ref is an abbreviated commit. If the source is a plain folder, its current
 * contents are used.
 * Git never prompts for a password. It uses the local SSH agent, keys and credential helpers.
 * Errors:
 * - `git.missing`
 * - `git.failed`, which is also thrown for URL schemes that can run programs
 * - `input.invalid` if the path is not in the repository
 */
export async function withClone<T>(
  location: GitLocation,
  deps: GitDeps,
  signal: AbortSignal,
  callback: (path: string, root: string, git: Git, index: GitIndex) => Promise<T>,
): Promise<T> {
  const inputUrl = validateGitAddress(location.url)
  validateRef(location.ref)
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-git-'))
  try {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(CLONE_TIMEOUT_MS)])
    const clone = join(folder, 'clone')
    // completeClone fetches Git LFS files later.
    const env: RunOptions['env'] = location.whole === true ? { GIT_LFS_SKIP_SMUDGE: '1' } : {}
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
        // Servers cannot resolve an abbreviated commit, so fetch the full history without file contents.
        await git('clone', '-q', '--filter=blob:none', '--no-checkout', '--', url, clone)
        await git('-C', clone, 'checkout', '-q', location.ref, '--')
      }
    }
    const root = await realpath(clone)
    const inClone: Git = (args, options) => runGit(['-C', clone, ...args], { ...run, ...options })
    const submodules = location.whole === true ? await completeClone(root, inputUrl, inClone) : []
    const merged = mergeGitIndexes([await readGitIndex(root, inClone), ...submodules])
    const index = isPlain && process.platform === 'win32' ? { ...merged, executables: null } : merged
    const target = await resolveLinks(resolve(root, location.path), index)
    if (target === null || !isInsideFolder(root, target))
      throw new AppError('input.invalid', `There is no ${location.path} in ${redactUrl(inputUrl)}.`, {
        hint: 'Check the branch and the path. The files may have been moved.',
        field: 'path',
      })
    return await callback(target, root, inClone, index)
  } finally {
    await removeClone(folder)
  }
}

/** On Windows, a virus scanner may briefly lock new files. */
const removeClone = (folder: string): Promise<void> =>
  rm(folder, { recursive: true, force: true, maxRetries: 5 })

/** Whether `url` is a local folder that is not a repository. */
const isPlainFolder = async (url: string): Promise<boolean> =>
  isLocalRepository(url) &&
  (await stat(url).then(
    (found) => found.isDirectory(),
    () => false,
  )) &&
  !existsSync(join(url, '.git')) &&
  !existsSync(join(url, 'HEAD'))

/**
 * Commits the current contents of a plain folder to a temporary repository, honoring its .gitignore. The same files
 * always produce the same commit.
 * @returns the repository's path
 */
async function snapshotFolder(
  folder: string,
  tempFolder: string,
  git: (...args: string[]) => Promise<string>,
): Promise<string> {
  const repository = join(tempFolder, 'folder')
  const ignored = join(tempFolder, 'ignored')
  await writeFile(ignored, 'node_modules/\n.venv/\n__pycache__/\n')
  await git('init', '-q', '--bare', '--', repository)
  const workTreeArgs = ['--git-dir', repository, '--work-tree', folder, '-c', `core.excludesFile=${ignored}`]
  await git(...workTreeArgs, '-C', folder, 'add', '--all', '.')
  const tree = (await git('--git-dir', repository, 'write-tree')).trim()
  const authorArgs = ['-c', 'user.name=Swarmdeck', '-c', 'user.email=swarmdeck@localhost']
  const message = ['-m', `${basename(folder)} as it is`]
  const commit = (await git('--git-dir', repository, ...authorArgs, 'commit-tree', ...message, tree)).trim()
  await git('--git-dir', repository, 'update-ref', 'HEAD', commit)
  return repository
}

/**
 * Resolves a branch, a tag or the default branch to a commit without cloning.
 * Errors: see `withClone`; also `git.failed` if the branch or tag does not exist.
 */
export async function getLatestCommit(
  { url: inputUrl, ref }: Pick<GitLocation, 'url' | 'ref'>,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<string> {
  if (/^[0-9a-f]{40}$/.test(ref)) return ref
  const url = validateGitAddress(inputUrl)
  validateRef(ref)
  await rejectPlainFolder(url)
  // Look up refs in the same order as `git clone --branch`. `^{}` resolves an annotated tag to its commit.
  const names =
    ref === '' || isPullRequestRef(ref)
      ? [ref || 'HEAD']
      : [`refs/heads/${ref}`, `refs/tags/${ref}^{}`, `refs/tags/${ref}`]
  const limit = AbortSignal.any([signal, AbortSignal.timeout(QUERY_TIMEOUT_MS)])
  const output = await runGit(['ls-remote', '--', url, ...names], {
    folder: tmpdir(),
    deps,
    limit,
    signal,
    url,
    operation: 'read',
    timeoutMs: QUERY_TIMEOUT_MS,
  })
  const found = new Map(
    output.split('\n').map((line): [string, string] => {
      const [commit = '', name = ''] = line.split('\t')
      return [name, commit]
    }),
  )
  const commit = names.map((name) => found.get(name)).find((each) => each !== undefined)
  if (commit === undefined)
    throw new AppError('git.failed', `${redactUrl(url)} has no branch or tag ${ref || 'HEAD'}.`, {
      field: 'ref',
    })
  return commit
}

async function rejectPlainFolder(url: string): Promise<void> {
  if (!(await isPlainFolder(url))) return
  throw new AppError('git.failed', `${url} is not a Git repository, so it has no commits.`, {
    hint: 'Redeploy manually when the files in this folder change.',
  })
}

/** Runs git and returns its stdout. `options.env` extends the default environment. */
export type Git = (
  args: readonly string[],
  options?: Partial<Pick<RunOptions, 'env' | 'operation' | 'url' | 'fullOutput'>>,
) => Promise<string>

interface HistoryOptions {
  /** The number of commits to fetch. */
  readonly depth: number
  /** Objects to omit, if the server supports partial clones. */
  readonly filter: 'blob:none' | 'tree:0'
}

/**
 * Calls `callback` with a temporary bare repository that holds the latest commits of a branch or tag.
 * Errors: see `withClone`.
 */
export async function withHistory<T>(
  { url: inputUrl, ref }: Pick<GitLocation, 'url' | 'ref'>,
  { depth, filter }: HistoryOptions,
  deps: GitDeps,
  signal: AbortSignal,
  callback: (git: Git, folder: string) => Promise<T>,
): Promise<T> {
  const url = validateGitAddress(inputUrl)
  validateRef(ref)
  await rejectPlainFolder(url)
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-git-'))
  const git: Git = (args, options) => {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(QUERY_TIMEOUT_MS)])
    return runGit(args, {
      folder,
      deps,
      limit,
      signal,
      url,
      operation: 'read',
      timeoutMs: QUERY_TIMEOUT_MS,
      ...options,
    })
  }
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

/** Sorted newest first. Errors: see `withClone`. */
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
 * Errors: see `getLatestCommit`.
 */
export const commitsSince = (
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

/** Lists branch and tag names. A folder that is not a repository has none. Errors: see `getLatestCommit`. */
export async function listRefs(
  inputUrl: string,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<RepositoryRefs> {
  const url = validateGitAddress(inputUrl)
  if (await isPlainFolder(url)) return { head: '', branches: [], tags: [] }
  const limit = AbortSignal.any([signal, AbortSignal.timeout(QUERY_TIMEOUT_MS)])
  const run = {
    folder: tmpdir(),
    deps,
    limit,
    signal,
    url,
    operation: 'read',
    timeoutMs: QUERY_TIMEOUT_MS,
  } as const
  const lines = (await runGit(['ls-remote', '--symref', '--', url], run)).split('\n')
  const named = (kind: string): string[] =>
    lines.flatMap((line) => {
      const name = line.split(`\trefs/${kind}/`)[1]
      return name === undefined || name.endsWith('^{}') ? [] : [name]
    })
  const head = lines.find((line) => line.startsWith('ref: refs/heads/') && line.endsWith('\tHEAD'))
  return {
    head: head?.slice('ref: refs/heads/'.length, -'\tHEAD'.length) ?? '',
    branches: named('heads'),
    tags: named('tags').toReversed(),
  }
}

export interface Branches {
  /** The default branch, or empty if there is none. */
  readonly head: string
  /** The latest commit, by branch name. */
  readonly commits: ReadonlyMap<string, string>
}

/**
 * Errors: see `getLatestCommit`.
 * @param only limits the query to this branch. A long list of branches is truncated and might not include
 * it.
 */
export async function listBranches(
  inputUrl: string,
  deps: GitDeps,
  signal: AbortSignal,
  only?: string,
): Promise<Branches> {
  const url = validateGitAddress(inputUrl)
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

export const createGitRunner =
  (folder: string, deps: GitDeps, signal: AbortSignal): Git =>
  (args, options) => {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(QUERY_TIMEOUT_MS)])
    return runGit(args, {
      folder,
      deps,
      limit,
      signal,
      url: folder,
      operation: 'read',
      timeoutMs: QUERY_TIMEOUT_MS,
      ...options,
    })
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

function validateRef(ref: string): void {
  if (ref === '' || /^[A-Za-z0-9_][A-Za-z0-9_./+@-]*$/.test(ref)) return
  throw new AppError('git.failed', `${ref} is not a valid branch, tag or commit name.`, {
    field: 'ref',
  })
}

interface RunOptions {
  readonly folder: string
  readonly deps: GitDeps
  readonly limit: AbortSignal
  readonly signal: AbortSignal
  readonly url: string
  /** The verb for error messages, as in "could not be cloned". */
  readonly operation: 'cloned' | 'read' | 'written to'
  readonly timeoutMs: number
  readonly env?: Readonly<Record<string, string>>
  /** Lifts the limit on the length of the output. */
  readonly fullOutput?: true
}

/** Passes the credentials for this Git server in environment variables, which other users cannot read. */
function getCredentialEnv(url: string, { env, gitLogin }: GitDeps): Record<string, string> {
  const server = gitServerOf(url)
  const login = server === null ? null : (gitLogin?.(server) ?? null)
  if (login === null) return {}
  const at = Number(env['GIT_CONFIG_COUNT'] ?? 0)
  return {
    GIT_CONFIG_COUNT: String(at + 1),
    [`GIT_CONFIG_KEY_${at}`]: `http.${server}/.extraHeader`,
    [`GIT_CONFIG_VALUE_${at}`]: `Authorization: Basic ${Buffer.from(login).toString('base64')}`,
  }
}

/** Returns git's default ssh command with batch mode enabled, because no user is available to answer prompts. */
async function sshCommand(env: GitDeps['env'], folder: string): Promise<string> {
  const fallback = env['GIT_SSH'] === undefined ? 'ssh' : shellQuote(env['GIT_SSH'])
  const command =
    env['GIT_SSH_COMMAND'] ??
    (await runProcess(['git', 'config', '--get', 'core.sshCommand'], { cwd: folder, env }).then(
      ({ stdout }) => stdout.trim() || fallback,
      () => fallback,
    ))
  return `${command} ${/plink/i.test(command) ? '-batch' : '-o BatchMode=yes'}`
}

/** Longer output is truncated at a line break. */
const MAX_OUTPUT_CHARS = 100_000

const GIT_OPTIONS = [
  // A repository must not be able to run programs.
  'core.hooksPath=/dev/null',
  'protocol.ext.allow=never',
  'core.fsmonitor=false',
  // Keep LF line endings for the Linux nodes. Git for Windows converts to CRLF by default.
  'core.autocrlf=false',
  'core.eol=lf',
  'core.longpaths=true',
].flatMap((setting) => ['-c', setting])

/** @returns stdout */
async function runGit(
  args: readonly string[],
  { folder, deps, limit, signal, url, operation, timeoutMs, env: options, fullOutput }: RunOptions,
): Promise<string> {
  const env = {
    ...deps.env,
    LC_ALL: 'C',
    GIT_TERMINAL_PROMPT: '0',
    // Disable Git Credential Manager's sign-in window. Its stored credentials still work.
    GCM_INTERACTIVE: '0',
    GIT_ASKPASS: '',
    SSH_ASKPASS: '',
    GIT_SSH_COMMAND: await sshCommand(deps.env, folder),
    // Prevents a redirect from HTTPS to HTTP.
    GIT_ALLOW_PROTOCOL: `https:ssh:git:file${/^http:/i.test(url) ? ':http' : ''}`,
    // Fixed dates make the commit for a plain folder reproducible.
    GIT_AUTHOR_DATE: '2000-01-01T00:00:00Z',
    GIT_COMMITTER_DATE: '2000-01-01T00:00:00Z',
    GIT_CONFIG_NOSYSTEM: deps.env['GIT_CONFIG_NOSYSTEM'] ?? '0',
    ...getCredentialEnv(url, deps),
    ...options,
  }
  const { code, stdout, stderr } = await runProcess(['git', ...GIT_OPTIONS, ...args], {
    cwd: folder,
    env,
    signal: limit,
  }).catch((cause: unknown) => {
    throw isProgramMissing(cause)
      ? new AppError('git.missing', 'Git was not found on this computer.', { cause })
      : new AppError('git.failed', 'Git could not be started.', { cause })
  })
  if (signal.aborted) throw new AppError('cancelled', 'Cancelled.')
  if (limit.aborted)
    throw new AppError(
      'git.failed',
      `${redactUrl(url)} could not be ${operation} within ${timeoutMs / 1000} s.`,
      {
        hint: 'Check the network connection to the repository.',
      },
    )
  const server = gitServerOf(url)
  if (
    code !== 0 &&
    server !== null &&
    /could not read Username|Authentication failed|error: 403/.test(stderr)
  )
    throw new AppError(
      'git.loginNeeded',
      deps.gitLogin?.(server)
        ? `${server} rejected the saved credentials.`
        : `${redactUrl(url)} is private or does not exist.`,
      { field: 'url' },
    )
  if (code !== 0)
    throw new AppError(
      'git.failed',
      `${redactUrl(url)} could not be ${operation}: ${parseFailureReason(stderr)}.`,
      {
        ...getSshHint(stderr, url),
        details: { said: stderr.replaceAll(/\/\/[^/@\s]*@/g, '//…@') },
      },
    )
  const isTooLong = stdout.length > MAX_OUTPUT_CHARS && fullOutput !== true
  return isTooLong ? stdout.slice(0, stdout.lastIndexOf('\n', MAX_OUTPUT_CHARS) + 1) : stdout
}

/**
 * Suggests a fix for an SSH failure. Swarmdeck suppresses SSH prompts, but the user can answer them by
 * running ssh in a terminal.
 */
function getSshHint(stderr: string, url: string): { hint?: string } {
  const test = `git ls-remote ${shellQuote(redactUrl(url))}`
  const changed = /Host key for (\S+) has changed/.exec(stderr)?.[1]
  if (changed !== undefined)
    return {
      hint: `Find out why the server’s key changed. If the change is expected, run this on the computer that runs Swarmdeck, then clone again: ssh-keygen -R ${shellQuote(changed)} && ${test}`,
    }
  if (stderr.includes('Host key verification failed'))
    return {
      hint: `Run this once on the computer that runs Swarmdeck, as the same user, and compare the fingerprint before you accept it: ${test}`,
    }
  if (/Permission denied \(.*publickey/.test(stderr))
    return {
      hint: `Add this computer’s public key to the Git server. If the key has a passphrase, load it with ssh-add. Then test it on this computer: ${test}`,
    }
  return {}
}

/** Extracts the cause from stderr. For connection failures, the cause is on the line before git's generic message. */
function parseFailureReason(stderr: string): string {
  const all = stderr
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /[a-z]/i.test(line.replace(/^remote:/, '')))
  const broken = all.findIndex((line) => line.includes('Could not read from remote repository'))
  const lines = broken > 0 ? all.slice(0, broken) : all
  const line =
    (broken > 0 ? undefined : lines.findLast((each) => /^(fatal|error|remote|ERROR)/.test(each))) ??
    lines.at(-1) ??
    'Git gave no reason'
  return line
    .replace(/^(remote:\s*)?(fatal|error):\s*/i, '')
    .replaceAll(/\/\/[^/@\s]*@/g, '//…@')
    .replace(/\.$/, '')
}
