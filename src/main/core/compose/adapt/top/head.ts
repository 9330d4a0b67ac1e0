// Adapts the root of a file: the project name and version 1 services.
import { isMap, Pair, YAMLMap } from 'yaml'
import type { Scene } from '../scene.ts'
import { dropKey, hasKey, textIn, word } from '../yamlNodes.ts'

/** Version 1 files have no `services` key and define services at the top level. */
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
    title: 'The services move under the services key',
    reason: 'Only version 1 Compose files define services at the top level.',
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
