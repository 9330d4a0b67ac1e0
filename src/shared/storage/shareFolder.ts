// The folder of a volume in a share.
import type { Service } from '../model/swarm/service.ts'
import { locationOf } from './shareLocation.ts'

export const INVALID_FOLDER = 'The path must not contain “.” or “..” segments.'

/** Normalizes the path. Returns null if it contains `.` or `..`, which could point outside the share. */
export function normalizeFolderPath(input: string): string | null {
  const segments = input.split(/[/\\]/).flatMap((part) => (part.trim() === '' ? [] : part.trim()))
  return segments.some((part) => part === '.' || part === '..') ? null : segments.join('/')
}

export const joinFolder = (path: string, folder: string): string => `${path.replace(/\/+$/, '')}/${folder}`

export const withFolder = (options: Record<string, string>, folder: string): Record<string, string> =>
  folder === '' ? options : { ...options, device: joinFolder(options['device'] ?? '', folder) }

/** Adds a number if another volume has the folder, because many stacks call their volume `data`. */
export function suggestFreeFolder(
  name: string,
  options: Record<string, string>,
  services: readonly Service[],
): string {
  const taken = new Set<string | null>(
    services.flatMap(({ data }) =>
      Object.entries(data.shareLocations ?? {}).flatMap(([volume, location]) =>
        volume === name ? [] : location,
      ),
    ),
  )
  let folder = name
  for (let number = 2; taken.has(locationOf(withFolder(options, folder))); number += 1)
    folder = `${name}-${number}`
  return folder
}
