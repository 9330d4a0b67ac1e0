// Paths of files beside a stack file, with / between the parts.

/** `a/./b/../c` → `a/c`; `.` where nothing is left. Goes above where it began with `..`. */
export function cleanPath(path: string): string {
  const rooted = path.startsWith('/')
  const parts: string[] = []
  for (const part of path.split('/')) {
    if (part === '' || part === '.') continue
    if (part === '..' && parts.length > 0 && parts.at(-1) !== '..') parts.pop()
    else if (part !== '..' || !rooted) parts.push(part)
  }
  const joined = parts.join('/')
  return rooted ? `/${joined}` : joined === '' ? '.' : joined
}

export const folderOf = (path: string): string => {
  const clean = cleanPath(path)
  const slash = clean.lastIndexOf('/')
  return slash === -1 ? '.' : slash === 0 ? '/' : clean.slice(0, slash)
}

/** `path` as seen from `folder`. */
export const inFolder = (folder: string, path: string): string =>
  cleanPath(path.startsWith('/') ? path : `${folder}/${path}`)
