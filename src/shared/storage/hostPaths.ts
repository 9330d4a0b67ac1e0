// Compares paths on a node. As in `docker run -v`, a source that starts with a slash is a host path, and any other
// source is a volume name.
import { volumeKind } from './shareOptions.ts'

export const isHostPath = (source: string): boolean => source.startsWith('/')

/** Resolves `.` and `..`, and removes repeated and trailing slashes. */
export function cleanPath(path: string): string {
  const segments: string[] = []
  for (const part of path.split('/')) {
    if (part === '..') segments.pop()
    else if (part !== '' && part !== '.') segments.push(part)
  }
  return `/${segments.join('/')}`
}

export const cleanSource = (source: string): string => (isHostPath(source) ? cleanPath(source) : source)

/** Whether `path` is `folder` or lies inside it. Both must be clean. A volume name is only within itself. */
export const isInFolder = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(folder === '/' ? '/' : `${folder}/`)

/** The host folder of a volume with the options `o=bind,device=PATH`. Null for any other volume. */
export function boundFolderOf(driver: string, options: Readonly<Record<string, string>>): string | null {
  const device = options['device'] ?? ''
  return volumeKind(driver, options) === 'bind' && isHostPath(device) ? cleanPath(device) : null
}

/** The driver and options of a volume that binds the folder. */
export const bindOptions = (path: string) => ({
  driver: 'local',
  options: { type: 'none', o: 'bind', device: path },
})
