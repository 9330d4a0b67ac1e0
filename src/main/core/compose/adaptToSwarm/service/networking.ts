// Adapts a service's networking: network mode, links, aliases and ports.
import { isMap, isSeq, YAMLMap } from 'yaml'
import { toMergeForm } from '../../resolve/mergeRules.ts'
import { serviceNetworkKeySupport } from '../keySupport.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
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
  textsOf,
  valueOf,
  ensureMap,
  plainScalar,
  type PlainValue,
} from '#shared/yaml/yamlNodes.ts'
import { dropUnsupportedKeys } from './unsupportedKeys.ts'
import { adaptPort } from './ports.ts'
import { containersOf } from './runningProject.ts'

const MAX_HOSTNAME_LENGTH = 64

/**
 * Returns the network mode with its variables expanded. If an unset variable makes the mode incomplete,
 * returns the original text instead, so that messages can show it.
 */
function getNetworkMode(context: RuleContext): string {
  const written = textIn(context.node, 'network_mode') ?? textIn(context.node, 'net') ?? ''
  const mode = expandVariables(context, written)
  return mode === '' || mode.endsWith(':') ? written : mode
}

export function adaptNetworking(context: RuleContext): void {
  adaptNetworkMode(context)
  adaptLinks(context)
  adaptContainerName(context)
  keepContainerNames(context)
  joinDomainName(context)
  const networks = mapIn(context.node, 'networks')
  for (const pair of networks?.items ?? []) {
    if (!isMap(pair.value)) continue
    dropUnsupportedKeys(context, serviceNetworkKeySupport, pair.value, `networks.${keyOf(pair.key)}`)
  }
  const ports = seqIn(context.node, 'ports')
  if (ports !== null) {
    const adaptedPorts = ports.items.flatMap((item) => adaptPort(context, item))
    if (adaptedPorts.length === 0 && ports.items.length > 0) dropKey(context.node, 'ports')
    else ports.items = adaptedPorts
  }
}

/** Warns if other services still refer to the static IP address that is being removed. */
export function warnIfAddressUsed({ stack, service, path }: RuleContext, address: string, at: unknown): void {
  const usages = [...stack.services].flatMap(([name, { node }]) =>
    name === service ? [] : findUsages(plainOf(node), address).map((usage) => `${name}.${usage}`),
  )
  if (usages.length === 0) return
  stack.problems.push({
    severity: 'warning',
    code: 'adapt.addressUsed',
    message: `${service ?? ''} no longer has the address ${address}, but that address is still used in ${usages.join(', ')}.`,
    hint: `Replace the address with ${service ?? 'the service name'}.`,
    path: `${path}.networks`,
    place: stack.locate(at),
  })
}

/** Returns the key paths whose values contain `text`, such as `environment.UPSTREAM`. */
function findUsages(value: PlainValue, text: string): readonly string[] {
  if (value === null) return []
  if (typeof value === 'string') return value.split(/[^\w.:]+|:(?=\d+$)/).includes(text) ? [''] : []
  const entries: readonly (readonly [string, PlainValue])[] = Array.isArray(value)
    ? value.map((each: PlainValue) => [
        typeof each === 'string' ? (/^(\w+)=/.exec(each)?.[1] ?? '') : '',
        each,
      ])
    : Object.entries(value)
  return [
    ...new Set(
      entries.flatMap(([key, each]) =>
        findUsages(each, text).map((subpath) =>
          [key, subpath].filter((definition) => definition !== '').join('.'),
        ),
      ),
    ),
  ]
}

function adaptNetworkMode(context: RuleContext): void {
  const { node } = context
  const pair = pairOf(node, 'network_mode') ?? pairOf(node, 'net')
  if (pair === undefined) return
  const key = keyOf(pair.key)
  const mode = getNetworkMode(context)
  if (mode === 'host' || mode === 'none') {
    const { on, way } = context.propose({
      key,
      effect: 'changed',
      title: (choice) =>
        choice.way === 'overlay'
          ? `“network_mode: ${mode}” is removed, so the service joins the stack’s network`
          : `“network_mode: ${mode}” becomes the node’s ${mode} network`,
      reason: 'Stacks do not support “network_mode”. They use an external network, such as “host”, instead.',
      hint:
        mode === 'host'
          ? 'On the host network, this service’s ports are open directly on the node. Other services cannot find it by name.'
          : '',
      ways: [
        { id: 'host', label: `The node’s ${mode} network` },
        { id: 'overlay', label: 'The stack’s network' },
      ],
      way: 'host',
    })
    if (!on) return
    dropKey(node, key)
    if (way === 'overlay') return
    const name = `node_${mode}`
    setKey(node, 'networks', list([plainScalar(name)]))
    const existing = ensureMap(context.stack.root, 'networks')
    if (!hasKey(existing, name))
      setKey(existing, name, mapping({ external: plainScalar('true'), name: plainScalar(mode) }))
    if (mode === 'host' && hasKey(node, 'ports')) {
      const ports = context.propose({
        key: 'ports',
        effect: 'dropped',
        title: 'The “ports” key is removed because all ports are already open on the host network',
        reason: 'A service on the host network does not publish ports.',
        switchable: false,
      })
      if (ports.on) dropKey(node, 'ports')
    }
    return
  }
  const { on } = context.propose({
    key,
    effect: 'dropped',
    title: `“network_mode: ${mode}” is dropped`,
    reason: 'Services join the stack’s overlay network by default.',
  })
  if (on) dropKey(node, key)
}

function adaptLinks(context: RuleContext): void {
  const { node } = context
  for (const key of ['links', 'external_links'] as const) {
    const entries = seqIn(node, key)
    if (entries === null) continue
    const pairs = entries.items.map((item) => (textOf(item) ?? '').split(':', 2))
    const renamed =
      key === 'links' ? pairs.filter(([name, alias]) => alias !== undefined && alias !== name) : []
    const names = renamed.map(([name = '', alias = '']) => `${name} as ${alias}`)
    const { on } = context.propose({
      key,
      effect: renamed.length > 0 ? 'changed' : 'dropped',
      title:
        renamed.length > 0 ? `The links become network aliases: ${names.join(', ')}` : `${key} is dropped`,
      reason:
        key === 'links'
          ? 'Services on the same network can reach each other by name.'
          : 'Containers outside the stack are reachable only on a shared network.',
      hint:
        key === 'links'
          ? ''
          : 'Connect the service and the container to an external, attachable network. The service can then reach the container by name.',
    })
    if (!on) continue
    dropKey(node, key)
    for (const [name = '', alias = ''] of renamed) {
      const other = context.stack.services.get(name)
      if (other !== undefined) addAlias(other, alias)
    }
  }
}

/**
 * Keeps the container name as a network alias, because variables or config files may use it as a hostname.
 */
function adaptContainerName(context: RuleContext): void {
  const { node, service } = context
  if (!hasKey(node, 'container_name')) return
  const written = textIn(node, 'container_name') ?? ''
  const name = expandVariables(context, written)
  const isValidAlias = name !== service && /^[A-Za-z0-9][A-Za-z0-9_.-]*$/.test(name)
  const isReachable = isValidAlias && !isOnNodeNetwork(context)
  const { on } = context.propose({
    key: 'container_name',
    effect: 'changed',
    title: isReachable ? `container_name becomes the network alias ${name}` : 'container_name is dropped',
    reason: 'Swarm names containers automatically, because a service can have several replicas.',
    hint: isReachable ? `The service is reachable as both ${service ?? ''} and ${name}.` : '',
  })
  if (!on) return
  dropKey(node, 'container_name')
  if (isReachable) addAlias(context, written)
}

function joinDomainName(context: RuleContext): void {
  const { node, service, stack } = context
  const [host = '', domain = ''] = ['hostname', 'domainname'].map((key) => textIn(node, key) ?? '')
  const [shortName, suffix] = [expandVariables(context, host), expandVariables(context, domain)]
  const name = `${shortName}.${suffix}`
  if (
    !isPlain(shortName) ||
    suffix === '' ||
    shortName.endsWith(`.${suffix}`) ||
    name.length > MAX_HOSTNAME_LENGTH
  )
    return
  const { on } = context.propose({
    key: 'domainname',
    idSuffix: 'hostname.domain',
    effect: 'changed',
    title: `The hostname becomes ${name}`,
    reason: 'Swarm does not set a domain name for tasks.',
    // A deployed service may have data that depends on its hostname.
    on: !stack.deployed?.services.get(service ?? '')?.some((each) => textIn(each, 'hostname') === host),
  })
  if (!on) return
  setKey(node, 'hostname', quoted(`${host}.${domain}`))
  dropKey(node, 'domainname')
  if (shortName !== service && !isOnNodeNetwork(context)) addAlias(context, host)
}

/** A proxy's configuration may use a name that Compose generated, such as `wiki-app-1`. */
function keepContainerNames(context: RuleContext): void {
  if (isOnNodeNetwork(context)) return
  const aliases = aliasesOf(context.node).map((alias) => expandVariables(context, alias))
  for (const { container } of containersOf(context)) {
    if (container === undefined || container === context.service || aliases.includes(container)) continue
    const { on } = context.propose({
      key: 'networks',
      idSuffix: `aliases.${container}`,
      effect: 'changed',
      title: `The container name ${container} becomes a network alias`,
      reason: 'Other containers may connect to this name.',
    })
    if (on) addAlias(context, container)
  }
}

/**
 * Whether the service uses the `host` or `none` network, through either `network_mode` (before adapting) or
 * `networks` (after).
 */
export const isOnNodeNetwork = (context: RuleContext): boolean =>
  networksOf(context.node).some((name) => ['node_host', 'node_none'].includes(name)) ||
  ['host', 'none'].includes(getNetworkMode(context))

export function networksOf(node: YAMLMap | null): readonly string[] {
  const value = valueOf(node, 'networks')
  if (isMap(value)) return value.items.map(({ key }) => keyOf(key))
  return isSeq(value) ? value.items.map((item) => textOf(item) ?? '') : []
}

export const aliasesOf = (node: YAMLMap): readonly string[] =>
  networksOf(node).flatMap((name) => textsOf(valueOf(mapIn(node, 'networks', name), 'aliases')))

/** Adds the alias on each of the service's networks. */
export function addAlias(context: RuleContext, alias: string): void {
  const { node } = context
  const expand = (text: string) => expandVariables(context, text)
  const written = toMergeForm({ expand }, valueOf(node, 'networks'), 'services.*.networks')
  const networks = isMap(written) && written.items.length > 0 ? written : mapping({ default: new YAMLMap() })
  setKey(node, 'networks', networks)
  for (const name of networksOf(node)) {
    const attachment = ensureMap(networks, name)
    const aliases = seqIn(attachment, 'aliases') ?? list([])
    if (!textsOf(aliases).includes(alias))
      aliases.items.push(isPlain(alias) ? plainScalar(alias) : quoted(alias))
    setKey(attachment, 'aliases', aliases)
    attachment.flow = false
  }
}

const isPlain = (name: string): boolean => /^[A-Za-z][A-Za-z0-9_.-]*$/.test(name)

/** The names by which other services reach the service under Compose. */
export function listHostNames(context: RuleContext): string[] {
  const { node, service } = context
  const aliases = networksOf(node).flatMap((name) =>
    textsOf(valueOf(mapIn(node, 'networks', name), 'aliases')),
  )
  return expandVariables(context, [service, textIn(node, 'container_name'), aliases].join()).split(',')
}
