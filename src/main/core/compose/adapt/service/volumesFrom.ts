// Replaces `volumes_from` with copies of the other service's mounts.
import { isMap, type Node } from 'yaml'
import { partsOf, type Scene } from '../scene.ts'
import { dropKey, list, seqIn, setKey, textOf, word } from '../yamlNodes.ts'
import { mountParts, targetOf } from './mount.ts'

/** Must run before any service's mounts are adapted, so that the original mounts are copied. */
export function adaptVolumesFrom(scene: Scene): void {
  const { node } = scene
  const given = seqIn(node, 'volumes_from')
  if (given === null) return
  const names = given.items.map((item) => textOf(item) ?? '')
  const outside = names.filter((name) => name.startsWith('container:'))
  scene.tell({
    key: 'volumes_from',
    effect: outside.length === names.length ? 'refused' : 'changed',
    title:
      outside.length === names.length
        ? 'volumes_from is not supported in Swarm and is removed'
        : `volumes_from becomes the volumes of ${names.map((name) => name.split(':')[0] ?? '').join(', ')}`,
    reason: 'Tasks cannot inherit mounts from a container, but they can mount the same volumes.',
    hint: 'Place both services on the same node, or use NFS or CIFS. Local volumes are not shared between nodes.',
    switchable: false,
  })
  const mounts = seqIn(node, 'volumes') ?? list([])
  const known = new Set(partsOf(scene).flatMap(mountsOf).map(targetOf))
  for (const [name = '', mode] of names.map((each) => each.split(':', 2))) {
    // The last file that mounts a path wins.
    for (const item of (scene.stack.services.get(name) ?? []).toReversed().flatMap(mountsOf)) {
      if (known.has(targetOf(item))) continue
      const copy = copied(item, mode === 'ro')
      if (copy !== null) mounts.items.push(copy)
      known.add(targetOf(item))
    }
  }
  dropKey(node, 'volumes_from')
  if (mounts.items.length > 0) setKey(node, 'volumes', mounts)
}

const mountsOf = ({ node }: Scene): readonly unknown[] => seqIn(node, 'volumes')?.items ?? []

function copied(item: unknown, readOnly: boolean): Node | null {
  if (isMap(item)) {
    const copy = item.clone()
    if (!isMap(copy)) return null
    if (readOnly) setKey(copy, 'read_only', word('true'))
    return copy
  }
  const text = textOf(item)
  if (text === null) return null
  const [source = '', target, options = ''] = mountParts(text)
  if (!readOnly || target === undefined) return word(text)
  const others = options.split(',').filter((option) => !['', 'rw', 'ro'].includes(option))
  return word([source, target, [...others, 'ro'].join(',')].join(':'))
}
