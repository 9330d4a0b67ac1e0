// Finds the files of a source that belong to a mounted path.
import { posix } from 'node:path'
import type { MountListing, StackFile, StackSource } from '#shared/model/swarm/stack.ts'

/** Files that only keep a folder in Git, or describe it. */
export const isPlaceholder = (path: string): boolean =>
  /(^|\/)(\.(gitkeep|keep|gitignore|dockerignore|placeholder|empty|htaccess)|readme(\.\w+)?)$/i.test(path)

/** A folder with only an `.htaccess` file is for data, but must not lack that file. */
export const hasFolderContent = (paths: readonly string[]): boolean =>
  paths.some((path) => !isPlaceholder(path) || path.endsWith('.htaccess'))

export const isAtOrBelow = (path: string, folder: string): boolean =>
  folder === '.' ? !path.startsWith('../') : path === folder || path.startsWith(`${folder}/`)

/** Returns an empty string for the folder itself. */
export const pathInFolder = (path: string, folder: string): string =>
  folder === '.' ? path : path.slice(folder.length + 1)

export type MountedFiles = { readonly files: readonly StackFile[]; readonly listing: MountListing }

export const withoutModes = (all: MountedFiles) => ({ ...all, listing: { ...all.listing, modes: undefined } })

/**
 * Lists the files at or below `path`, or none if only some were read. If the project's folder is mounted, Compose
 * files and env files are left out, so that their contents are not exposed to the container.
 */
export function readMountedFiles(
  {
    files,
    compose,
    listings,
  }: Pick<StackSource, 'files' | 'listings'> & { readonly compose: readonly string[] },
  path: string,
): MountedFiles {
  const inside = files.filter(
    (file) =>
      isAtOrBelow(file.path, path) &&
      (path !== '.' || (!compose.includes(file.path) && !file.path.endsWith('.env'))),
  )
  const tracked = inside.map((file) => file.path)
  const listing = listings?.[path] ??
    listFromParent(listings ?? {}, path) ?? { tracked, untracked: [], skippedLinks: [], read: 'all' }
  return { files: listing.read === 'none' ? [] : inside, listing }
}

/** The Compose files do not name a data folder below a left-out mount, so it may have no listing of its own. */
function listFromParent(listings: Record<string, MountListing>, path: string): MountListing | undefined {
  const [, parent] = Object.entries(listings).find(([folder]) => isAtOrBelow(path, folder)) ?? []
  const tracked = parent?.tracked.filter((each) => isAtOrBelow(each, path)) ?? []
  // Without the tracked files, the volume needs the image's files, which untracked ones would keep out.
  const isUnread = parent?.read === 'none' && tracked.length > 0
  const untracked = (isUnread ? [] : (parent?.untracked ?? [])).filter((each) => isAtOrBelow(each, path))
  return parent && tracked.length + untracked.length > 0
    ? { tracked, untracked, skippedLinks: [], read: parent.read }
    : undefined
}

/** Returns the files with their paths in the folder. A single file keeps its name. */
export const inFolder = (files: readonly StackFile[], folder: string): StackFile[] =>
  files.map((file) => ({ ...file, path: pathInFolder(file.path, folder) || posix.basename(folder) }))

export const listTrackedFiles = ({ files, listing }: MountedFiles, folder: string) =>
  inFolder(
    files.filter(({ path }) => listing.tracked.includes(path)),
    folder,
  )
