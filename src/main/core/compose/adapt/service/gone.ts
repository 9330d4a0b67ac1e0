// Removes the keys that Swarm does not support and reports the reason from keySupport.ts.
import { dropKey, keyOf } from '../yamlNodes.ts'
import type { YAMLMap } from 'yaml'
import type { Fate } from '../keyFates.ts'
import type { Scene } from '../scene.ts'

export function dropGone(
  scene: Scene,
  fates: Readonly<Record<string, Fate>>,
  node: YAMLMap = scene.node,
  below = '',
): void {
  for (const { key } of node.items) {
    const name = keyOf(key)
    const fate = Object.hasOwn(fates, name) ? fates[name] : undefined
    if (fate === undefined || typeof fate === 'string') continue
    const { on } = scene.tell({
      key: name,
      as: below === '' ? name : `${below}.${name}`,
      effect: fate.effect,
      title:
        fate.effect === 'refused' ? `${name} is not supported in Swarm and is removed` : `${name} is dropped`,
      reason: fate.reason,
      hint: fate.hint,
      switchable: !fate.refusesFile,
      at: key,
    })
    if (on) dropKey(node, name)
  }
}
