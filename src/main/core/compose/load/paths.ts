// Helpers for the paths of a stack's files, which always use forward slashes.

/** `a/./b/../c` → `a/c`. An empty result becomes `.`. A relative path keeps its leading `..` segments. */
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

export const inFolder = (folder: string, path: string): string =>
  cleanPath(path.startsWith('/') ? path : `${folder}/${path}`)
