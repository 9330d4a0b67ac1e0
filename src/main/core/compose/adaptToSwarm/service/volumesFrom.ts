// Replaces `volumes_from` with copies of the other service's mounts.
import { isMap, type Node } from 'yaml'
import { type RuleContext } from '../ruleContext.ts'
import { dropKey, list, seqIn, setKey, textOf, plainScalar } from '#shared/yaml/yamlNodes.ts'
import { splitMount } from '../../resolve/shortSyntax.ts'
import { targetOf } from './parseMount.ts'

/** Must run before any service's mounts are adapted, so that the original mounts are copied. */
export function adaptVolumesFrom(context: RuleContext): void {
  const { node } = context
  const entries = seqIn(node, 'volumes_from')
  if (entries === null) return
  const names = entries.items.map((item) => textOf(item) ?? '')
  const containers = names.filter((name) => name.startsWith('container:'))
  context.propose({
    key: 'volumes_from',
    effect: containers.length === names.length ? 'refused' : 'changed',
    title:
      containers.length === names.length
        ? 'volumes_from is removed because Swarm does not support it'
        : `volumes_from is replaced with the volumes used by ${names.map((name) => name.split(':')[0] ?? '').join(', ')}`,
    reason: 'Tasks cannot inherit mounts from a container, but they can mount the same volumes.',
    hint: 'Place both services on the same node, or use NFS or CIFS. Local volumes are not shared between nodes.',
    switchable: false,
  })
  const mounts = seqIn(node, 'volumes') ?? list([])
  const usedTargets = new Set(mounts.items.map(targetOf))
  for (const [name = '', mode] of names.map((each) => each.split(':', 2))) {
    for (const item of seqIn(context.stack.services.get(name)?.node ?? null, 'volumes')?.items ?? []) {
      if (usedTargets.has(targetOf(item))) continue
      const copy = copyMount(item, mode === 'ro')
      if (copy !== null) mounts.items.push(copy)
      usedTargets.add(targetOf(item))
    }
  }
  dropKey(node, 'volumes_from')
  if (mounts.items.length > 0) setKey(node, 'volumes', mounts)
}

function copyMount(item: unknown, readOnly: boolean): Node | null {
  if (isMap(item)) {
    const copy = item.clone()
    if (!isMap(copy)) return null
    if (readOnly) setKey(copy, 'read_only', plainScalar('true'))
    return copy
  }
  const text = textOf(item)
  if (text === null) return null
  const [source = '', target, options = ''] = splitMount(text)
  if (!readOnly || target === undefined) return plainScalar(text)
  const others = options.split(',').filter((option) => !['', 'rw', 'ro'].includes(option))
  return plainScalar([source, target, [...others, 'ro'].join(',')].join(':'))
}
