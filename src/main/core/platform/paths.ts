// Local path helpers that need `node:path`. The others are in `src/shared/text/localPath.ts`.
import { homedir } from 'node:os'
import { posix, win32 } from 'node:path'
import { cleanTypedPath, toPosixPath } from '#shared/text/localPath.ts'

const pathModule = (platform: NodeJS.Platform) => (platform === 'win32' ? win32 : posix)

/** Cleans up a path that the user entered: removes surrounding quotes and expands `~` to the home folder. */
export function expandPath(text: string, homeDir = homedir(), platform = process.platform): string {
  const path = cleanTypedPath(text)
  if (path === '~') return homeDir
  return /^~[/\\]/.test(path) ? pathModule(platform).join(homeDir, path.slice(2)) : path
}

/** Returns the relative path with forward slashes, which archives, Git and Compose files require. */
export const relativePosixPath = (from: string, to: string, platform = process.platform): string =>
  toPosixPath(pathModule(platform).relative(from, to), platform)

/** Whether `path` is `folder` or is below it. Does not resolve symbolic links. */
export function isInsideFolder(folder: string, path: string, platform = process.platform): boolean {
  const relative = relativePosixPath(folder, path, platform)
  // On Windows, `relative` returns an absolute path if the two paths are on different drives.
  return relative.split('/')[0] !== '..' && !pathModule(platform).isAbsolute(relative)
}
