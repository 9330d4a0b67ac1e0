// Published ports: a swarm publishes on every node and on no address of its own.
import { isMap, isScalar } from 'yaml'
import { filledIn, type Scene } from '../scene.ts'
import { dropKey, hasKey, pairOf, setKey, textIn, textOf, valueOf, word } from '../yamlNodes.ts'

const everywhere = { id: 'everywhere', label: 'On every node, on all its addresses' }
const inside = { id: 'inside', label: 'Not at all: only other services reach it' }

/** One that separates: none of `${PORT:-80}` or `[::1]`. */
const colon = /:(?![^{]*\})(?![^[]*\])/

/** What adapting itself writes says no type. */
const isQuoted = (value: unknown): boolean => isScalar(value) && (value.type ?? 'PLAIN') !== 'PLAIN'

/** @returns what is left of it: itself, changed or not, or nothing */
export function adaptPort(scene: Scene, item: unknown, index: number): readonly unknown[] {
  if (isMap(item)) {
    const address = textIn(item, 'host_ip')
    if (hasKey(item, 'host_ip')) {
      const { way } = bound(scene, item, index, address ?? '', textIn(item, 'target') ?? '', false)
      if (way === 'inside') return []
      dropKey(item, 'host_ip')
    }
    for (const key of ['name', 'app_protocol']) {
      if (!hasKey(item, key)) continue
      scene.tell({
        key: 'ports',
        as: `ports.${index}.${key}`,
        effect: 'dropped',
        title: `${key} of port ${textIn(item, 'target') ?? ''} is dropped`,
        reason: 'It is for people and for tools of one machine; a stack file has no place for it.',
        switchable: false,
        at: pairOf(item, key)?.key,
      })
      dropKey(item, key)
    }
    const published = valueOf(item, 'published')
    const text = textOf(published)
    if (text !== null && isQuoted(published) && /^\d+$/.test(text)) {
      scene.tell({
        key: 'ports',
        as: `ports.${index}.published`,
        effect: 'changed',
        title: `The published port ${text} is written as a number`,
        reason: 'A stack file takes it only without quotes.',
        switchable: false,
        at: published,
      })
      setKey(item, 'published', word(text))
    } else if (text !== null && /^\d+-\d+$/.test(text)) {
      scene.tell({
        key: 'ports',
        as: `ports.${index}.published`,
        effect: 'refused',
        title: `The range ${text} becomes its first port`,
        reason: 'Compose takes a free one of the range; a service of a swarm has one port on all nodes.',
        switchable: false,
        at: published,
      })
      setKey(item, 'published', word(text.split('-', 1)[0] ?? text))
    }
    return [item]
  }
  const parts = partsOf(scene, textOf(item) ?? '')
  if (parts.length !== 3) return [item]
  const [address = '', published = '', target = ''] = parts
  const { on, way } = bound(scene, item, index, address, target, true)
  if (!on) return [item]
  if (way === 'inside') return []
  if (isScalar(item)) item.value = published === '' ? target : `${published}:${target}`
  return [item]
}

/** As it is written, unless one variable holds the address and the port: `${WEB:-127.0.0.1:8080}:80`. */
function partsOf(scene: Scene, text: string): readonly string[] {
  const [written, meant] = [text.split(colon), filledIn(scene, text).split(colon)]
  return written.length < 3 && meant.length === 3 ? meant : written
}

function bound(
  scene: Scene,
  item: unknown,
  index: number,
  written: string,
  target: string,
  switchable: boolean,
) {
  const address = filledIn(scene, written)
  const isLoopback = /^(127\.|\[?::1\]?$|localhost)/.test(address)
  const isAll = ['', '0.0.0.0', '::', '[::]'].includes(address)
  return scene.tell({
    key: 'ports',
    as: `ports.${index}`,
    effect: isAll ? 'changed' : 'asked',
    title: ({ way }) =>
      way === 'inside'
        ? `Port ${target} is no longer published`
        : `Port ${target} is published on every node instead of on ${address === '' ? 'one machine' : address}`,
    reason: isAll
      ? 'A swarm publishes on all addresses without being told.'
      : isLoopback
        ? `Only the machine itself reached it at ${address}. A swarm publishes on every node, for everybody who reaches one.`
        : 'A swarm publishes on no single address.',
    hint: isLoopback
      ? 'Services of the same network reach it without publishing; from outside, put a proxy before it.'
      : '',
    switchable,
    ways: isAll ? [] : isLoopback ? [inside, everywhere] : [everywhere, inside],
    at: item,
  })
}
