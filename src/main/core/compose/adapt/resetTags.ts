// Applies `!reset` and `!override`, which let a later file replace values from earlier files.
// `docker stack deploy` ignores both tags and merges the values anyway.
import { isMap, isNode, type YAMLMap } from 'yaml'
import { partsOf, type Scene } from './scene.ts'
import { inWords } from './service/startAndEnd.ts'
import { dropKey, hasKey, keyOf, mapIn } from './yamlNodes.ts'

/** Returns null if the value is merged normally. */
export function placeTag(value: unknown): '!reset' | '!override' | null {
  const tag = isNode(value) ? value.tag : undefined
  return tag === '!reset' || tag === '!override' ? tag : null
}

const reasons = {
  '!reset': 'In Compose, !reset removes the value. Swarm ignores the tag and merges all files.',
  '!override': 'In Compose, !override replaces earlier values. Swarm ignores the tag and merges all files.',
}

/** Must run before any rule reads the merged service. */
export function adaptResets(scene: Scene): void {
  const parts = partsOf(scene)
  const before = parts.slice(0, parts.indexOf(scene))
  const tag = placeTag(scene.node)
  if (tag === null) return resetInside(scene, before, scene.node, [])
  scene.tell({
    key: 'services',
    as: 'reset',
    effect: 'changed',
    title:
      tag === '!reset'
        ? `The service is removed because ${scene.file.path} resets it`
        : `The service is taken only from ${scene.file.path}${without(before)}`,
    reason: reasons[tag],
    switchable: false,
  })
  delete scene.node.tag
  for (const part of tag === '!reset' ? [...before, scene] : before) {
    part.node.items = []
    part.touch()
  }
}

/** Returns the names of services that `!reset` removed entirely. */
export const resetServices = (parts: readonly Scene[]): readonly string[] =>
  parts.flatMap((part) => {
    const isGone = partsOf(part).every(({ node, isChanged }) => node.items.length === 0 && isChanged())
    return isGone ? [part.service ?? ''] : []
  })

/** @param keys the key path from the service to `map` */
function resetInside(scene: Scene, before: readonly Scene[], map: YAMLMap, keys: readonly string[]): void {
  for (const { key, value } of map.items) {
    const name = keyOf(key)
    const path = [...keys, name]
    const tag = placeTag(value)
    if (tag === null) {
      if (isMap(value)) resetInside(scene, before, value, path)
      continue
    }
    const having = before.filter(({ node }) => hasKey(mapIn(node, ...keys), name))
    // The tag has no effect if no earlier file sets the key.
    if (tag === '!override' && having.length === 0) continue
    const { on } = scene.tell({
      key: path[0] ?? '',
      as: `${path.join('.')}.reset`,
      effect: 'changed',
      title: `${path.join('.')} ${tag === '!reset' ? 'is removed' : `is taken only from ${scene.file.path}`}${without(having)}`,
      reason: reasons[tag],
      at: key,
    })
    if (!on) continue
    for (const { node, touch } of having) {
      const at = mapIn(node, ...keys)
      if (at !== null) dropKey(at, name)
      touch()
    }
    if (tag === '!reset') dropKey(map, name)
    else if (isNode(value)) delete value.tag
  }
}

const without = (parts: readonly Scene[]): string =>
  parts.length === 0 ? '' : `, overriding ${inWords(parts.map(({ file }) => file.path))}`

/** Resolves the tags in a base service, so that services that extend it do not inherit them. */
export function settleTags(map: YAMLMap): void {
  for (const { key, value } of map.items) {
    const tag = placeTag(value)
    if (tag === '!reset') dropKey(map, keyOf(key))
    else if (tag !== null && isNode(value)) delete value.tag
    if (isMap(value)) settleTags(value)
  }
}
