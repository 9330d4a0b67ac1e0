// The head of a file: its name, and services of the first version, which stand at its top.
import { isMap, Pair, YAMLMap } from 'yaml'
import type { Scene } from '../scene.ts'
import { dropKey, hasKey, textIn, word } from '../yamlNodes.ts'

/** The first version had services at the top of the file. */
export function wrapServices(scene: Scene): void {
  const { node } = scene
  if (hasKey(node, 'services') || hasKey(node, 'version')) return
  const services = node.items.filter(
    ({ value }) => isMap(value) && ['image', 'build'].some((key) => hasKey(value, key)),
  )
  if (services.length === 0) return
  scene.tell({
    key: 'services',
    effect: 'changed',
    title: 'The services go under services',
    reason: 'In the first version of Compose files they stood at the top.',
    switchable: false,
    at: services[0]?.key,
  })
  const into = new YAMLMap()
  into.items = services
  node.items = node.items.filter((pair) => !services.includes(pair))
  node.items.push(new Pair(word('services'), into))
}

export function adaptName(scene: Scene): void {
  if (!hasKey(scene.node, 'name')) return
  const name = textIn(scene.node, 'name') ?? ''
  scene.tell({
    key: 'name',
    effect: 'dropped',
    title: `name ${name} is dropped: the stack is called ${scene.stack.stack}`,
    reason: 'A stack gets its name when it is deployed.',
    switchable: false,
  })
  dropKey(scene.node, 'name')
}
