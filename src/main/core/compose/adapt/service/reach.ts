// How services reach each other and how they are reached from outside.
import { isMap, isSeq, Scalar, YAMLMap } from 'yaml'
import { networkUseKeys } from '../keyFates.ts'
import { filledIn, partsOf, type Scene } from '../scene.ts'
import {
  dropKey,
  hasKey,
  keyOf,
  list,
  mapIn,
  mapping,
  pairOf,
  plainOf,
  quoted,
  seqIn,
  setKey,
  textIn,
  textOf,
  valueOf,
  within,
  word,
  type Plain,
} from '../yamlNodes.ts'
import { dropGone } from './gone.ts'
import { adaptPort } from './ports.ts'

/** Remembers whose network this one shares: `network_mode` itself goes. */
export function noteSharer({ node, service, stack }: Scene): void {
  const [, holder] = /^service:(.+)$/.exec(textIn(node, 'network_mode') ?? '') ?? []
  if (holder === undefined || service === null) return
  stack.sharers.set(holder, new Set([...(stack.sharers.get(holder) ?? []), service]))
}

export function adaptReach(scene: Scene): void {
  networkMode(scene)
  links(scene)
  containerName(scene)
  const uses = mapIn(scene.node, 'networks')
  for (const pair of uses?.items ?? []) {
    if (!isMap(pair.value)) continue
    for (const key of ['ipv4_address', 'ipv6_address']) {
      const address = filledIn(scene, textIn(pair.value, key) ?? '')
      if (address !== '') warnOfAddress(scene, address, pairOf(pair.value, key)?.key)
    }
    dropGone(scene, networkUseKeys, pair.value, `networks.${keyOf(pair.key)}`)
  }
  const ports = seqIn(scene.node, 'ports')
  if (ports !== null) {
    const kept = ports.items.flatMap((item, index) => adaptPort(scene, item, index))
    if (kept.length === 0 && ports.items.length > 0) dropKey(scene.node, 'ports')
    else ports.items = kept
  }
}

/** Others may point at the address that the service no longer has. */
function warnOfAddress({ stack, service, file, path }: Scene, address: string, at: unknown): void {
  const texts = stack.compose.map((each) => stack.files.get(each)?.text ?? '')
  if (texts.join('\n').split(address).length <= 2) return
  const places = [...stack.services].flatMap(([name, parts]) =>
    name === service
      ? []
      : parts.flatMap(({ node }) => placesOf(plainOf(node), address).map((place) => `${name}.${place}`)),
  )
  if (places.length === 0) return
  stack.problems.push({
    severity: 'warning',
    code: 'adapt.addressUsed',
    message: `${service ?? ''} no longer has the address ${address}, which ${places.join(', ')} still ${places.length === 1 ? 'names' : 'name'}.`,
    hint: `Write ${service ?? 'its name'} there instead.`,
    path: `${path}.networks`,
    place: file.place(at),
  })
}

/** Where a text stands in a service, as in `environment.UPSTREAM`. */
function placesOf(value: Plain, text: string): readonly string[] {
  if (value === null) return []
  if (typeof value === 'string') return value.split(/[^\w.:]+|:(?=\d+$)/).includes(text) ? [''] : []
  const entries: readonly (readonly [string, Plain])[] = Array.isArray(value)
    ? value.map((each: Plain) => [typeof each === 'string' ? (/^(\w+)=/.exec(each)?.[1] ?? '') : '', each])
    : Object.entries(value)
  return [
    ...new Set(
      entries.flatMap(([key, each]) =>
        placesOf(each, text).map((below) => [key, below].filter((part) => part !== '').join('.')),
      ),
    ),
  ]
}

function networkMode(scene: Scene): void {
  const { node } = scene
  const pair = pairOf(node, 'network_mode') ?? pairOf(node, 'net')
  if (pair === undefined) return
  const key = keyOf(pair.key)
  const mode = textOf(pair.value) ?? ''
  if (mode === 'host' || mode === 'none') {
    const { on, way } = scene.tell({
      key,
      effect: 'asked',
      title: (choice) =>
        choice.way === 'overlay'
          ? `network_mode ${mode} goes: it joins the stack’s own network`
          : `network_mode ${mode} becomes the network ${mode} of its node`,
      reason: 'A stack names the networks of its services; the node’s own is an external one.',
      hint:
        mode === 'host'
          ? 'On the network of its node other services do not find it by name, and its ports are open there without being published.'
          : '',
      ways: [
        { id: 'host', label: `The network ${mode} of its node` },
        { id: 'overlay', label: 'The stack’s own network' },
      ],
      way: 'host',
    })
    if (!on) return
    dropKey(node, key)
    if (way === 'overlay') return
    const name = `node_${mode}`
    setKey(node, 'networks', list([word(name)]))
    const known = within(scene.stack.main, 'networks')
    if (!hasKey(known, name)) setKey(known, name, mapping({ external: word('true'), name: word(mode) }))
    if (mode === 'host' && hasKey(node, 'ports')) {
      const ports = scene.tell({
        key: 'ports',
        effect: 'dropped',
        title: 'ports go: on the network of its node every port is open there',
        reason: 'What is on the network of its node publishes none.',
        switchable: false,
      })
      if (ports.on) dropKey(node, 'ports')
    }
    return
  }
  const other = /^(service|container):(.+)$/.exec(mode)
  if (other?.[1] === 'service' && isVpn(scene, other[2] ?? '')) return behindVpn(scene, key, other[2] ?? '')
  const { on } = scene.tell({
    key,
    effect: other === null ? 'dropped' : 'refused',
    title:
      other === null
        ? `network_mode ${mode} is dropped`
        : `network_mode ${mode} cannot be had in a swarm and goes`,
    reason:
      other === null
        ? 'Services of a stack are on its overlay network without being told.'
        : 'Tasks of a swarm do not share a network with another container.',
    hint:
      other === null
        ? ''
        : `It reaches the other as ${other[2] ?? ''} instead of localhost, and publishes its ports itself.`,
  })
  if (on) dropKey(node, key)
}

/** A service whose others share its network to reach the world through it. */
const isVpn = ({ stack }: Scene, name: string): boolean =>
  (stack.services.get(name) ?? []).some(({ node }) => {
    const said = JSON.stringify(['cap_add', 'devices', 'image'].map((each) => plainOf(valueOf(node, each))))
    return /NET_ADMIN|\/dev\/net\/tun|vpn|gluetun|wireguard|tailscale/i.test(said)
  })

/** What was meant for a tunnel must not leave by another way because nobody looked: it stays stopped until that is chosen. */
function behindVpn(scene: Scene, key: string, vpn: string): void {
  const { node, stack } = scene
  const { on, way } = scene.tell({
    key,
    effect: 'refused',
    title: (choice) =>
      choice.way === 'open'
        ? `Its traffic no longer goes through ${vpn}: it leaves with the node’s own address`
        : `It stays stopped, as its traffic can no longer go through ${vpn}`,
    reason: 'Tasks of a swarm do not share a network with another container.',
    hint: `To keep the tunnel, run both with Compose on one machine, or use a proxy that ${vpn} offers.`,
    switchable: false,
    ways: [
      { id: 'stopped', label: 'Keep it stopped (0 replicas)' },
      { id: 'open', label: `Run it without ${vpn}` },
    ],
    way: 'stopped',
  })
  if (!on) return
  dropKey(node, key)
  if (way !== 'open') setKey(within(node, 'deploy'), 'replicas', word('0'))
  const holder = stack.services.get(vpn)?.find((part) => hasKey(part.node, 'ports'))
  // With several behind it, nobody can tell whose port is whose.
  if (holder === undefined || (stack.sharers.get(vpn)?.size ?? 0) > 1 || hasKey(node, 'ports')) return
  const ports = seqIn(holder.node, 'ports')
  if (ports === null) return
  const moved = scene.tell({
    key: 'ports',
    as: 'ports.moved',
    effect: 'changed',
    title: `The ports of ${vpn} move here: ${ports.items.map((item) => textOf(item) ?? textIn(isMap(item) ? item : null, 'published') ?? '').join(', ')}`,
    reason: `${vpn} published them for what shared its network.`,
  })
  if (!moved.on) return
  dropKey(holder.node, 'ports')
  holder.touch()
  setKey(node, 'ports', ports)
}

function links(scene: Scene): void {
  const { node } = scene
  for (const key of ['links', 'external_links'] as const) {
    const given = seqIn(node, key)
    if (given === null) continue
    const pairs = given.items.map((item) => (textOf(item) ?? '').split(':', 2))
    const renamed =
      key === 'links' ? pairs.filter(([name, alias]) => alias !== undefined && alias !== name) : []
    const names = renamed.map(([name = '', alias = '']) => `${name} as ${alias}`)
    const { on } = scene.tell({
      key,
      effect: renamed.length > 0 ? 'changed' : 'dropped',
      title: renamed.length > 0 ? `links becomes network aliases: ${names.join(', ')}` : `${key} is dropped`,
      reason:
        key === 'links'
          ? 'Services of a network find each other by name.'
          : 'Containers outside of the stack are found only on a network that both are on.',
      hint: key === 'links' ? '' : 'Put both on one external attachable network, and use the other’s name.',
    })
    if (!on) continue
    dropKey(node, key)
    for (const [name = '', alias = ''] of renamed) {
      const other = scene.stack.services.get(name)?.[0]
      if (other !== undefined) addAlias(other, alias)
    }
  }
}

/** Others may know it by that name, in a variable or a configuration: it stays reachable so. */
function containerName(scene: Scene): void {
  const { node, service } = scene
  if (!hasKey(node, 'container_name')) return
  const name = textIn(node, 'container_name') ?? ''
  const isName = name !== service && /^[A-Za-z0-9][A-Za-z0-9_.-]*$/.test(name)
  const isReachable = isName && !partsOf(scene).some(isOnNodeNetwork)
  const { on } = scene.tell({
    key: 'container_name',
    effect: 'changed',
    title: isReachable ? `container_name becomes the network alias ${name}` : 'container_name is dropped',
    reason: 'Swarm names its tasks itself, as there may be several of a service.',
    hint: isReachable ? `${service ?? ''} and ${name} both lead to it.` : '',
  })
  if (!on) return
  dropKey(node, 'container_name')
  if (isReachable) addAlias(scene, name)
}

/** Or will be, where a later file has its network_mode. */
const isOnNodeNetwork = ({ node }: Scene): boolean =>
  networksOf(node).some((name) => ['node_host', 'node_none'].includes(name)) ||
  ['host', 'none'].includes(textIn(node, 'network_mode') ?? '')

function networksOf(node: YAMLMap): readonly string[] {
  const value = valueOf(node, 'networks')
  if (isMap(value)) return value.items.map(({ key }) => keyOf(key))
  return isSeq(value) ? value.items.map((item) => textOf(item) ?? '') : []
}

/** On every network that the merged service has; where it has none, this part of it gets the default one. */
function addAlias(scene: Scene, alias: string): void {
  const parts = partsOf(scene)
  const names = new Set(parts.flatMap(({ node }) => networksOf(node)))
  if (names.size === 0) {
    setKey(scene.node, 'networks', mapping({ default: new YAMLMap() }))
    names.add('default')
  }
  for (const name of names) {
    const having = parts.filter(({ node }) => networksOf(node).includes(name))
    // Of several files the last one that says more than the name says the aliases.
    const part = having.findLast(({ node }) => mapIn(node, 'networks', name) !== null) ?? having.at(-1)
    if (part === undefined) continue
    addAliasOn(part.node, name, alias)
    part.touch()
  }
}

function addAliasOn(node: YAMLMap, network: string, alias: string): void {
  if (mapIn(node, 'networks') === null) {
    const names = networksOf(node)
    setKey(node, 'networks', mapping(Object.fromEntries(names.map((name) => [name, new Scalar(null)]))))
  }
  const uses = within(node, 'networks')
  uses.flow = false
  const use = within(uses, network)
  const aliases = seqIn(use, 'aliases') ?? list([])
  const known = plainOf(aliases)
  if (!Array.isArray(known) || !known.includes(alias))
    aliases.items.push(isPlain(alias) ? word(alias) : quoted(alias))
  setKey(use, 'aliases', aliases)
  use.flow = false
}

const isPlain = (name: string): boolean => /^[A-Za-z][A-Za-z0-9_.-]*$/.test(name)
