// Paths in Compose files are relative to the first Compose file's folder, which may not be the project root.
import { posix } from 'node:path'
import { decodeText } from '../load/decodeText.ts'
import { folderOf, relativeToRoot, resolveInFolder } from '../load/paths.ts'
import { Problems } from '../load/problems.ts'
import { withDotPrefix } from '../resolve/relativePaths.ts'
import type { AdaptContext, RuleContext } from './ruleContext.ts'

/** Converts a path from a Compose file to a key of `stack.files`. */
export const toProjectPath = (
  { stack: { source } }: { readonly stack: Pick<AdaptContext, 'source'> },
  path: string,
): string =>
  relativeToRoot(source.origin?.folder ?? null, resolveInFolder(folderOf(source.compose[0] ?? ''), path))

/** The reverse of `toProjectPath`. */
export function fromProjectPath({ stack }: Pick<RuleContext, 'stack'>, path: string): string {
  // The path may lead above the project's root.
  const root = '/_'.repeat(path.split('/').length)
  return withDotPrefix(
    posix.relative(`${root}/${folderOf(stack.source.compose[0] ?? '')}`, `${root}/${path}`),
  )
}

/** Returns null if the file is missing or binary. */
export function readReferencedFile(context: RuleContext, path: string): string | null {
  const file = path === '' ? undefined : context.stack.files.get(toProjectPath(context, path))
  return file === undefined ? null : (decodeText(file, new Problems())?.text ?? null)
}
