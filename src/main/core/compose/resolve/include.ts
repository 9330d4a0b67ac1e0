// Replaces `include` with the services, networks, volumes, secrets and configs of the included projects.
import { isMap, type YAMLMap } from 'yaml'
import { dropKey, ensureMap, keyOf, mapIn, textsOf, valueOf } from '#shared/yaml/yamlNodes.ts'
import { cleanPath, folderOf, resolveInFolder } from '../load/paths.ts'
import { inlineVariables, readIncludedVariables } from './includedVariables.ts'
import { merge, toList } from './mergeRules.ts'
import { removeTagged } from './mergeTags.ts'
import type { ComposeDocument } from './projectReader.ts'
import { rebaseProject } from './relativePaths.ts'
import { createScope, expandPath, type Scope } from './scope.ts'

const IMPORTED_KINDS = ['services', 'networks', 'volumes', 'secrets', 'configs', 'models']

/** @param mergeFiles resolves an included project */
export function applyInclude(
  scope: Scope,
  document: ComposeDocument,
  mergeFiles: (scope: Scope, paths: readonly string[], at: unknown) => YAMLMap,
): void {
  const parents = [...scope.parents, document.file.path]
  const toProjectPath = (path: string) => resolveInFolder(scope.folder, path)
  for (const entry of toList(valueOf(document.root, 'include')).items) {
    const read = (key: string) =>
      textsOf(isMap(entry) ? valueOf(entry, key) : key === 'path' && entry).map((path) =>
        expandPath(scope, path),
      )
    const paths = read('path').map(toProjectPath)
    const repeated = paths.find((path) => parents.includes(path))
    if (repeated !== undefined) {
      const message = `The files include each other: ${[...parents, repeated].join(' → ')}.`
      scope.reader.report('error', 'includeCycle', message, 'Remove one of these entries.', entry)
      continue
    }
    const folder = cleanPath(read('project_directory')[0] ?? folderOf(read('path')[0] ?? ''))
    const named = read('env_file').map(toProjectPath)
    const envFiles = named.length > 0 ? named : [toProjectPath(`${folder}/.env`)]
    const variables = readIncludedVariables(scope, envFiles, named.length > 0 ? entry : null)
    const lookup = (name: string) => scope.lookup(name) ?? variables.get(name)
    const inner = createScope(scope.reader, toProjectPath(folder), lookup, parents)
    const included = mergeFiles(inner, paths, entry)
    rebaseProject(inner, included, folder)
    included.items = included.items.filter(({ key }) => IMPORTED_KINDS.includes(keyOf(key)))
    inlineVariables(scope, included, variables, envFiles, entry)
    importDefinitions(scope, included, document)
  }
  dropKey(document.root, 'include')
}

/** The including file overrides a definition with the same name. */
function importDefinitions(scope: Scope, included: YAMLMap, { root, tagged }: ComposeDocument): void {
  for (const kind of IMPORTED_KINDS) {
    const own = new Map(mapIn(root, kind)?.items.map((pair) => [keyOf(pair.key), pair]))
    for (const pair of mapIn(included, kind)?.items ?? []) {
      const existing = own.get(keyOf(pair.key))
      if (existing === undefined) ensureMap(root, kind).items.push(pair)
      else {
        if (isMap(pair.value)) removeTagged(scope, pair.value, tagged, [kind, keyOf(pair.key)])
        existing.value = merge(scope, pair.value, existing.value, `${kind}.*`)
      }
    }
  }
}
