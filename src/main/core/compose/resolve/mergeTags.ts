// `!reset` removes a value that an earlier definition set, and `!override` replaces it without merging.
import { isMap, isNode, isSeq, type YAMLMap } from 'yaml'
import { dropKey, keyOf, pairOf } from '#shared/yaml/yamlNodes.ts'
import { childPath, toMergeForm } from './mergeRules.ts'
import type { Scope } from './scope.ts'

/** Removes the tags and the values with `!reset`. Returns the key paths of both tags. */
export function takeMergeTags(node: unknown, path: readonly string[] = []): (readonly string[])[] {
  const isKept = (value: unknown) => !isNode(value) || value.tag !== '!reset'
  const isTagged = isNode(node) && (node.tag === '!reset' || node.tag === '!override')
  const tagged = isTagged ? [path] : []
  if (isNode(node) && node.tag === '!override') delete node.tag
  if (isSeq(node)) {
    node.items = node.items.filter(isKept)
    for (const item of node.items) takeMergeTags(item)
  }
  if (!isMap(node)) return tagged
  const nested = node.items.flatMap(({ key, value }) => takeMergeTags(value, [...path, keyOf(key)]))
  node.items = node.items.filter(({ value }) => isKept(value))
  return [...tagged, ...nested]
}

/**
 * As in Compose, a tag cannot remove one entry of a list such as `environment: [A=1]`.
 * @param prefix the key path of `earlier`
 */
export function removeTagged(
  scope: Scope,
  earlier: YAMLMap,
  tagged: readonly (readonly string[])[],
  prefix: readonly string[] = [],
): void {
  for (const keys of tagged.filter((each) => prefix.every((key, index) => each[index] === key))) {
    let [parent, path]: [unknown, string] = [earlier, prefix.reduce(childPath, '')]
    for (const key of keys.slice(prefix.length, -1)) {
      const pair = isMap(parent) ? pairOf(parent, key) : undefined
      path = childPath(path, key)
      parent = pair && (pair.value = toMergeForm(scope, pair.value, path))
    }
    if (keys.length === prefix.length) earlier.items = []
    else if (isMap(parent)) dropKey(parent, keys.at(-1) ?? '')
  }
}
