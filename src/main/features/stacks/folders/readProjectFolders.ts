// Collects the files that a plan can send for each of a project's mounted folders.
import { posix } from 'node:path'
import { folderLabel } from '#shared/compose/folderVolumes.ts'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { mountsOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { digestFiles, findCopyDigest } from '#core/compose/adaptToSwarm/generatedNames.ts'
import type { ComposeFile } from '#core/compose/composeFile.ts'
import { digestMount, withModes } from '#core/compose/folderManifest.ts'
import { cleanPath } from '#core/compose/load/paths.ts'
import {
  inFolder,
  isPlaceholder,
  listTrackedFiles,
  readMountedFiles,
  withoutModes,
  type MountedFiles,
} from '#core/compose/mountedFiles.ts'
import { fromStackFiles, openLargeFolder, withoutFiles, type FolderFiles } from './folderFiles.ts'
import { listUpdatedFolders } from './updatedFolders.ts'

export interface ProjectFolder extends MountedFiles {
  /** The tracked files, without the private ones. A stored revision has only some of them, or none. */
  readonly tracked: FolderFiles
  /** The same files as earlier releases sent them, without modes and links. */
  readonly content: FolderFiles
  readonly digest: string
  /** The labels that a volume has if it was filled with these files, also by an earlier release. */
  readonly fillDigests: readonly string[]
  /** All files of a large read-only folder. */
  readonly large: FolderFiles | undefined
  /** True for a Compose, env or secret file. */
  readonly isPrivate: (path: string) => boolean
}

type Source = Pick<StackSource, 'files' | 'compose' | 'listings'>
type LoadedFile = Pick<ComposeFile, 'read' | 'configs'>
export type ProjectOrigin = Parameters<typeof openLargeFolder>[0] & { readonly file: LoadedFile }

export async function readProjectFolders(
  services: ReadonlyArray<{ readonly spec: ServiceSpec }>,
  origin: ProjectOrigin,
  signal: AbortSignal,
): Promise<Map<string, ProjectFolder>> {
  const mounts = services.flatMap(({ spec }) => mountsOf(spec))
  const names = [
    ...mounts.flatMap(({ VolumeOptions }) => VolumeOptions?.Labels?.[folderLabel] ?? []),
    ...listUpdatedFolders(services).map(({ folder }) => folder),
  ]
  const folders = new Map<string, ProjectFolder>()
  for (const folder of new Set(names)) {
    const listing = origin.source.listings?.[folder]
    const all = listing?.digests?.all && digestMount({ files: [], listing }, folder, 'all')
    const which = all && mounts.some(({ Source }) => findCopyDigest(Source ?? '') === all) ? 'all' : 'tracked'
    const large = await openLargeFolder(origin, folder, which, signal)
    folders.set(folder, toProjectFolder(origin, folder, { [which]: large }))
  }
  return folders
}

export function toProjectFolder(
  { source, file }: { readonly source: Source; readonly file: LoadedFile },
  folder: string,
  large: { readonly all?: FolderFiles; readonly tracked?: FolderFiles } = {},
): ProjectFolder {
  const record = readProjectRecord(source)
  const compose = [...source.compose, ...(record?.files ?? []), ...(record?.included ?? [])]
  const mounted = readMountedFiles({ ...source, compose }, folder)
  const small = listTrackedFiles(mounted, folder)
  const content = large.tracked ?? fromStackFiles(small)
  const digest = digestMount(mounted, folder, 'tracked')
  const privateFiles = listPrivateFiles(compose, file)
  const isPrivate = (path: string) =>
    record !== null &&
    (privateFiles.has(posix.join(folder, path)) || (folder === '.' && path.endsWith('.env')))
  // Release 0.3 also copied untracked files, and 0.4 took .htaccess for a placeholder.
  const nested = small.every(({ path }) => isPlaceholder(path))
    ? small.filter(({ path }) => path.includes('/'))
    : small
  const earlier = large.tracked ? [] : [small, nested, inFolder(mounted.files, folder)]
  return {
    ...mounted,
    tracked: withoutFiles(withModes(content, mounted.listing, folder, 'tracked'), isPrivate),
    content: withoutFiles(content, isPrivate),
    digest,
    fillDigests: [digest, digestMount(withoutModes(mounted), folder, 'tracked'), ...earlier.map(digestFiles)],
    large:
      large.all &&
      withoutFiles(
        withModes(large.all, mounted.listing, folder, 'all'),
        (path) => folder === '.' && isPrivate(path),
      ),
    isPrivate,
  }
}

function listPrivateFiles(compose: readonly string[], { read, configs }: LoadedFile): Set<string> {
  const base = posix.dirname(compose[0] ?? '')
  const configFiles = Object.values(configs).map(({ file = '' }) => cleanPath(posix.join(base, file)))
  return new Set([
    ...compose,
    ...read.bySecrets,
    ...[...read.byOthers].filter((path) => !configFiles.includes(path)),
  ])
}
