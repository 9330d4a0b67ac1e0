// Replaces `extends` with the settings of a service in the same or another file.
import { isMap, type Pair } from 'yaml'
import { dropKey, keyOf, mapIn, pairOf, textIn, textOf, valueOf } from '#shared/yaml/yamlNodes.ts'
import { folderOf, resolveInFolder } from '../load/paths.ts'
import { merge } from './mergeRules.ts'
import { removeTagged } from './mergeTags.ts'
import type { ComposeDocument } from './projectReader.ts'
import { rebaseService } from './relativePaths.ts'
import { expandPath, type Scope } from './scope.ts'

export function applyExtends(scope: Scope, document: ComposeDocument): void {
  const { reader } = scope
  const baseFiles = new Map<string, readonly ComposeDocument[]>()
  const visiting = new Set<Pair>()
  const find = ({ root }: ComposeDocument, name: string) => pairOf(mapIn(root, 'services'), name)

  /** @param folder the base of the document's relative paths */
  function extend(current: ComposeDocument, service: Pair, folder: string): void {
    const [name, node] = [keyOf(service.key), service.value]
    const reference = isMap(node) ? valueOf(node, 'extends') : undefined
    if (!isMap(node) || reference === undefined) return
    const fields = isMap(reference) ? reference : null
    const baseName = scope.expand(textIn(fields, 'service') ?? textOf(reference) ?? '')
    const written = expandPath(scope, textIn(fields, 'file') ?? '')
    const path = written === '' ? current.file.path : resolveInFolder(folder, written)
    if (written !== '' && !baseFiles.has(path)) baseFiles.set(path, reader.read(path, reference))
    const candidates = written === '' ? [current] : (baseFiles.get(path) ?? [])
    const owner = candidates.find((each) => find(each, baseName))
    const base = owner && find(owner, baseName)
    dropKey(node, 'extends')
    visiting.add(service)
    if (owner !== undefined && base !== undefined && !visiting.has(base)) {
      extend(owner, base, written === '' ? folder : folderOf(path))
      if (isMap(base.value)) {
        const inherited = reader.copy(owner.file, base.value)
        rebaseService(scope, inherited, folderOf(written))
        removeTagged(scope, inherited, current.tagged, ['services', name])
        service.value = merge(scope, inherited, node, 'services.*')
      }
    } else if (candidates.length > 0) {
      const cause = base === undefined ? `is not defined in ${path}` : 'leads back to it'
      reader.report(
        'error',
        'extends',
        `${name} extends ${baseName}, which ${cause}.`,
        'Correct “extends”.',
        reference,
      )
    }
    visiting.delete(service)
  }

  for (const service of mapIn(document.root, 'services')?.items ?? []) extend(document, service, scope.folder)
}
