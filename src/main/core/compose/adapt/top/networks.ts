// Converts single-host networks to overlay networks.
import { isMap, type YAMLMap } from 'yaml'
import { networkKeys } from '../keyFates.ts'
import { dropGone } from '../service/gone.ts'
import type { Scene } from '../scene.ts'
import { dropKey, hasKey, keyOf, mapIn, seqIn, setKey, textIn, word } from '../yamlNodes.ts'

export function adaptNetwork(scene: Scene, name: string): void {
  const { node } = scene
  const driver = textIn(node, 'driver')
  if (driver === 'bridge' || driver === 'default') {
    const { on } = scene.tell({
      key: 'driver',
      effect: 'changed',
      title: `The network ${name} becomes an overlay network`,
      reason: 'A bridge network is limited to one host. An overlay network connects services across nodes.',
      switchable: false,
    })
    if (on) setKey(node, 'driver', word('overlay'))
  } else if (driver !== null && ['macvlan', 'ipvlan', 'host', 'none'].includes(driver)) {
    const { on } = scene.tell({
      key: 'driver',
      effect: 'refused',
      title: `The network ${name} becomes an overlay network instead of ${driver}`,
      reason: `A ${driver} network is limited to one host.`,
      hint: driver.endsWith('vlan')
        ? 'Create a config-only network on each node, create a swarm-scoped network from it, and declare that network as external.'
        : `Declare it as an external network named ${driver}.`,
    })
    if (on) {
      setKey(node, 'driver', word('overlay'))
      dropKey(node, 'driver_opts')
    }
  }
  bridgeOptions(scene)
  ipam(scene)
  dropGone(scene, networkKeys)
}

function bridgeOptions(scene: Scene): void {
  const options = mapIn(scene.node, 'driver_opts')
  if (options === null) return
  const kept = options.items.filter(
    ({ key }) =>
      !/^com\.docker\.network\.(bridge|container_iface)|^parent$|^macvlan|^ipvlan/.test(keyOf(key)),
  )
  if (kept.length === options.items.length) return
  const { on } = scene.tell({
    key: 'driver_opts',
    effect: 'dropped',
    title: 'Bridge options in driver_opts are dropped',
    reason: 'They refer to a network device on a single host.',
  })
  if (!on) return
  options.items = kept
  if (kept.length === 0) dropKey(scene.node, 'driver_opts')
}

function ipam(scene: Scene): void {
  const found = mapIn(scene.node, 'ipam')
  if (found === null) return
  const configs = seqIn(found, 'config')
  const subnets = (configs?.items ?? []).filter((item) => isMap(item))
  const gone = [
    ...keysBeside(['driver', 'config'], found),
    ...subnets.flatMap((each) => keysBeside(['subnet'], each)),
  ]
  if (gone.length === 0) return
  scene.tell({
    key: 'ipam',
    effect: 'dropped',
    title: `${[...new Set(gone)].join(', ')} of ipam ${gone.length === 1 ? 'is' : 'are'} dropped`,
    reason: 'Stack files can set only the subnets. Swarm assigns the addresses.',
    switchable: false,
  })
  for (const key of keysBeside(['driver', 'config'], found)) dropKey(found, key)
  for (const each of subnets) for (const key of keysBeside(['subnet'], each)) dropKey(each, key)
  if (configs !== null) {
    configs.items = subnets.filter((each) => hasKey(each, 'subnet'))
    if (configs.items.length === 0) dropKey(found, 'config')
  }
  if (found.items.length === 0) dropKey(scene.node, 'ipam')
}

const keysBeside = (known: readonly string[], map: YAMLMap): readonly string[] =>
  map.items.map(({ key }) => keyOf(key)).filter((key) => !known.includes(key))
