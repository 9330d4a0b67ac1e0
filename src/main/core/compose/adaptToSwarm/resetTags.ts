// Applies `!reset` and `!override`, which let a later file replace values from earlier files.
// `docker stack deploy` ignores both tags and merges the values anyway.
import { isMap, isNode, type YAMLMap } from 'yaml'
import { definitionsOf, type RuleContext } from './ruleContext.ts'
import { dropKey, hasKey, keyOf, mapIn } from '../../../../shared/yaml/yamlNodes.ts'
import { joinNames } from '../../../../shared/text/strings.ts'

/** Returns null if the value has neither tag. */
export function getMergeTag(value: unknown): '!reset' | '!override' | null {
  const tag = isNode(value) ? value.tag : undefined
  return tag === '!reset' || tag === '!override' ? tag : null
}

const reasons = {
  '!reset': 'In Compose, !reset removes the value. Swarm ignores the tag and merges all files.',
  '!override': 'In Compose, !override replaces earlier values. Swarm ignores the tag and merges all files.',
}

/**
 * Applies the `!reset` and `!override` tags. Must run before the other rules, so that those rules never see a
 * value that a tag removes or replaces.
 */
export function adaptResets(context: RuleContext): void {
  const definitions = definitionsOf(context)
  const earlier = definitions.slice(0, definitions.indexOf(context))
  const tag = getMergeTag(context.node)
  if (tag === null) return adaptNestedTags(context, earlier, context.node, [])
  context.propose({
    key: 'services',
    idSuffix: 'reset',
    effect: 'changed',
    title:
      tag === '!reset'
        ? `The service is removed because ${context.file.path} marks it with !reset`
        : `The service uses only its definition in ${context.file.path}${describeOverridden(earlier)}`,
    reason: reasons[tag],
    switchable: false,
  })
  delete context.node.tag
  for (const definition of tag === '!reset' ? [...earlier, context] : earlier) {
    definition.node.items = []
    definition.markChanged()
  }
}

/** Returns the names of services that `!reset` removed entirely. */
export const findResetServices = (definitions: readonly RuleContext[]): readonly string[] =>
  definitions.flatMap((definition) => {
    const isRemoved = definitionsOf(definition).every(
      ({ node, isChanged }) => node.items.length === 0 && isChanged(),
    )
    return isRemoved ? [definition.service ?? ''] : []
  })

/** @param keys the key path from the service to `map` */
function adaptNestedTags(
  context: RuleContext,
  earlier: readonly RuleContext[],
  map: YAMLMap,
  keys: readonly string[],
): void {
  for (const { key, value } of map.items) {
    const name = keyOf(key)
    const path = [...keys, name]
    const tag = getMergeTag(value)
    if (tag === null) {
      if (isMap(value)) adaptNestedTags(context, earlier, value, path)
      continue
    }
    const overridden = earlier.filter(({ node }) => hasKey(mapIn(node, ...keys), name))
    // `!override` has no effect if no earlier file sets the key.
    if (tag === '!override' && overridden.length === 0) continue
    const { on } = context.propose({
      key: path[0] ?? '',
      idSuffix: `${path.join('.')}.reset`,
      effect: 'changed',
      title: `${path.join('.')} ${tag === '!reset' ? 'is removed' : `is taken only from ${context.file.path}`}${describeOverridden(overridden)}`,
      reason: reasons[tag],
      at: key,
    })
    if (!on) continue
    for (const { node, markChanged } of overridden) {
      const parent = mapIn(node, ...keys)
      if (parent !== null) dropKey(parent, name)
      markChanged()
    }
    if (tag === '!reset') dropKey(map, name)
    else if (isNode(value)) delete value.tag
  }
}

const describeOverridden = (definitions: readonly RuleContext[]): string =>
  definitions.length === 0 ? '' : `, overriding ${joinNames(definitions.map(({ file }) => file.path))}`

/**
 * Resolves `!reset` and `!override` in a base service, so that the services that extend it do not inherit the
 * tags.
 */
export function resolveMergeTags(map: YAMLMap): void {
  for (const { key, value } of map.items) {
    const tag = getMergeTag(value)
    if (tag === '!reset') dropKey(map, keyOf(key))
    else if (tag !== null && isNode(value)) delete value.tag
    if (isMap(value)) resolveMergeTags(value)
  }
}
