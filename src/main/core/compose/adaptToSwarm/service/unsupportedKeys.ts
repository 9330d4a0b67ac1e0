// Removes the keys that Swarm does not support. The reasons that users see are in keySupport.ts.
import { shapesAt } from '#shared/compose/composeKeys.ts'
import { dropKey, keyOf } from '#shared/yaml/yamlNodes.ts'
import { isMap, isSeq, type YAMLMap } from 'yaml'
import type { KeySupport } from '../keySupport.ts'
import type { RuleContext } from '../ruleContext.ts'

export function dropUnsupportedKeys(
  context: RuleContext,
  supportTable: Readonly<Record<string, KeySupport>>,
  node: YAMLMap = context.node,
  parentPath = '',
): void {
  for (const { key } of node.items) {
    const name = keyOf(key)
    const support = Object.hasOwn(supportTable, name) ? supportTable[name] : undefined
    if (support === undefined || typeof support === 'string') continue
    const { on } = context.propose({
      key: name,
      idSuffix: parentPath === '' ? name : `${parentPath}.${name}`,
      effect: support.effect,
      title:
        support.effect === 'refused'
          ? `${name} is removed because Swarm does not support it`
          : `${name} is dropped`,
      reason: support.reason,
      hint: support.hint,
      switchable: !support.failsDeploy,
      at: key,
    })
    if (on) dropKey(node, name)
  }
}

/** Compose ignores an `x-` key in a section such as `healthcheck`, but a stack file rejects it. */
export function dropNestedExtensions(node: unknown, path: readonly string[] = []): void {
  if (isSeq(node)) for (const item of node.items) dropNestedExtensions(item, [...path, '[]'])
  if (!isMap(node)) return
  const isRejected = (key: string): boolean =>
    key.startsWith('x-') &&
    shapesAt([...path, key]).length === 0 &&
    shapesAt(path).some((shape) => shape.kind === 'map' && shape.extensions === undefined)
  node.items = node.items.filter(({ key }) => !isRejected(keyOf(key)))
  for (const { key, value } of node.items) dropNestedExtensions(value, [...path, keyOf(key)])
}
