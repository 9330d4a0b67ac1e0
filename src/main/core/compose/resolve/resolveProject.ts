// Resolves a project's files into one document with one definition per service, by Compose's rules. Variables stay
// unexpanded, because their values may be secret. Nothing in this folder knows about Swarm.
import { isNode, YAMLMap } from 'yaml'
import type { ComposeLocation, ComposeProblem } from '#shared/model/swarm/stack.ts'
import { dropKey, textIn } from '#shared/yaml/yamlNodes.ts'
import { folderOf } from '../load/paths.ts'
import type { Lookup } from '../load/variables.ts'
import { applyExtends } from './extendsService.ts'
import { applyInclude } from './include.ts'
import { merge, removeDuplicates } from './mergeRules.ts'
import { removeTagged } from './mergeTags.ts'
import { createScope, expandPath, type Scope } from './scope.ts'
import { ProjectReader, type ProjectFiles } from './projectReader.ts'

export interface ResolvedProject {
  /** Has no aliases or merge tags. Its paths are relative to the first file's folder. */
  readonly root: YAMLMap
  /** All Compose files that were needed, also for `include` and `extends`, whether or not they exist. */
  readonly composeFiles: readonly string[]
  /** The env files that `include` needed. */
  readonly envFiles: readonly string[]
  readonly problems: readonly ComposeProblem[]
  /** Finds a node in the last of the user's files that sets it. */
  readonly locate: (node: unknown) => ComposeLocation | null
}

/** @param compose the files to merge, in order */
export function resolveProject(
  files: ProjectFiles,
  compose: readonly string[],
  lookup: Lookup,
): ResolvedProject {
  const reader = new ProjectReader(files)
  let root = new YAMLMap()
  try {
    root = mergeFiles(createScope(reader, folderOf(compose[0] ?? ''), lookup, []), compose)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    const hint = 'Use fewer YAML aliases, “include” entries or “extends” keys.'
    reader.report('error', 'tooMuch', `The project is too large: ${error.message}`, hint, null)
  }
  const [header] = root.items
  for (const key of ['name', 'version']) dropKey(root, key)
  const first = root.items[0]?.key
  if (isNode(first) && isNode(header?.key) && first !== header.key) {
    first.commentBefore = [header.key.commentBefore, first.commentBefore].filter(Boolean).join('\n')
    first.spaceBefore = false
  }
  const { needed, problems, locate } = reader
  return { root, composeFiles: [...needed.compose], envFiles: [...needed.env], problems, locate }
}

/** Returns null if the project is named after its folder. */
export function findProjectName(
  files: ProjectFiles,
  compose: readonly string[],
  lookup: Lookup,
): string | null {
  const written = compose.map((path) => textIn(files.parse(path)?.root ?? null, 'name')).findLast(Boolean)
  return lookup('COMPOSE_PROJECT_NAME') || expandPath({ lookup }, written ?? '') || null
}

function mergeFiles(scope: Scope, paths: readonly string[], at?: unknown): YAMLMap {
  let merged: YAMLMap | undefined
  for (const document of paths.flatMap((path) => scope.reader.read(path, at))) {
    applyInclude(scope, document, mergeFiles)
    applyExtends(scope, document)
    if (merged === undefined) merged = document.root
    else {
      removeTagged(scope, merged, document.tagged)
      merge(scope, merged, document.root)
    }
  }
  merged ??= new YAMLMap()
  removeDuplicates(scope, merged)
  return merged
}
