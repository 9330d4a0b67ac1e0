// Helpers for paths on the computer that runs Swarmdeck. Paths in containers, on nodes, in repositories and
// in archives are always POSIX paths, so they do not need these helpers.
// `platform` is a value of `process.platform`. The UI does not pass `platform`, because the browser may run
// on a different operating system than Swarmdeck does.

const WINDOWS_ABSOLUTE_PATH = /^(?:[A-Za-z]:[\\/]|[\\/]{2}[^\\/])/

/** If `platform` is omitted, accepts both Windows and POSIX absolute paths. */
export function isAbsoluteLocalPath(path: string, platform?: string): boolean {
  if (platform === 'win32') return WINDOWS_ABSOLUTE_PATH.test(path)
  return path.startsWith('/') || (platform === undefined && WINDOWS_ABSOLUTE_PATH.test(path))
}

/** A backslash is a separator only on Windows; elsewhere it can be part of a file name. */
export const toPosixPath = (path: string, platform: string): string =>
  platform === 'win32' ? path.replaceAll('\\', '/') : path

/** Removes surrounding whitespace, and the quotes that "Copy as path" on Windows adds. */
export const cleanTypedPath = (text: string): string => text.trim().replace(/^"(.*)"$/, '$1')

/** Splits a path from any operating system, or a Git URL, into segments. */
export const pathSegments = (path: string): string[] =>
  cleanTypedPath(path)
    .split(/[\\/:]/)
    .filter((name) => name !== '')

/** On Windows, converts the path to a named pipe, because Node.js cannot listen on a socket file there. */
export const toSocketPath = (path: string, platform: string): string =>
  platform === 'win32' ? `\\\\.\\pipe\\${pathSegments(path).join('-')}` : path
