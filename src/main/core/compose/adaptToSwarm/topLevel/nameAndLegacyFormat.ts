// Adapts the top level of a Compose file: removes `name` and converts the layout of file format version 1.
import { isMap, Pair, YAMLMap } from 'yaml'
import type { RuleContext } from '../ruleContext.ts'
import { dropKey, hasKey, textIn, plainScalar } from '../../../../../shared/yaml/yamlNodes.ts'

/** Version 1 files have no `services` key and define services at the top level. */
export function wrapServices(context: RuleContext): void {
  const { node } = context
  if (hasKey(node, 'services') || hasKey(node, 'version')) return
  const services = node.items.filter(
    ({ value }) => isMap(value) && ['image', 'build'].some((key) => hasKey(value, key)),
  )
  if (services.length === 0) return
  context.propose({
    key: 'services',
    effect: 'changed',
    title: 'Top-level services are moved under the services key',
    reason: 'Only version 1 Compose files define services at the top level.',
    switchable: false,
    at: services[0]?.key,
  })
  const servicesSection = new YAMLMap()
  servicesSection.items = services
  node.items = node.items.filter((pair) => !services.includes(pair))
  node.items.push(new Pair(plainScalar('services'), servicesSection))
}

export function adaptName(context: RuleContext): void {
  if (!hasKey(context.node, 'name')) return
  const name = textIn(context.node, 'name') ?? ''
  context.propose({
    key: 'name',
    effect: 'dropped',
    title: `“name: ${name}” is dropped because the stack is named ${context.stack.stack}`,
    reason: 'A stack gets its name when it is deployed.',
    switchable: false,
  })
  dropKey(context.node, 'name')
}
