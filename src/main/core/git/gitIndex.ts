// Reads executable bits and symbolic links from the Git index. Windows has no executable bit, and Git for
// Windows usually checks out a symbolic link as a text file that contains the target.
import { lstat, readFile, realpath } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { isAbsoluteLocalPath } from '#shared/text/localPath.ts'
import { isInsideFolder } from '../platform/paths.ts'
import { readTextFile } from '../platform/textFiles.ts'

/** All keys are absolute local paths. */
export interface GitIndex {
  /** The executable files. Null if unknown, such as for a Windows folder that is not a repository. */
  readonly executables: ReadonlySet<string> | null
  /** The targets of symbolic links that were checked out as text files. */
  readonly textLinks: ReadonlyMap<string, string>
  /** Set for a temporary clone, outside of which a commit must not read anything. */
  readonly cloneRoot?: string
  /** Adds the submodules and Git LFS files of a path to a clone that was made without them. */
  readonly fetch?: (path: string) => Promise<void>
}

/** The empty index, used for folders that are not Git checkouts. */
export const NO_GIT_INDEX: GitIndex = { executables: null, textLinks: new Map() }

/** @param git runs a Git command in the `root` folder */
export async function readGitIndex(
  root: string,
  git: (args: readonly string[], options: { readonly fullOutput: true }) => Promise<string>,
) {
  const executables = new Set<string>()
  const textLinks = new Map<string, string>()
  for (const entry of (await git(['ls-files', '--stage', '-z'], { fullOutput: true })).split('\0')) {
    const [, mode, name] = /^(100755|120000) [^\t]*\t(.*)$/s.exec(entry) ?? []
    if (name === undefined) continue
    const path = join(root, name)
    if (mode === '100755') executables.add(path)
    else if ((await lstat(path).catch(() => null))?.isFile())
      textLinks.set(path, await readFile(path, 'utf8'))
  }
  return { executables, textLinks }
}

const MAX_LINK_DEPTH = 40

/** Like `realpath`, but also follows symlinks checked out as text files. Null if the target does not exist. */
export async function resolveLinks(path: string, { textLinks }: GitIndex): Promise<string | null> {
  let current = path
  for (let depth = 0; depth < MAX_LINK_DEPTH; depth++) {
    const found = [...textLinks].find(([link]) => isInsideFolder(link, current))
    if (found === undefined) return realpath(current).catch(() => null)
    const [link, target] = found
    if (isAbsoluteLocalPath(target)) return null
    current = join(dirname(link), target, relative(link, current))
  }
  return null
}

/** Follows links. Returns null if the file is missing, unreadable or outside the clone. */
export async function readLinkedText(path: string, index: GitIndex): Promise<string | null> {
  const file = await resolveLinks(path, index)
  return file !== null && isInsideFolder(index.cloneRoot ?? file, file) ? readTextFile(file) : null
}
