// Writes a resolved document in the style of the project's first file.
import { isDeepStrictEqual } from 'node:util'
import { isCollection, isMap, isPair, isScalar, type YAMLMap } from 'yaml'
import type { YamlFile } from '#shared/yaml/yamlFile.ts'
import { keyOf } from '#shared/yaml/yamlNodes.ts'
import { expandRoot } from './projectReader.ts'

/** A section or service that has not changed keeps its anchors and aliases. */
export function formatProject(file: YamlFile, root: YAMLMap): string {
  const restore = (map: YAMLMap, written: unknown, expanded: unknown): void => {
    const [originals, values] = [toEntries(written), toEntries(expanded)]
    for (const pair of map.items) {
      const [original, value] = [originals, values].map((entries) => entries.get(keyOf(pair.key)))
      if (original && isDeepStrictEqual(describe(value), describe(pair.value))) pair.value = original
      else if (map === root && isMap(pair.value)) restore(pair.value, original, value)
    }
  }
  restore(root, file.root, file.root && expandRoot(file, file.root))
  return file.replaceRoot(root)
}

const toEntries = (node: unknown): Map<string, unknown> =>
  new Map(isMap(node) ? node.items.map(({ key, value }) => [keyOf(key), value]) : [])

/** Includes the quoting, because it decides a scalar's type. */
function describe(node: unknown): unknown {
  if (isScalar(node)) return [node.value, node.type, node.tag]
  if (isPair(node)) return [describe(node.key), describe(node.value)]
  return isCollection(node) ? [isMap(node), node.tag, node.items.map(describe)] : null
}
