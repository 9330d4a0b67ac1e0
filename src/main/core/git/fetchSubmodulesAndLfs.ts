// Fetches the content that `git clone` omits: submodules at their pinned commits, and Git LFS files.
import { lstat, readdir, realpath, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { AppError } from '#shared/errors.ts'
import { toPosixPath } from '#shared/text/localPath.ts'
import { isInsideFolder, relativePosixPath } from '../platform/paths.ts'
import type { Git } from './runGit.ts'
import { validateGitAddress, gitServerOf, isLocalRepository } from './gitAddress.ts'
import { readGitIndex, type GitIndex } from './gitIndex.ts'

/**
 * @param root the path of the clone, with symbolic links resolved
 * @param url the URL that the repository was cloned from
 * @param only the file or folder in the clone whose content is needed
 * @returns the Git index of each submodule
 * @throws AppError `git.*` if a submodule or Git LFS file cannot be fetched
 */
export async function fetchSubmodulesAndLfs(
  root: string,
  url: string,
  git: Git,
  only = root,
): Promise<GitIndex[]> {
  if (!isInsideFolder(root, only)) return []
  await fetchLargeFiles(url, git, relativePosixPath(root, only))
  const indexes: GitIndex[] = []
  for (const { path, address, commit } of await listSubmodules(root, url, git)) {
    const folder = join(root, path)
    const isNeeded = isInsideFolder(only, folder) || isInsideFolder(folder, only)
    if (!isNeeded || (await readdir(folder).catch(() => [])).length > 0) continue
    const submoduleGit: Git = (args, options) => git(['-C', path, ...args], { url: address, ...options })
    try {
      // The repository is untrusted, so its submodules must not read or write local files outside the clone.
      if ((await realpath(folder)) !== folder) throw new AppError('git.failed', `${path} is a symbolic link.`)
      if (isLocalRepository(address) && !isLocalRepository(url))
        throw new AppError('git.failed', `${address} is a local folder.`)
      const validatedUrl = validateGitAddress(address)
      await submoduleGit(['init', '-q'])
      await submoduleGit(['fetch', '-q', '--depth', '1', '--', validatedUrl, commit])
      await submoduleGit(['checkout', '-q', 'FETCH_HEAD', '--'])
      indexes.push(
        await readGitIndex(folder, submoduleGit),
        ...(await fetchSubmodulesAndLfs(folder, validatedUrl, submoduleGit)),
      )
      await rm(join(folder, '.git'), { recursive: true, force: true })
    } catch (error) {
      throw error instanceof AppError && error.code.startsWith('git.')
        ? toSubmoduleError(path, url, address, error)
        : error
    }
  }
  return indexes
}

function toSubmoduleError(
  path: string,
  url: string,
  address: string,
  { code, message, hint, details }: AppError,
): AppError {
  const server = gitServerOf(address)
  const isOtherServer = code === 'git.loginNeeded' && server !== gitServerOf(url)
  return new AppError(
    isOtherServer ? 'git.failed' : code,
    `The submodule ${path} could not be fetched: ${message}`,
    {
      field: 'url',
      hint: isOtherServer
        ? `The submodule needs credentials for ${server}. To save them, load any repository from that server and enter them when asked. Then try again.`
        : hint,
      ...(details === undefined ? {} : { details }),
    },
  )
}

interface Submodule {
  readonly path: string
  readonly address: string
  readonly commit: string
}

async function listSubmodules(root: string, url: string, git: Git): Promise<Submodule[]> {
  const file = await lstat(join(root, '.gitmodules')).catch(() => null)
  if (file?.isFile() !== true) return []
  const settings = await git(['config', '-z', '-f', '.gitmodules', '--list'])
  const modules = new Map<string, Record<string, string>>()
  for (const [, name = '', key = '', value = ''] of settings.matchAll(
    /submodule\.([^\0]*)\.(\w+)\n([^\0]*)\0/g,
  ))
    modules.set(name, { ...modules.get(name), [key]: value })
  const found = await Promise.all(
    [...modules.values()].map(async ({ path = '', url: address = '', update }) => {
      const entry = await git(['--literal-pathspecs', 'ls-tree', 'HEAD', '--', path])
      const commit = /^160000 commit ([0-9a-f]{40})\t/.exec(entry)?.[1]
      return commit === undefined || update === 'none'
        ? []
        : [{ path, address: resolveSubmoduleUrl(url, address), commit }]
    }),
  )
  return found.flat()
}

/** A relative URL such as `../lib.git` is resolved against the URL of the parent repository. */
function resolveSubmoduleUrl(url: string, address: string): string {
  if (!/^\.\.?\//.test(address)) return address
  let base = toPosixPath(url, process.platform).replace(/\/+$/, '')
  let rest = address
  for (let step = /^\.\.?\//.exec(rest); step !== null; step = /^\.\.?\//.exec(rest)) {
    rest = rest.slice(step[0].length)
    if (step[0] === '../') base = base.replace(/\/?[^/:]*$/, '')
  }
  return base.endsWith(':') ? `${base}${rest}` : `${base}/${rest}`
}

const LFS_POINTER_PATTERN = '^version https://git-lfs.github.com/spec/v1$'

/** Downloads Git LFS files. Throws AppError `git.failed` if git-lfs is not installed or the download fails. */
async function fetchLargeFiles(url: string, git: Git, path: string): Promise<void> {
  const args = ['grep', '-zlIe', LFS_POINTER_PATTERN, '--', `:(literal,attr:filter=lfs)${path}`]
  // `git grep` fails without output if nothing matches. That only means that there are no LFS files.
  const pointers = await git(args, { fullOutput: true }).catch((error: unknown) => {
    if (error instanceof AppError && error.details?.['said'] === '') return ''
    throw error
  })
  const [first = '', ...others] = pointers.split('\0').filter((path) => path !== '')
  if (first === '') return
  try {
    await git(['config', 'remote.origin.url', isLocalRepository(url) ? pathToFileURL(url).href : url])
    await git(['lfs', 'install', '--local', '--skip-repo'])
    await git(['lfs', 'pull'], { env: {} })
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'git.failed') throw error
    const files = `${first}${others.length === 0 ? '' : ` and ${others.length} more ${others.length === 1 ? 'file' : 'files'}`}`
    const isMissing = /'lfs' is not a git command/.test(String(error.details?.['said']))
    throw new AppError(
      'git.failed',
      isMissing
        ? `${files} must be fetched from Git LFS, but git-lfs is not installed.`
        : `${files} could not be fetched from Git LFS: ${error.message}`,
      {
        hint: isMissing
          ? 'Install git-lfs on the computer that runs Swarmdeck, for example with apt install git-lfs or brew install git-lfs. Then load the repository again.'
          : 'Check that your credentials have access to Git LFS and that the server still has the files. To test both, run git lfs pull in a clone.',
        ...(error.details === undefined ? {} : { details: error.details }),
      },
    )
  }
}
