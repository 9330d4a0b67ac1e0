import { PROJECT_KEY, readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { findSourceFile } from '../codeEditor/sourceEdits.ts'

const trimPath = (path: string): string => path.replaceAll(/^\.(?:\/|$)|\/$/g, '')

/** A build reads the folder or the commit, so it would ignore an edit of such a file. */
export function isBuildFile(source: StackSource, path: string): boolean {
  const { origin, builds = {} } = readProjectRecord(source) ?? {}
  if ((origin !== 'folder' && origin !== 'git') || path === '.env' || source.compose.includes(path))
    return false
  const [stackFile = ''] = findSourceFile(source, source.compose[0] ?? '')?.text.split(PROJECT_KEY) ?? []
  // Mounted source code is left out of the stack file, unlike a file that becomes a config.
  const isMountedCode =
    !stackFile.includes(path) &&
    Object.values(source.listings ?? {}).some(({ tracked }) => tracked.includes(path))
  return Object.values(builds).some(
    ({ context, dockerfile }) =>
      path.endsWith('.dockerignore') ||
      `/${path}`.toLowerCase().endsWith(`/${dockerfile.split('/').at(-1)}`.toLowerCase()) ||
      (isMountedCode && path.startsWith(trimPath(context).replace(/.$/, '$&/'))),
  )
}
