// Finds the commit that a folder on this computer has checked out.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { stackCode, type StackSource } from '#shared/model/swarm/stack.ts'
import { getHeadCommit } from '#core/git/queryGit.ts'
import { createGitRunner, type Git } from '#core/git/runGit.ts'

const MAX_SUBJECT_CHARS = 200
/** Submodules are checked separately, because each has its own filters. */
const STATUS = ['--no-optional-locks', 'status', '--porcelain', '-unormal', '--ignore-submodules=dirty']

export const toCode = ({ commit, subject }: { readonly commit: string; readonly subject: string }) => ({
  commit,
  subject: subject.slice(0, MAX_SUBJECT_CHARS),
})

/** Returns undefined without Git, or if the commit does not contain the folder. */
export async function readCheckout(folder: string, signal: AbortSignal): Promise<StackSource['code']> {
  const deps = { env: process.env }
  const git = createGitRunner(folder, deps, signal)
  try {
    const [head, isDirty, first, isShallow] = await Promise.all([
      getHeadCommit(folder, deps, signal),
      hasChanges(folder, signal),
      git(['rev-list', '--first-parent', '--max-parents=0', 'HEAD', '--']),
      git(['rev-parse', '--is-shallow-repository']),
      git(['rev-parse', 'HEAD:./']),
    ])
    return stackCode.parse({
      ...toCode(head),
      ...(isDirty && { isDirty }),
      ...(isShallow.trim() === 'false' && { firstCommit: first.trim() }),
    })
  } catch {
    signal.throwIfAborted()
    return undefined
  }
}

async function hasChanges(folder: string, signal: AbortSignal): Promise<boolean> {
  const git = createGitRunner(folder, { env: process.env }, signal)
  const env = await disableOwnFilters(git)
  const [changes, index] = await Promise.all([
    // The line endings of a checkout on Windows are not changes.
    git(['-c', 'core.autocrlf=input', ...STATUS], { env }),
    git(['ls-files', '--stage', '-z'], { fullOutput: true }),
  ])
  if (changes !== '') return true
  const submodules = index.split('\0').flatMap((entry) => /^160000 [^\t]*\t(.*)$/s.exec(entry)?.[1] ?? [])
  const checkedOut = submodules
    .map((path) => join(folder, path))
    .filter((path) => existsSync(join(path, '.git')))
  return (await Promise.all(checkedOut.map((path) => hasChanges(path, signal)))).includes(true)
}

/** `git status` runs filters, and a downloaded folder could define any command as one. Returns Git's variables. */
async function disableOwnFilters(git: Git): Promise<Record<string, string>> {
  const listed = await git(['config', '--list', '--name-only', '--show-scope', '-z'], { fullOutput: true })
  const keys = listed
    .split('\0')
    .filter(
      (key, index, all) => key.startsWith('filter.') && !['global', 'system'].includes(all[index - 1] ?? ''),
    )
  const first = Number(process.env['GIT_CONFIG_COUNT'] ?? 0)
  return Object.fromEntries([
    ['GIT_CONFIG_COUNT', String(first + keys.length)],
    ...keys.flatMap((key, index) => [
      [`GIT_CONFIG_KEY_${first + index}`, key] as const,
      [`GIT_CONFIG_VALUE_${first + index}`, ''] as const,
    ]),
  ])
}

/** A build reads the folder later than its other files were read, so its code may have left their commit. */
export async function withLaterChanges(source: StackSource, signal: AbortSignal): Promise<StackSource> {
  const { code, origin } = source
  if (code === undefined || code.isDirty || origin === undefined) return source
  const current = await readCheckout(origin.folder, signal)
  return current?.commit === code.commit && !current.isDirty
    ? source
    : { ...source, code: { ...code, isDirty: true } }
}
