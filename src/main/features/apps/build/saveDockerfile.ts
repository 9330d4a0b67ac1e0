// Commits an app's Dockerfile to its branch and pushes it, so that anyone can build the app from the repository.
import { writeFile } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { AppError } from '#shared/errors.ts'
import type { AppSource, RepositoryCommit } from '#shared/model/apps/app.ts'
import { withHistory } from '#core/git/cloneRepository.ts'
import type { Git, GitDeps } from '#core/git/runGit.ts'

export interface NewDockerfile {
  readonly source: AppSource
  /** The latest commit of the branch at the time when the repository was inspected. */
  readonly commit: string
  readonly text: string
}

const subject = 'Add Dockerfile'
const TURN_OFF_HINT =
  'Turn off “Save Dockerfile to the repository”. The app will still be built with this Dockerfile.'

/**
 * @throws AppError `git.*` if the push fails
 * @throws AppError `input.invalid` if a Dockerfile already exists, or if `source.ref` is not a branch
 */
export const saveDockerfile = (
  { source, commit, text }: NewDockerfile,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<Pick<RepositoryCommit, 'commit' | 'subject'>> =>
  // Fetch two commits, to detect whether an earlier attempt already pushed the Dockerfile.
  withHistory(source, { depth: 2, filter: 'blob:none' }, deps, signal, async (git, folder) => {
    const gitOutput = async (...args: string[]): Promise<string> => (await git(args)).trim()
    const branch = await gitOutput('symbolic-ref', '--short', 'HEAD').catch(() => '')
    if (branch === '')
      throw new AppError('input.invalid', `Cannot commit to ${source.ref} because it is not a branch.`, {
        field: 'ref',
        hint: TURN_OFF_HINT,
      })
    const path = posix.join(source.path, 'Dockerfile').replace(/^\/+/, '')
    const file = join(folder, 'Dockerfile')
    await writeFile(file, text)
    const blob = await gitOutput('hash-object', '-w', '--no-filters', '--', file)
    const [head = '', parent = ''] = (await gitOutput('log', '--format=%H')).split('\n')
    const [existingBlob] =
      /[0-9a-f]{40}/.exec(await gitOutput('ls-tree', '--full-tree', 'HEAD', '--', path)) ?? []
    // Reuse the commit if an earlier attempt already pushed this Dockerfile.
    if (parent.startsWith(commit) && existingBlob === blob) return { commit: head, subject }
    if (!head.startsWith(commit))
      throw new AppError('git.failed', `${branch} has new commits since the repository was read.`, {
        hint: 'Read the repository again to get the latest commit.',
      })
    if (existingBlob !== undefined)
      throw new AppError('input.invalid', `${branch} already has a ${path}.`, { hint: TURN_OFF_HINT })
    await git(['read-tree', 'HEAD'])
    await git(['update-index', '--add', '--cacheinfo', `100644,${blob},${path}`])
    const tree = await gitOutput('write-tree', '--missing-ok')
    const now = new Date().toISOString()
    const env = { GIT_AUTHOR_DATE: now, GIT_COMMITTER_DATE: now }
    const args = [...(await getAuthorOptions(git)), 'commit-tree', '-p', 'HEAD', '-m', subject, tree]
    const newCommit = (await git(args, { env })).trim()
    await push(git, newCommit, branch)
    return { commit: newCommit, subject }
  })

/** Returns Git options that make Swarmdeck the author if this computer has no Git identity. */
const getAuthorOptions = (git: Git): Promise<string[]> =>
  git(['-c', 'user.useConfigOnly=true', 'var', 'GIT_AUTHOR_IDENT']).then(
    () => [],
    () => ['-c', 'user.name=Swarmdeck', '-c', 'user.email=swarmdeck@localhost'],
  )

async function push(git: Git, commit: string, branch: string): Promise<void> {
  try {
    await git(['push', '-q', '--recurse-submodules=no', 'origin', `${commit}:refs/heads/${branch}`], {
      operation: 'written to',
    })
  } catch (error) {
    if (!(error instanceof AppError) || !error.code.startsWith('git.')) throw error
    throw new AppError(
      'git.failed',
      `The Dockerfile was not pushed to ${branch}: ${getRejectionReason(error)}.`,
      {
        hint: TURN_OFF_HINT,
        cause: error,
        ...(error.details === undefined ? {} : { details: error.details }),
      },
    )
  }
}

/** Explains why a push failed. Uses the Git server's message if there is one, and Git's own otherwise. */
function getRejectionReason({ code, message, details }: AppError): string {
  if (code === 'git.loginNeeded') return 'no saved credentials have write access to the repository'
  const rawOutput = details?.['said']
  const output = typeof rawOutput === 'string' ? rawOutput : ''
  const serverReason = /^remote: (?:error: |GitLab: )?(.*[a-z].*?)\.?\s*$/im.exec(output)?.[1]
  const gitReason = /\[(?:remote )?rejected\].*\((.+)\)/.exec(output)?.[1]
  return serverReason ?? gitReason ?? message.replace(/\.$/, '')
}
