// Finds the source files that CI has not checked yet.
import { run } from './processes.ts'

/** More names might not fit on a Windows command line. */
const MAX_FILES = 200

/**
 * Returns the files that differ from `origin/main`, including uncommitted and new files. Returns null if the
 * caller should check all files instead.
 */
export async function findChangedCode(folder: string): Promise<string[] | null> {
  const git = (...args: string[]) =>
    run('git', [...args, '--', '*.ts', '*.tsx', '*.mjs', '*.cjs'], { cwd: folder })
  const lists = await Promise.all([
    git('diff', '-z', '--name-only', '--diff-filter=d', '--merge-base', 'origin/main'),
    git('ls-files', '-z', '--others', '--exclude-standard'),
  ])
  if (lists.some(({ code }) => code !== 0)) return null
  const files = lists.flatMap(({ stdout }) => stdout.split('\0')).filter((file) => file !== '')
  return files.length > MAX_FILES ? null : files
}
