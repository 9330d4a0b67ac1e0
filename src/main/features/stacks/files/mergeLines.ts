// Merges two versions of a text file line by line, with `git merge-file`.
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createGitRunner, type GitDeps } from '#core/git/runGit.ts'
import type { ResolveConflict } from './mergeEntries.ts'

/** The markers are long, so that no ordinary line looks like one. */
const CONFLICT_PATTERN = /^<{53} ours\n([^]*?)^\|{53} base\n[^]*?^={53}\n([^]*?)^>{53} theirs\n/gm

/** Throws a `git.*` error if Git fails. */
export async function mergeLines(
  [base, ours, theirs]: readonly [base: string, ours: string, theirs: string],
  resolve: ResolveConflict,
  deps: GitDeps,
  signal: AbortSignal,
): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'swarmdeck-merge-'))
  try {
    for (const [name, text] of Object.entries({ base, ours, theirs }))
      await writeFile(join(folder, name), text)
    const read = () => readFile(join(folder, 'ours'), 'utf8')
    const git = createGitRunner(folder, deps, signal)
    await git(['merge-file', '-q', '--diff3', '--marker-size=53', 'ours', 'base', 'theirs']).catch(
      async (error: unknown) => {
        // Git's exit code is the number of conflicts.
        if ((await read()).search(CONFLICT_PATTERN) === -1) throw error
      },
    )
    let merged = ''
    let line = 1
    const parts = (await read()).split(CONFLICT_PATTERN)
    for (let index = 0; index < parts.length; index += 3) {
      const [common = '', mine, other = ''] = parts.slice(index, index + 3)
      merged += common
      if (mine === undefined) break
      // The line number must not depend on how earlier conflicts are resolved.
      line += common.split('\n').length - 1
      merged +=
        resolve(`line ${line}`, mine.trimEnd() || null, other.trimEnd() || null) === 'ours' ? mine : other
      line += mine.split('\n').length - 1
    }
    return merged
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
