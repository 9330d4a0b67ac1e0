// `!reset` and `!override`: what a later file says takes the place of what earlier ones say. A stack reads over both tags and
// merges all the same.
import { isMap, isNode, type YAMLMap } from 'yaml'
import { partsOf, type Scene } from './scene.ts'
import { inWords } from './service/startAndEnd.ts'
import { dropKey, hasKey, keyOf, mapIn } from './yamlNodes.ts'

/** Null where the value is merged as any other. */
export function placeTag(value: unknown): '!reset' | '!override' | null {
  const tag = isNode(value) ? value.tag : undefined
  return tag === '!reset' || tag === '!override' ? tag : null
}

const reasons = {
  '!reset':
    'By the tag !reset nothing of it is left. A stack reads over that, and merges what all files say.',
  '!override': 'By the tag !override only this file counts. A stack reads over that, and merges all files.',
}

/** Before any rule looks at what the merged files say of a service. */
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
        ? `It goes, as ${scene.file.path} resets it`
        : `It is only what ${scene.file.path} says${without(before)}`,
    reason: reasons[tag],
    switchable: false,
  })
  delete scene.node.tag
  for (const part of tag === '!reset' ? [...before, scene] : before) {
    part.node.items = []
    part.touch()
  }
}

/** Names of the services of which nothing is left. */
export const resetServices = (parts: readonly Scene[]): readonly string[] =>
  parts.flatMap((part) => {
    const isGone = partsOf(part).every(({ node, isChanged }) => node.items.length === 0 && isChanged())
    return isGone ? [part.service ?? ''] : []
  })

/** @param keys of the mappings that lead to `map` */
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
    // Alone the tag says nothing that the value does not.
    if (tag === '!override' && having.length === 0) continue
    const { on } = scene.tell({
      key: path[0] ?? '',
      as: `${path.join('.')}.reset`,
      effect: 'changed',
      title: `${path.join('.')} ${tag === '!reset' ? 'goes' : `is only what ${scene.file.path} says`}${without(having)}`,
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
  parts.length === 0 ? '' : `, without what is in ${inWords(parts.map(({ file }) => file.path))}`

/** For what another service takes over: its tags have had their effect where they stand. */
export function settleTags(map: YAMLMap): void {
  for (const { key, value } of map.items) {
    const tag = placeTag(value)
    if (tag === '!reset') dropKey(map, keyOf(key))
    else if (tag !== null && isNode(value)) delete value.tag
    if (isMap(value)) settleTags(value)
  }
}
