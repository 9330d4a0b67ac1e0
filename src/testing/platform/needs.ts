// Skips the tests that cannot run on this computer, and records the reason for the summary of `npm test`.
import { findProgram } from '#core/platform/processes.ts'

declare module 'vitest' {
  interface TaskMeta {
    /** What a skipped test would need to run, such as `Linux`. */
    needs?: string
  }
}

/** Returns test options that skip the test unless `isAvailable` is true. */
export const needs = (name: string, isAvailable: boolean): { skip?: true; meta?: { needs: string } } =>
  isAvailable ? {} : { skip: true, meta: { needs: name } }

export const isPosix = process.platform !== 'win32'
export const isLinux = process.platform === 'linux'
export const isRoot = process.getuid?.() === 0

/**
 * Use `{ tags: 'linux' }` on a test or suite, or a module-tag comment for a whole file. Below a tag, use `needs`
 * instead of `skipIf` or `runIf`, which override the tag and run the test on every system.
 */
export const platformTags = [
  {
    name: 'posix',
    description: 'Needs `sh`, signals, file modes, symbolic links or Unix sockets.',
    ...needs('Linux or macOS', isPosix),
  },
  {
    name: 'linux',
    description: 'Needs /proc or GNU tools, as the scripts that run on nodes do.',
    ...needs('Linux', isLinux),
  },
  {
    name: 'git',
    description: 'Needs Git, which Wine lacks.',
    ...needs('Git', findProgram('git', { env: process.env }) !== null),
  },
  { name: 'root', description: 'Needs root on Linux.', ...needs('root on Linux', isLinux && isRoot) },
  {
    name: 'nonRoot',
    description: 'Expects a permission error, which root never gets.',
    ...needs('a user other than root on Linux or macOS', isPosix && !isRoot),
  },
]
