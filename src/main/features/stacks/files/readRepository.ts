// Reads a stack's files from a Git repository, and records where and when they were read.
import { createHash } from 'node:crypto'
import { dirname, join } from 'node:path'
import { stat } from 'node:fs/promises'
import { AppError } from '#shared/errors.ts'
import type { RepositoryCommit } from '#shared/model/apps/app.ts'
import type { GitLocation, GitOrigin, StackSource } from '#shared/model/swarm/stack.ts'
import { relativePosixPath } from '#core/platform/paths.ts'
import { withClone } from '#core/git/cloneRepository.ts'
import { getHeadCommit, listRefs } from '#core/git/queryGit.ts'
import type { GitDeps } from '#core/git/runGit.ts'
import { resolveLinks } from '#core/git/gitIndex.ts'
import { toCode } from './readCheckout.ts'
import { readStackFolder } from './readStackFolder.ts'

export type GitSource = StackSource & { readonly git: GitOrigin }

export interface RepositoryStack {
  readonly source: GitSource
  readonly commit: RepositoryCommit
  /** The files' paths from the repository's root, with symbolic links resolved. */
  readonly paths: readonly string[]
}

/**
 * Clones the repository, reads the stack's files, and then deletes the clone.
 * Throws a `git.*` error if cloning fails, and `input.invalid` if there is no stack at the given path.
 */
export function readRepository(
  { url, ref, path }: GitLocation,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<RepositoryStack> {
  const readAt = new Date().toISOString()
  return withClone({ url, ref, path }, deps, signal, async (target, root, _, index) => {
    const files = await readStackFolder(target, signal, root, index)
    const commit = await getHeadCommit(root, deps, signal)
    const folder = (await stat(target)).isFile() ? dirname(target) : target
    const resolved = await Promise.all(
      files.files.map((file) => resolveLinks(join(folder, file.path), index)),
    )
    const origin = {
      // Strip credentials from the URL, so that they are never stored.
      url: url.replace(/^(https?:\/\/)[^/@]*@/i, '$1'),
      ref,
      path,
      commit: commit.commit,
      readAt,
      composeDigest: digestComposeFiles(files),
    }
    const paths = resolved.flatMap((each) => (each === null ? [] : relativePosixPath(root, each)))
    return { source: { ...files, git: origin, code: toCode(commit) }, commit, paths }
  })
}

/**
 * Returns null if the commit no longer exists, such as after a force push. Throws a `git.*` error if the
 * repository is unreachable.
 */
export async function readEarlierCommit(
  { url, path, commit }: GitOrigin,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<RepositoryStack | null> {
  // Try to read the commit twice, so that a brief outage is not mistaken for a missing commit.
  for (let attempt = 0; attempt < 2; attempt += 1)
    try {
      return await readRepository({ url, path, ref: commit }, deps, signal)
    } catch (error) {
      if (!(error instanceof AppError) || signal.aborted) throw error
      // Check that the repository is reachable: `listRefs` throws if it is not. The original error cannot
      // show whether only the commit is missing, because its wording varies between Git servers.
      await listRefs(url, deps, signal)
    }
  return null
}

export function digestComposeFiles({ compose, files }: StackSource): string {
  const texts = compose.map((path) => files.find((file) => file.path === path)?.text)
  return createHash('sha256').update(JSON.stringify(texts)).digest('hex')
}
