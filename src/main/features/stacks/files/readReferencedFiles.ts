// Reads the files that a project's resolved document refers to.
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { parseComposeRoot } from '#shared/yaml/parseComposeRoot.ts'
import { isAbsoluteLocalPath } from '#shared/text/localPath.ts'
import { recordOf } from '#shared/util/json.ts'
import { plainOf } from '#shared/yaml/yamlNodes.ts'
import { variablesOf } from '#core/compose/load/loadFiles.ts'
import { folderOf, relativeToRoot, resolveInFolder } from '#core/compose/load/paths.ts'
import { ProjectFiles } from '#core/compose/resolve/projectReader.ts'
import { resolveProject } from '#core/compose/resolve/resolveProject.ts'
import { expandPath } from '#core/compose/resolve/scope.ts'
import { findBuildFiles, findProxyConfigs, findReferences } from './referencedFiles.ts'
import type { StackFileReader } from './stackFileReader.ts'

/** Only YAML files are accepted as Compose files, so that an import cannot be pointed at an arbitrary file. */
export const yamlExtension = /\.(ya?ml)$/i

/**
 * @param env the variables that paths can use, besides those in `.env`
 * @param root the absolute path that the reader's paths start at, if the source will record it
 */
export async function readReferencedFiles(
  compose: readonly string[],
  reader: Pick<StackFileReader, 'readOptional' | 'get'>,
  env: StackSource['env'] = {},
  root: string | null = null,
): Promise<void> {
  await reader.readOptional('.env', 'compose')
  const source = { files: [reader.get('.env') ?? []].flat(), compose: [...compose], env, profiles: [] }
  const { lookup } = variablesOf(source, { variables: {} })
  const files = new ProjectFiles((path) => reader.get(path))
  const tried = new Set(compose)
  const toKey = (path: string) => relativeToRoot(root, resolveInFolder(folderOf(compose[0] ?? ''), path))
  const readText = (path: string) => reader.get(toKey(path))?.text ?? ''
  const read = async (paths: readonly string[], role: Parameters<typeof reader.readOptional>[1]) => {
    for (const path of paths) await reader.readOptional(toKey(path), role)
  }
  /** An included file can include others, so this repeats until no new file is needed. */
  const resolve = async (paths: readonly string[]): Promise<Record<string, unknown>> => {
    const { root: document, composeFiles, envFiles } = resolveProject(files, paths, lookup)
    const needed = [...composeFiles.filter((path) => yamlExtension.test(path)), ...envFiles].filter(
      (path) => !tried.has(path) && !isAbsoluteLocalPath(path),
    )
    for (const path of needed) {
      tried.add(path)
      await reader.readOptional(path, envFiles.includes(path) ? 'file' : 'compose')
    }
    return needed.length > 0 ? resolve(paths) : recordOf(plainOf(document))
  }
  // The translation may leave out an override file.
  const documents = [
    await resolve(compose),
    ...(compose.length === 2 ? [await resolve(compose.slice(0, 1))] : []),
  ]
  // The user can correct a syntax error in the window, and then needs the files that the rest refers to.
  for (const path of compose)
    if (!files.parse(path)?.root) documents.push(parseComposeRoot(reader.get(path)?.text ?? ''))
  for (const document of documents) {
    const expand = (text: string) => expandPath({ lookup }, text)
    // Unlike a mount, a file is looked up with the shell's PWD.
    await read(findReferences(document, (text) => expandPath({ lookup }, text, lookup('PWD'))).files, 'file')
    await read(findBuildFiles(document, expand), 'build')
    await read(findReferences(document, expand).mounts, 'mount')
    await read(findProxyConfigs(document, expand, readText), 'mount')
  }
}
