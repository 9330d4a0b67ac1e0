// The newest files of the repository that a stack came from, with what was changed of them here: a new name, an adapted key.
import { join } from 'node:path'
import { readFile, writeFile } from 'node:fs/promises'
import type { StackFile, StackSource } from '../../../shared/model/stack.ts'
import { normalizeLineEndings } from '../../platform/textFiles.ts'
import { commitIn, withClone, type Git, type GitDeps } from './cloneGit.ts'
import { readGitIndex } from './gitIndex.ts'
import { readStackFolder } from './readStackFolder.ts'

/**
 * Where both changed a line, the repository has the last word.
 * @param before what was deployed last, with its `git` Errors: as `withClone` and `readStackFolder`
 */
export function newestFiles(
  before: StackSource & Required<Pick<StackSource, 'git'>>,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<StackSource> {
  const { commit, ...place } = before.git
  return withClone(place, deps, signal, async (path, root, git, index) => {
    const fetched = await readStackFolder(path, signal, root, index)
    const newest = await commitIn(root, deps, signal)
    const base = await git(['fetch', '-q', '--depth', '1', 'origin', commit])
      .then(() => git(['checkout', '-q', '-f', 'FETCH_HEAD', '--']))
      .then(() => readGitIndex(root, git))
      .then((baseIndex) => readStackFolder(path, signal, root, baseIndex))
      // That commit is no longer there, or held no stack: what was changed here cannot be told from what was changed there.
      .catch(() => null)
    signal.throwIfAborted()
    const paths = new Set(fetched.files.map((file) => file.path))
    const added = before.files.filter(
      (file) => !paths.has(file.path) && base?.files.every((each) => each.path !== file.path),
    )
    const files: StackFile[] = []
    for (const theirs of fetched.files) {
      const [ours, then] = [before, base].map((source) =>
        source?.files.find((each) => each.path === theirs.path),
      )
      // Of .env, only names are kept where values may be secret.
      const isChanged =
        ours !== undefined && then !== undefined && ours.text !== then.text && theirs.path !== '.env'
      const isText = [ours, then, theirs].every((each) => each?.encoding === 'utf8')
      files.push(
        isChanged && isText
          ? { ...theirs, text: await merged(ours, then, theirs, join(root, '.git'), git) }
          : theirs,
      )
    }
    return {
      ...before,
      files: [...files, ...added],
      compose: before.compose.every((each) => paths.has(each)) ? before.compose : fetched.compose,
      kept: (before.kept ?? []).filter((each) => !paths.has(each)),
      git: { ...place, commit: newest.commit },
    }
  })
}

/** Three versions of a file as one; where both changed a line, the newest counts. @param folder where git works on them */
export async function merged(
  ours: Pick<StackFile, 'text'>,
  base: Pick<StackFile, 'text'>,
  theirs: Pick<StackFile, 'text'>,
  folder: string,
  git: Git,
): Promise<string> {
  const paths = ['ours', 'base', 'theirs'].map((name) => join(folder, `swarmdeck-${name}`))
  const [into = '', ...others] = paths
  // Earlier versions cloned with CRLF on Windows. That is not a change to keep.
  const ourText = base.text.includes('\r') ? ours.text : normalizeLineEndings(ours.text)
  for (const [index, text] of [ourText, base.text, theirs.text].entries())
    await writeFile(paths[index] ?? '', text)
  await git(['merge-file', '-q', '--theirs', into, ...others])
  return readFile(into, 'utf8')
}
