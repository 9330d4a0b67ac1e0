// Networks of one machine become overlay networks.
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
      reason: 'A bridge is on one machine; services on several nodes meet on an overlay network.',
      switchable: false,
    })
    if (on) setKey(node, 'driver', word('overlay'))
  } else if (driver !== null && ['macvlan', 'ipvlan', 'host', 'none'].includes(driver)) {
    const { on } = scene.tell({
      key: 'driver',
      effect: 'refused',
      title: `The network ${name} becomes an overlay network instead of ${driver}`,
      reason: `A ${driver} network belongs to one machine.`,
      hint: driver.endsWith('vlan')
        ? 'Create a network of scope swarm from a config-only one on each node, and make it external here.'
        : `Make it external, with the name ${driver}.`,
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
    title: 'driver_opts of a bridge are dropped',
    reason: 'They name a device of one machine.',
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
    reason: 'A stack gives its networks subnets only; Swarm gives the addresses in them.',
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
