// Finds a version of a folder's files that has no snapshot, as after a rebuild, in the project or in its Git history.
import { existsSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { GitLocation } from '#shared/model/swarm/stack.ts'
import { StackFileReader } from '../files/stackFileReader.ts'
import type { StoredRevision } from '../revisions/revisionTable.ts'
import { openLargeFolder, withProject, type FolderFiles } from './folderFiles.ts'
import { toProjectFolder, type ProjectFolder, type ProjectOrigin } from './readProjectFolders.ts'

/** Each needs a clone. */
const MAX_COMMITS = 5

export const matchVersion = (project: ProjectFolder, digest: string): FolderFiles | undefined =>
  project.digest === digest
    ? project.tracked
    : project.fillDigests.includes(digest)
      ? project.content
      : undefined

/** Returns undefined if no revision's commit has files with this digest, or if Git cannot be read. */
export async function findInGit(
  { folder, volume, digest }: Record<'folder' | 'volume' | 'digest', string>,
  { origin, history }: { readonly origin: ProjectOrigin; readonly history: readonly StoredRevision[] },
  signal: AbortSignal,
): Promise<FolderFiles | undefined> {
  const repository =
    origin.source.git ?? (origin.mayReadFolder ? findCheckout(origin.source.origin?.folder) : undefined)
  if (repository === undefined) return undefined
  // Version 0.4 recorded no digest, but filled the volume in the deploy that created it.
  const likely = history.filter(
    ({ document: { source, plan } }) =>
      readProjectRecord(source)?.folders[folder] === digest ||
      plan?.items.some(({ name, verb }) => name === volume && verb === 'create'),
  )
  // Files that were deployed before they were committed are in a later commit.
  const sources = [...likely, ...history.toReversed()].map(({ document }) => document.source)
  const commits = sources
    .toSpliced(likely.length, 0, origin.source)
    .flatMap(({ git, code }) => (git ?? code)?.commit ?? [])
  for (const commit of [...new Set(commits)].slice(0, MAX_COMMITS)) {
    const source = { ...origin.source, git: { ...repository, commit } }
    const project = await readFolder({ ...origin, source }, folder, signal).catch(() =>
      signal.throwIfAborted(),
    )
    const files = project ? matchVersion(project, digest) : undefined
    if (files) return files
  }
  return undefined
}

function findCheckout(folder: string | undefined, url = folder): GitLocation | undefined {
  if (folder === undefined || url === undefined) return undefined
  if (existsSync(join(url, '.git'))) return { url, ref: '', path: relative(url, folder) }
  return dirname(url) === url ? undefined : findCheckout(folder, dirname(url))
}

async function readFolder(
  origin: ProjectOrigin,
  folder: string,
  signal: AbortSignal,
): Promise<ProjectFolder> {
  const { files, listings } = await withProject(origin, signal, async (...location) => {
    const reader = new StackFileReader(...location, signal)
    await reader.readOptional(folder, 'mount')
    await reader.readLargeFolder(folder, 'tracked')
    return reader.contents()
  })
  const compose = origin.source.files.filter(({ path }) => origin.source.compose.includes(path))
  const read = { ...origin, source: { ...origin.source, files: [...compose, ...files], listings } }
  const tracked = await openLargeFolder(read, folder, 'tracked', signal)
  return toProjectFolder(read, folder, { ...(tracked && { tracked }) })
}
