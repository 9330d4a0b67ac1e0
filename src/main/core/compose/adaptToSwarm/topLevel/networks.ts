// Converts single-host networks to overlay networks.
import { isMap, type YAMLMap } from 'yaml'
import { networkKeySupport } from '../keySupport.ts'
import { networksOf } from '../service/networking.ts'
import { dropUnsupportedKeys } from '../service/unsupportedKeys.ts'
import { quoteBooleans } from '../service/values.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  ensureMap,
  hasKey,
  keyOf,
  mapIn,
  seqIn,
  setKey,
  textIn,
  plainScalar,
} from '#shared/yaml/yamlNodes.ts'

export function adaptNetwork(context: RuleContext, name: string): void {
  const { node } = context
  quoteBooleans(context, 'labels')
  const driver = expandVariables(context, textIn(node, 'driver') ?? '')
  if (driver === 'bridge' || driver === 'default') {
    const { on } = context.propose({
      key: 'driver',
      effect: 'changed',
      title: `The network ${name} becomes an overlay network`,
      reason: 'A bridge network cannot span nodes. An overlay network connects services across nodes.',
      switchable: false,
    })
    if (on) setKey(node, 'driver', plainScalar('overlay'))
  } else if (['macvlan', 'ipvlan', 'host', 'none'].includes(driver)) {
    const { on } = context.propose({
      key: 'driver',
      effect: 'refused',
      title: `The network ${name} becomes an overlay network instead of ${driver}`,
      reason: `A ${driver} network cannot span nodes.`,
      hint: driver.endsWith('vlan')
        ? 'Create a network with --config-only on each node. Then create a swarm network with --config-from, and declare it as external.'
        : `Set “external: true” and “name: ${driver}” on the network.`,
    })
    if (on) {
      setKey(node, 'driver', plainScalar('overlay'))
      dropKey(node, 'driver_opts')
    }
  }
  dropBridgeOptions(context)
  adaptIpam(context)
  dropUnsupportedKeys(context, networkKeySupport)
}

/** Swarm cannot update a network, so `up --adopt` repeats what the conversion set. */
export function keepNetworksAttachable(top: RuleContext, services: readonly RuleContext[]): void {
  const { root, conversion, deployed } = top.stack
  const used = services.flatMap(({ node }) => (networksOf(node).length > 0 ? networksOf(node) : 'default'))
  for (const name of new Set(used)) {
    if (!conversion && !(deployed?.isConverted && deployed.isAttachable(name))) continue
    const network = mapIn(root, 'networks', name)
    const isExternal =
      hasKey(network, 'external') && expandVariables(top, textIn(network, 'external') ?? '') !== 'false'
    if (isExternal || hasKey(network, 'attachable')) continue
    const { on } = top.propose({
      key: 'networks',
      id: `networks.${name}.attachable`,
      effect: 'changed',
      title: `The network ${name} stays open to “docker run --network”`,
      reason: 'A container can join an overlay network only if the network is attachable.',
    })
    if (on) setKey(ensureMap(root, 'networks', name), 'attachable', plainScalar('true'))
  }
}

function dropBridgeOptions(context: RuleContext): void {
  const options = mapIn(context.node, 'driver_opts')
  if (options === null) return
  const supportedOptions = options.items.filter(
    ({ key }) =>
      !/^com\.docker\.network\.(bridge|container_iface)|^parent$|^macvlan|^ipvlan/.test(keyOf(key)),
  )
  if (supportedOptions.length === options.items.length) return
  const { on } = context.propose({
    key: 'driver_opts',
    effect: 'dropped',
    title: 'Bridge options in driver_opts are dropped',
    reason: 'These options refer to a network device on a single host.',
  })
  if (!on) return
  options.items = supportedOptions
  if (supportedOptions.length === 0) dropKey(context.node, 'driver_opts')
}

function adaptIpam(context: RuleContext): void {
  const ipam = mapIn(context.node, 'ipam')
  if (ipam === null) return
  const configs = seqIn(ipam, 'config')
  const subnets = (configs?.items ?? []).filter((item) => isMap(item))
  const unsupported = [
    ...keysExcept(['driver', 'config'], ipam),
    ...subnets.flatMap((each) => keysExcept(['subnet'], each)),
  ]
  if (unsupported.length === 0) return
  context.propose({
    key: 'ipam',
    effect: 'dropped',
    title: `Unsupported ipam settings are dropped: ${[...new Set(unsupported)].join(', ')}`,
    reason: 'Stack files can set only the subnets. Swarm assigns the addresses.',
    switchable: false,
  })
  for (const key of keysExcept(['driver', 'config'], ipam)) dropKey(ipam, key)
  for (const each of subnets) for (const key of keysExcept(['subnet'], each)) dropKey(each, key)
  if (configs !== null) {
    configs.items = subnets.filter((each) => hasKey(each, 'subnet'))
    if (configs.items.length === 0) dropKey(ipam, 'config')
  }
  if (ipam.items.length === 0) dropKey(context.node, 'ipam')
}

const keysExcept = (excludedKeys: readonly string[], map: YAMLMap): readonly string[] =>
  map.items.map(({ key }) => keyOf(key)).filter((key) => !excludedKeys.includes(key))
