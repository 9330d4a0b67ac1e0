// Commits an app's Dockerfile on the branch of its repository and pushes it, so that whoever builds the app finds it there.
import { writeFile } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { AppError } from '../../../shared/errors.ts'
import type { AppSource, RepositoryCommit } from '../../../shared/model/app.ts'
import { withHistory, type Git, type GitDeps } from '../../core/git/cloneGit.ts'

export interface NewDockerfile {
  readonly source: AppSource
  /** The newest commit of the branch when the app was looked at. */
  readonly commit: string
  readonly text: string
}

const subject = 'Add Dockerfile'
const turnOff = 'Turn off “Save Dockerfile to the repository”: the app is built with it all the same.'

/** Errors: `git.*` with what keeps it from being pushed; `input.invalid` where the repository has a Dockerfile, or `ref` is a tag. */
export const saveDockerfile = (
  { source, commit, text }: NewDockerfile,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<Pick<RepositoryCommit, 'commit' | 'subject'>> =>
  // The commit before the newest one tells whether that is ours.
  withHistory(source, { depth: 2, filter: 'blob:none' }, deps, signal, async (git, folder) => {
    const line = async (...words: string[]): Promise<string> => (await git(words)).trim()
    const branch = await line('symbolic-ref', '--short', 'HEAD').catch(() => '')
    if (branch === '')
      throw new AppError('input.invalid', `${source.ref} is no branch: nothing can be committed on it.`, {
        field: 'ref',
        hint: turnOff,
      })
    const path = posix.join(source.path, 'Dockerfile').replace(/^\/+/, '')
    const file = join(folder, 'Dockerfile')
    await writeFile(file, text)
    const blob = await line('hash-object', '-w', '--no-filters', '--', file)
    const [newest = '', parent = ''] = (await line('log', '--format=%H')).split('\n')
    const [present] = /[0-9a-f]{40}/.exec(await line('ls-tree', '--full-tree', 'HEAD', '--', path)) ?? []
    // An earlier try pushed it, and failed later.
    if (parent.startsWith(commit) && present === blob) return { commit: newest, subject }
    if (!newest.startsWith(commit))
      throw new AppError('git.failed', `${branch} has new commits since the repository was read.`, {
        hint: 'Read the repository again.',
      })
    if (present !== undefined)
      throw new AppError('input.invalid', `${branch} has a ${path} already.`, { hint: turnOff })
    await git(['read-tree', 'HEAD'])
    await git(['update-index', '--add', '--cacheinfo', `100644,${blob},${path}`])
    const tree = await line('write-tree', '--missing-ok')
    const now = new Date().toISOString()
    const env = { GIT_AUTHOR_DATE: now, GIT_COMMITTER_DATE: now }
    const words = [...(await authorOf(git)), 'commit-tree', '-p', 'HEAD', '-m', subject, tree]
    const made = (await git(words, { env })).trim()
    await push(git, made, branch)
    return { commit: made, subject }
  })

/** Options for git: nothing where it knows who commits on this machine. */
const authorOf = (git: Git): Promise<string[]> =>
  git(['-c', 'user.useConfigOnly=true', 'var', 'GIT_AUTHOR_IDENT']).then(
    () => [],
    () => ['-c', 'user.name=Swarmdeck', '-c', 'user.email=swarmdeck@localhost'],
  )

async function push(git: Git, commit: string, branch: string): Promise<void> {
  try {
    await git(['push', '-q', '--recurse-submodules=no', 'origin', `${commit}:refs/heads/${branch}`], {
      what: 'written to',
    })
  } catch (error) {
    if (!(error instanceof AppError) || !error.code.startsWith('git.')) throw error
    throw new AppError('git.failed', `The Dockerfile was not pushed to ${branch}: ${refusalIn(error)}.`, {
      hint: turnOff,
      cause: error,
      ...(error.details === undefined ? {} : { details: error.details }),
    })
  }
}

/** What the server says, else git's own word for it. */
function refusalIn({ code, message, details }: AppError): string {
  if (code === 'git.loginNeeded') return 'no login that is known here may write to the repository'
  const printed = details?.['said']
  const said = typeof printed === 'string' ? printed : ''
  const byServer = /^remote: (?:error: |GitLab: )?(.*[a-z].*?)\.?\s*$/im.exec(said)?.[1]
  const byGit = /\[(?:remote )?rejected\].*\((.+)\)/.exec(said)?.[1]
  return byServer ?? byGit ?? message.replace(/\.$/, '')
}
