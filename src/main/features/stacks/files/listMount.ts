// Lists the files of a mounted folder without reading them, and asks Git which of them it tracks.
import { existsSync, statSync } from 'node:fs'
import { readdir, readlink, stat } from 'node:fs/promises'
import { join, posix, resolve } from 'node:path'
import type { MountListing } from '#shared/model/swarm/stack.ts'
import { isFileManagerFile } from '#shared/text/fileManagerFiles.ts'
import { isAbsoluteLocalPath, toPosixPath } from '#shared/text/localPath.ts'
import { MAX_FOLDER_FILES } from '#core/compose/folderManifest.ts'
import { NO_GIT_INDEX, readGitIndex, resolveLinks, type GitIndex } from '#core/git/gitIndex.ts'
import { createGitRunner } from '#core/git/runGit.ts'
import { isInsideFolder } from '#core/platform/paths.ts'

/** `name` is relative to the mounted path, and empty if that is the file. */
export type MountedFile = { readonly name: string; readonly realPath: string }

/** The shallowest files come first. */
export interface MountContents {
  readonly tracked: MountedFile[]
  readonly untracked: MountedFile[]
  readonly skippedLinks: MountedFile[]
  /** With their paths in the mount. */
  modes: NonNullable<MountListing['modes']>
  /** False if a subfolder is unreadable, or if there are too many files to list. */
  isComplete: boolean
  /** Like `isComplete`, for the tracked files. */
  hasAllTracked: boolean
}

/** With `which`, it lists those files up to the limit of a large folder. Otherwise, it lists enough to judge the folder. */
export type ListMount = (realPath: string, which?: 'all' | 'tracked') => Promise<MountContents>

/** Applies separately to the tracked and the untracked entries, so that `node_modules` cannot hide the code. */
const MAX_ENTRIES = 2000
/** Leaves room for the subfolders. */
const MAX_LARGE_ENTRIES = 3 * MAX_FOLDER_FILES

/** Links are followed only inside the project's folder or the mounted one, and never out of `root`. */
export function createMountLister(
  folder: string,
  root: string,
  index: GitIndex,
  signal: AbortSignal,
): ListMount {
  let trackedPaths: Promise<ReadonlySet<string> | null> | undefined
  let checkoutIndex: Promise<GitIndex> | undefined
  return async (mounted, which) => {
    // A fresh clone has only tracked files.
    const tracked = index === NO_GIT_INDEX ? await (trackedPaths ??= listTrackedPaths(folder, signal)) : null
    const { executables, textLinks } = tracked
      ? await (checkoutIndex ??= readModeIndex(folder, signal))
      : index
    const contents: MountContents = {
      tracked: [],
      untracked: [],
      skippedLinks: [],
      modes: [],
      isComplete: true,
      hasAllTracked: true,
    }
    const markIncomplete = (group: string): void => {
      contents.isComplete = false
      contents.hasAllTracked &&= group !== 'tracked'
    }
    const counts = { tracked: 0, untracked: 0 }
    const stats = await stat(mounted)
    const queue = [
      { name: '', path: mounted, isFolder: stats.isDirectory(), isFile: stats.isFile(), isLink: false },
    ]
    for (const { name, path, ...type } of queue) {
      signal.throwIfAborted()
      const group = tracked === null || tracked.has(path.normalize()) ? 'tracked' : 'untracked'
      if (which === 'tracked' && group === 'untracked') continue
      if (++counts[group] > (which ? MAX_LARGE_ENTRIES : MAX_ENTRIES)) {
        markIncomplete(group)
        continue
      }
      const mode = { path: name, isTracked: group === 'tracked' }
      const link =
        textLinks.get(path) ?? (type.isLink ? toPosixPath(await readlink(path), process.platform) : undefined)
      if (link !== undefined && path === join(mounted, name) && staysInside(name, link))
        contents.modes.push({ ...mode, link })
      const realPath = type.isLink ? await resolveLinks(path, index) : path
      const isAllowed = (target: string) =>
        isInsideFolder(root, target) && [folder, mounted].some((each) => isInsideFolder(each, target))
      if (realPath === null || (type.isLink && (!isAllowed(realPath) || isInsideFolder(realPath, path)))) {
        contents.skippedLinks.push({ name, realPath: path })
        continue
      }
      const target = type.isLink ? await stat(realPath) : null
      if (target?.isFile() ?? type.isFile) {
        contents[group].push({ name, realPath })
        if (executables?.has(realPath) ?? hasExecutableBit(realPath)) contents.modes.push(mode)
      }
      if (!(target?.isDirectory() ?? type.isFolder)) continue
      const entries = await readdir(realPath, { withFileTypes: true }).catch(() => null)
      if (entries === null) markIncomplete(group)
      // Git tracks no empty folders, so in a clone this is a submodule.
      if (index.cloneRoot && entries?.length === 0) contents.skippedLinks.push({ name, realPath })
      for (const entry of entries ?? []) {
        if (entry.name === '.git' || isFileManagerFile(entry.name)) continue
        const entryPath = join(realPath, entry.name)
        queue.push({
          name: posix.join(name, entry.name),
          path: entryPath,
          isFolder: entry.isDirectory(),
          isFile: entry.isFile(),
          isLink: entry.isSymbolicLink() || index.textLinks.has(entryPath),
        })
      }
    }
    return contents
  }
}

const staysInside = (name: string, link: string): boolean =>
  !isAbsoluteLocalPath(link) && !/^\.\.(\/|$)/.test(posix.join(name, '..', link))

/** For many files, the synchronous functions need a fraction of the time. */
const hasExecutableBit = (path: string): boolean => existsSync(path) && (statSync(path).mode & 0o100) !== 0

/** With sudo, the repository belongs to another user. Listing its files runs none of its programs. */
const readGit = (folder: string, args: readonly string[], signal: AbortSignal): Promise<string> =>
  createGitRunner(
    folder,
    { env: process.env },
    signal,
  )(['-c', 'safe.directory=*', ...args], { fullOutput: true }).catch(() => '')

/** Like Git, it uses the index only if the file system has no modes, as on Windows. */
const readModeIndex = async (folder: string, signal: AbortSignal): Promise<GitIndex> =>
  (await readGit(folder, ['config', '--bool', 'core.fileMode'], signal)).trim() === 'false'
    ? readGitIndex(folder, (args) => readGit(folder, [...args, ':/'], signal))
    : NO_GIT_INDEX

/** Returns the absolute paths of the tracked files and their folders, or null if Git tracks nothing in `folder`. */
async function listTrackedPaths(folder: string, signal: AbortSignal): Promise<Set<string> | null> {
  const output = await readGit(folder, ['ls-files', '-z', '--recurse-submodules', ':/'], signal)
  const paths = new Set<string>()
  for (const name of output.split('\0').filter((each) => each !== ''))
    for (let path = resolve(folder, name).normalize(); !paths.has(path); path = resolve(path, '..'))
      paths.add(path)
  return paths.has(folder.normalize()) ? paths : null
}
