// Provides the content of a mounted folder: from the stack's files, or else from the project's folder or commit.
import { createHash } from 'node:crypto'
import { realpath, stat } from 'node:fs/promises'
import { dirname, parse, resolve } from 'node:path'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { toManifest, type Manifest } from '#core/compose/folderManifest.ts'
import type { TarEntry } from '#core/docker/tar.ts'
import { withClone } from '#core/git/cloneRepository.ts'
import { NO_GIT_INDEX, resolveLinks, type GitIndex } from '#core/git/gitIndex.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { isInsideFolder } from '#core/platform/paths.ts'
import { readLocalFile } from '../../images/index.ts'
import { hashFolder, recentManifests } from '../files/largeFolder.ts'
import { createMountLister, type MountedFile } from '../files/listMount.ts'

type Read = (path: string) => AsyncIterable<Uint8Array>

export interface FolderFiles {
  readonly manifest: Manifest
  /** The files can be read only while `work` runs, because a commit's files are in a temporary clone. */
  open<T>(signal: AbortSignal, work: (read: Read) => Promise<T>): Promise<T>
}

interface Origin {
  readonly source: StackSource
  readonly git: GitDeps
  /** True only for an admin, because a folder on this computer could hold Swarmdeck's own keys. */
  readonly mayReadFolder?: boolean | undefined
}

export const mayReadFolder = ({ access }: Caller): boolean =>
  access === undefined || (access.role === 'admin' && access.clusters === null && access.stacks === null)

/** Up to this size, sending all files is faster than starting a helper that copies the unchanged ones. */
const SMALL_FOLDER_BYTES = 512 * 1024
const TAR_HEADER_BYTES = 512

export const isSmall = (manifest: Manifest): boolean =>
  [...manifest.values()].reduce((sum, { size }) => sum + size + TAR_HEADER_BYTES, 0) <= SMALL_FOLDER_BYTES

export const folderChangedError = (folder: string): AppError =>
  new AppError('engine.conflict', `The files in ${folder} changed after they were read.`, {
    hint: 'Deploy again from the project’s folder.',
  })

/** @param files with their paths in the folder */
export function fromStackFiles(files: readonly StackFile[]): FolderFiles {
  const byPath = new Map(files.map((file) => [file.path, file]))
  async function* read(path: string) {
    const file = byPath.get(path)
    if (file?.text) yield Buffer.from(file.text, file.encoding)
  }
  return { manifest: toManifest(files), open: (_, work) => work(read) }
}

export const withoutFiles = (files: FolderFiles, isLeftOut: (path: string) => boolean): FolderFiles => ({
  ...files,
  manifest: new Map([...files.manifest].filter(([path]) => !isLeftOut(path))),
})

export const toTarEntries = (manifest: Manifest, paths: Iterable<string>, read: Read): TarEntry[] =>
  [...paths].map((path) => {
    const { size = 0, isExecutable, link } = manifest.get(path) ?? {}
    if (link !== undefined) return { path, mode: 0o777, content: { kind: 'link', target: link } }
    return {
      path,
      mode: isExecutable ? 0o755 : 0o644,
      content: { kind: 'file', size, read: () => read(path) },
    }
  })

/** Returns undefined unless the folder was too large for the stack's files. Throws if it has changed since. */
export async function openLargeFolder(
  origin: Origin,
  folder: string,
  which: 'all' | 'tracked',
  signal: AbortSignal,
): Promise<FolderFiles | undefined> {
  const digest = origin.source.listings?.[folder]?.digests?.[which]
  if (digest === undefined) return undefined
  if (origin.source.git === undefined && !origin.mayReadFolder)
    throw new AppError('access.denied', 'Only an admin of all clusters can send a folder on this computer.', {
      details: { role: 'admin' },
    })
  const withFiles = <T>(each: AbortSignal, work: (files: readonly MountedFile[]) => Promise<T>) =>
    withProject(origin, each, async (project, root, index) => {
      await index.fetch?.(resolve(project, folder))
      const path = await resolveLinks(resolve(project, folder), index)
      // The request names the folder, so it must not lead out of a clone.
      const isAllowed = path !== null && isInsideFolder(root, path)
      const contents = !isAllowed ? null : await createMountLister(project, root, index, each)(path, which)
      if (contents === null) throw folderChangedError(folder)
      return work([...contents.tracked, ...contents.untracked])
    })
  if (!recentManifests.has(digest)) await withFiles(signal, (files) => hashFolder(files, signal))
  const manifest = recentManifests.get(digest)
  if (manifest === undefined) throw folderChangedError(folder)
  return {
    manifest,
    open: (each, work) =>
      withFiles(each, (files) => {
        const realPaths = new Map(files.map(({ name, realPath }) => [name, realPath]))
        return work(async function* (path) {
          const [realPath, planned] = [realPaths.get(path), manifest.get(path)]
          if (realPath === undefined || planned === undefined) throw folderChangedError(folder)
          // A read-only copy is named after the planned content, and nothing checks it on the node.
          const hash = createHash('md5')
          for await (const chunk of readLocalFile(realPath, planned.size)) {
            hash.update(chunk)
            yield chunk
          }
          if (hash.digest('hex') !== planned.hash) throw folderChangedError(folder)
        })
      }),
  }
}

export async function withProject<T>(
  { source, git }: Origin,
  signal: AbortSignal,
  work: (project: string, root: string, index: GitIndex) => Promise<T>,
): Promise<T> {
  if (source.git === undefined) {
    const project = source.origin?.folder ?? ''
    return work(project, parse(project).root, NO_GIT_INDEX)
  }
  return withClone({ ...source.git, ref: source.git.commit }, git, signal, async (target, root, _, index) =>
    work(
      await realpath((await stat(target)).isFile() ? dirname(target) : target),
      await realpath(root),
      index,
    ),
  )
}
