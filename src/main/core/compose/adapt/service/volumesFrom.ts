// `volumes_from`: the mounts of another service, taken over.
import { isMap, type Node } from 'yaml'
import { partsOf, type Scene } from '../scene.ts'
import { dropKey, list, seqIn, setKey, textOf, word } from '../yamlNodes.ts'
import { mountParts, targetOf } from './mount.ts'

/** Before any service’s mounts become something else: they are taken over as they were. */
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
        ? 'volumes_from cannot be had in a swarm and goes'
        : `volumes_from becomes the volumes of ${names.map((name) => name.split(':')[0] ?? '').join(', ')}`,
    reason: 'Tasks do not look into containers; they mount the same volumes.',
    hint: 'Place both on one node, or keep the volumes on NFS or CIFS: on another node a local volume is another one.',
    switchable: false,
  })
  const mounts = seqIn(node, 'volumes') ?? list([])
  const known = new Set(partsOf(scene).flatMap(mountsOf).map(targetOf))
  for (const [name = '', mode] of names.map((each) => each.split(':', 2))) {
    // Of several files the last one says what is mounted at a path.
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
