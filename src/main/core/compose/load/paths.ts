// Helpers for the paths of a stack's files, which always use forward slashes.

/**
 * Normalizes a path: `a/./b/../c` becomes `a/c`, and an empty path becomes `.`. Relative paths keep a leading
 * `..`.
 */
export function cleanPath(path: string): string {
  const rooted = path.startsWith('/')
  const segments: string[] = []
  for (const segment of path.split('/')) {
    if (segment === '' || segment === '.') continue
    if (segment === '..' && segments.length > 0 && segments.at(-1) !== '..') segments.pop()
    else if (segment !== '..' || !rooted) segments.push(segment)
  }
  const joined = segments.join('/')
  return rooted ? `/${joined}` : joined === '' ? '.' : joined
}

export const folderOf = (path: string): string => {
  const clean = cleanPath(path)
  const slash = clean.lastIndexOf('/')
  return slash === -1 ? '.' : slash === 0 ? '/' : clean.slice(0, slash)
}

export const resolveInFolder = (folder: string, path: string): string =>
  cleanPath(path.startsWith('/') ? path : `${folder}/${path}`)

/** Makes an absolute path relative if it is inside `root`. */
export function relativeToRoot(root: string | null, path: string): string {
  const prefix = root === null ? null : `${cleanPath(root).replace(/\/$/, '')}/`
  return prefix !== null && path.startsWith(prefix) ? path.slice(prefix.length) : path
}

export const hasDriveLetter = (path: string): boolean => /^[a-z]:[\\/]/i.test(path)

/** Converts a source that was written on Windows, such as `.\html` or `C:\site`, to forward slashes. */
export const normalizeMountSource = (source: string): string =>
  /^(?:\.\.?|~|[a-z]:)\\/i.test(source) ? source.replaceAll('\\', '/') : source
