// Finds the changed source files, and the unit tests in their folders.
import { readdirSync } from 'node:fs'
import { join, posix } from 'node:path'
import { run } from '../processes.ts'

/** More names might not fit on a Windows command line. */
const MAX_FILES = 200

/**
 * Returns the files that differ from `base`, including uncommitted and new files. Returns null if the
 * caller should check all files instead.
 */
export async function findChangedCode(folder: string, base: string): Promise<string[] | null> {
  const git = (...args: string[]) =>
    run('git', [...args, '--', '*.ts', '*.tsx', '*.mjs', '*.cjs'], { cwd: folder })
  const lists = await Promise.all([
    git('diff', '-z', '--name-only', '--diff-filter=d', '--merge-base', base),
    git('ls-files', '-z', '--others', '--exclude-standard'),
  ])
  if (lists.some(({ code }) => code !== 0)) return null
  const files = lists.flatMap(({ stdout }) => stdout.split('\0')).filter((file) => file !== '')
  return files.length > MAX_FILES ? null : files
}

/** Unit, integration and component tests. */
const UNIT_TEST = /^(?:src|scripts|e2e\/(?:chaos|fixtures))\/.*(?<!\.slow)\.test\.tsx?$/

/** Imports are not followed, because over a hundred tests import the whole app. */
export const findNearbyTests = (root: string, files: readonly string[]): string[] =>
  [...new Set(files.map((file) => posix.dirname(file)))]
    .flatMap((folder) => readdirSync(join(root, folder)).map((name) => posix.join(folder, name)))
    .filter((file) => UNIT_TEST.test(file))
