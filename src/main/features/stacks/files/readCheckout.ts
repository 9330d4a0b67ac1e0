// Finds the commit that a folder on this computer has checked out.
import { stackCode, type StackSource } from '../../../../shared/model/swarm/stack.ts'
import { getHeadCommit } from '../../../core/git/queryGit.ts'
import { createGitRunner } from '../../../core/git/runGit.ts'

const MAX_SUBJECT_CHARS = 200

export const toCode = ({ commit, subject }: { readonly commit: string; readonly subject: string }) => ({
  commit,
  subject: subject.slice(0, MAX_SUBJECT_CHARS),
})

/** Returns undefined without Git, or if the commit does not contain the folder. */
export async function readCheckout(folder: string, signal: AbortSignal): Promise<StackSource['code']> {
  const deps = { env: process.env }
  const git = createGitRunner(folder, deps, signal)
  try {
    const [head, changes] = await Promise.all([
      getHeadCommit(folder, deps, signal),
      // The line endings of a checkout on Windows are not changes.
      git(['-c', 'core.autocrlf=input', '--no-optional-locks', 'status', '--porcelain', '-unormal']),
      git(['rev-parse', 'HEAD:./']),
    ])
    return stackCode.parse({ ...toCode(head), ...(changes !== '' && { isDirty: true }) })
  } catch {
    signal.throwIfAborted()
    return undefined
  }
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
