// Lets Swarmdeck clone a plain folder, which is a local folder that is not a Git repository.
import { existsSync } from 'node:fs'
import { stat, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { AppError } from '#shared/errors.ts'
import { isLocalRepository } from './gitAddress.ts'

/** Whether `url` is a local folder that is not a repository. */
export const isPlainFolder = async (url: string): Promise<boolean> =>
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
export async function snapshotFolder(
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

export async function rejectPlainFolder(url: string): Promise<void> {
  if (!(await isPlainFolder(url))) return
  throw new AppError('git.failed', `${url} is not a Git repository, so it has no commits.`, {
    hint: 'Redeploy manually when the files in this folder change.',
  })
}
