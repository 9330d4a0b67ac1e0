// Removes the keys that Swarm does not support and reports the reason from keySupport.ts.
import { dropKey, keyOf } from '../../../../../shared/yaml/yamlNodes.ts'
import type { YAMLMap } from 'yaml'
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
