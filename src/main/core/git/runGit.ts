// Runs the local git executable without prompts, and converts its failures to application errors.
import { AppError } from '#shared/errors.ts'
import { shellQuote } from '#shared/text/shellQuote.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { isProgramMissing, runProcess } from '../platform/processes.ts'
import {
  gitServerOf,
  isLocalRepository,
  localRepositoryError,
  redactUrl,
  validateGitAddress,
} from './gitAddress.ts'

export interface GitDeps {
  readonly env: Readonly<Record<string, string | undefined>>
  /** Returns the saved `USER:TOKEN` for a Git server such as `https://github.com`, or null. */
  readonly gitLogin?: (origin: string) => string | null
  /** Sends requests to the Git server's API; see `AppDeps.fetch`. */
  readonly fetch?: typeof fetch
  /** Restricts local repositories. Set this if the address has not passed the access check of a request. */
  readonly allowsLocal?: (url: string) => boolean
}

/** Returns the address to pass to git. Throws AppError `git.failed` or `access.denied`. */
export function resolveGitAddress(input: string, { allowsLocal }: GitDeps): string {
  const url = validateGitAddress(input)
  if (isLocalRepository(url) && allowsLocal?.(url) === false) throw localRepositoryError(url)
  return url
}

const QUERY_TIMEOUT_MS = 30_000

/** Runs git and returns its stdout. `options.env` extends the default environment. */
export type Git = (
  args: readonly string[],
  options?: Partial<Pick<RunOptions, 'env' | 'operation' | 'url' | 'fullOutput'>>,
) => Promise<string>

export const createGitRunner =
  (folder: string, deps: GitDeps, signal: AbortSignal): Git =>
  (args, options) => {
    const limit = withTimeout(signal, QUERY_TIMEOUT_MS)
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

export interface RunOptions {
  readonly folder: string
  readonly deps: GitDeps
  readonly limit: AbortSignal
  readonly signal: AbortSignal
  readonly url: string
  /** The verb for error messages, as in "could not be cloned". */
  readonly operation: 'cloned' | 'read' | 'written to'
  readonly timeoutMs: number
  readonly env?: Readonly<Record<string, string>>
  /** If true, stdout is returned in full instead of being truncated to `MAX_OUTPUT_CHARS`. */
  readonly fullOutput?: true
}

/**
 * Returns environment variables that give git the saved credentials for the server in `url`. Unlike
 * command-line arguments, environment variables are hidden from other users of the computer.
 */
function getCredentialEnv(url: string, { env, gitLogin }: GitDeps): Record<string, string> {
  const server = gitServerOf(url)
  const credentials = server === null ? null : (gitLogin?.(server) ?? null)
  if (credentials === null) return {}
  const configIndex = Number(env['GIT_CONFIG_COUNT'] ?? 0)
  return {
    GIT_CONFIG_COUNT: String(configIndex + 1),
    [`GIT_CONFIG_KEY_${configIndex}`]: `http.${server}/.extraHeader`,
    [`GIT_CONFIG_VALUE_${configIndex}`]: `Authorization: Basic ${Buffer.from(credentials).toString('base64')}`,
  }
}

/** Returns the SSH command that git would normally use, with batch mode added so that SSH never prompts. */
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
  // These settings prevent an untrusted repository from running programs on this computer.
  'core.hooksPath=/dev/null',
  'protocol.ext.allow=never',
  'core.fsmonitor=false',
  // Keep LF line endings for the Linux nodes. Git for Windows converts to CRLF by default.
  'core.autocrlf=false',
  'core.eol=lf',
  'core.longpaths=true',
].flatMap((setting) => ['-c', setting])

/** @returns stdout */
export async function runGit(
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
    // Allow HTTP only if the URL itself uses HTTP, so that a server cannot redirect from HTTPS to HTTP.
    GIT_ALLOW_PROTOCOL: `https:ssh:git:file${/^http:/i.test(url) ? ':http' : ''}`,
    // `snapshotFolder` commits the files of a local folder. With fixed dates, the same files always produce
    // the same commit hash.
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
 * Suggests a fix for an SSH failure. Swarmdeck suppresses SSH prompts, so each hint includes a terminal
 * command that lets the user answer the prompt.
 */
function getSshHint(stderr: string, url: string): { hint?: string } {
  const testCommand = `git ls-remote ${shellQuote(redactUrl(url))}`
  const changedHost = /Host key for (\S+) has changed/.exec(stderr)?.[1]
  if (changedHost !== undefined)
    return {
      hint: `Find out why the server’s key changed. If the change is expected, run this on the computer that runs Swarmdeck, then clone again: ssh-keygen -R ${shellQuote(changedHost)} && ${testCommand}`,
    }
  if (stderr.includes('Host key verification failed'))
    return {
      hint: `Git does not trust this server’s host key yet. Connect once from the computer and user account that run Swarmdeck, and verify the fingerprint before you accept it: ${testCommand}`,
    }
  if (/Permission denied \(.*publickey/.test(stderr))
    return {
      hint: `Add this computer’s public key to the Git server. If the key has a passphrase, load it with ssh-add. Then test the connection from this computer: ${testCommand}`,
    }
  return {}
}

/** Extracts the cause from stderr. For connection failures, the cause is on the line before git's generic message. */
function parseFailureReason(stderr: string): string {
  const all = stderr
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /[a-z]/i.test(line.replace(/^remote:/, '')))
  const genericMessageIndex = all.findIndex((line) => line.includes('Could not read from remote repository'))
  const lines = genericMessageIndex > 0 ? all.slice(0, genericMessageIndex) : all
  const line =
    (genericMessageIndex > 0
      ? undefined
      : lines.findLast((each) => /^(fatal|error|remote|ERROR)/.test(each))) ??
    lines.at(-1) ??
    'Git gave no reason'
  return line
    .replace(/^(remote:\s*)?(fatal|error):\s*/i, '')
    .replaceAll(/\/\/[^/@\s]*@/g, '//…@')
    .replace(/\.$/, '')
}
