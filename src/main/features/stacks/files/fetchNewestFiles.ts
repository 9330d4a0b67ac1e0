// Fetches the newest files from a stack's repository, and merges in the edits that were made in Swarmdeck.
import { join } from 'node:path'
import { readFile, writeFile } from 'node:fs/promises'
import { stableStringify } from '../../../../shared/util/json.ts'
import type { GitLocation, GitOrigin, StackFile, StackSource } from '../../../../shared/model/stack.ts'
import { normalizeLineEndings } from '../../../core/platform/textFiles.ts'
import type { Git, GitDeps } from '../../../core/git/runGit.ts'
import {
  digestComposeFiles,
  readEarlierCommit,
  withRepositoryStack,
  type GitSource,
} from './readRepository.ts'

export interface NewestFiles {
  readonly source: GitSource
  /** True if edits made in Swarmdeck could not be merged, because their base commit no longer exists. */
  readonly dropsEdits: boolean
}

/**
 * Merge conflicts are resolved in favor of the repository. Throws the same errors as `withRepositoryStack`.
 * @param deployedSource the files of the last deploy
 */
export function fetchNewestFiles(
  deployedSource: GitSource,
  location: GitLocation,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<NewestFiles> {
  return withRepositoryStack(location, deps, signal, async ({ source: fetched }, root, git) => {
    const isSameCommit =
      fetched.git.commit === deployedSource.git.commit && location.path === deployedSource.git.path
    const base = isSameCommit ? fetched : await readMergeBase(deployedSource.git, location.url, deps, signal)
    const paths = new Set(fetched.files.map((file) => file.path))
    const added = deployedSource.files.filter(
      (file) => !paths.has(file.path) && base?.files.every((each) => each.path !== file.path),
    )
    // The main Compose file may have been renamed.
    const [oldMain = '', newMain = ''] = [deployedSource.compose[0], fetched.compose[0]]
    const earlierPath = (path: string): string => (path === newMain && !paths.has(oldMain) ? oldMain : path)
    const files: StackFile[] = []
    for (const theirs of fetched.files) {
      const [ours, ancestor] = [deployedSource, base].map((source) =>
        source?.files.find((each) => each.path === earlierPath(theirs.path)),
      )
      // Do not merge .env. Swarmdeck removes secrets from its stored copy of that file, and a merge would
      // treat their removal as an edit by the user.
      const isChanged =
        ours !== undefined && ancestor !== undefined && ours.text !== ancestor.text && theirs.path !== '.env'
      const isText = [ours, ancestor, theirs].every((each) => each?.encoding === 'utf8')
      files.push(
        isChanged && isText
          ? { ...theirs, text: await mergeFiles(ours, ancestor, theirs, join(root, '.git'), git) }
          : theirs,
      )
    }
    const keepsCustomFileList =
      stableStringify(deployedSource.compose) !== stableStringify(base?.compose ?? null) &&
      deployedSource.compose.every((each) => paths.has(each))
    const { composeDigest } = deployedSource.git
    return {
      source: {
        ...deployedSource,
        files: [...files, ...added],
        compose: keepsCustomFileList ? deployedSource.compose : fetched.compose,
        kept: (deployedSource.kept ?? []).filter((each) => !paths.has(each)),
        git: fetched.git,
      },
      dropsEdits:
        base === null && composeDigest !== undefined && composeDigest !== digestComposeFiles(deployedSource),
    }
  })
}

/** Reads the deployed commit's files. If the repository URL has changed, tries the new URL first. */
async function readMergeBase(
  deployed: GitOrigin,
  url: string,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<StackSource | null> {
  const fromNewUrl = await readEarlierCommit({ ...deployed, url }, deps, signal)
  if (fromNewUrl !== null || url === deployed.url) return fromNewUrl?.source ?? null
  const fromOldUrl = await readEarlierCommit(deployed, deps, signal).catch(() => null)
  signal.throwIfAborted()
  return fromOldUrl?.source ?? null
}

/**
 * Three-way merge in which `theirs` wins conflicts.
 * @param folder the folder in which to write temporary files for `git merge-file`
 */
export async function mergeFiles(
  ours: Pick<StackFile, 'text'>,
  base: Pick<StackFile, 'text'>,
  theirs: Pick<StackFile, 'text'>,
  folder: string,
  git: Git,
): Promise<string> {
  const paths = ['ours', 'base', 'theirs'].map((name) => join(folder, `swarmdeck-${name}`))
  const [outputPath = '', ...others] = paths
  // Ignore CRLF line endings, which older Swarmdeck versions introduced when cloning on Windows.
  const ourText = base.text.includes('\r') ? ours.text : normalizeLineEndings(ours.text)
  for (const [index, text] of [ourText, base.text, theirs.text].entries())
    await writeFile(paths[index] ?? '', text)
  await git(['merge-file', '-q', '--theirs', outputPath, ...others])
  return readFile(outputPath, 'utf8')
}
