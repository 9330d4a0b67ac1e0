// Adapts published ports. Swarm publishes a port on every node and cannot bind it to a specific address.
import { isMap, isScalar } from 'yaml'
import { DATABASE_PORT_RISK, isDataStoreImage, isDatabasePort } from '#shared/databases/databasePorts.ts'
import { expandVariables, imageOf, type RuleContext } from '../ruleContext.ts'
import {
  dropKey,
  ensureMap,
  mapIn,
  seqIn,
  hasKey,
  pairOf,
  setKey,
  textIn,
  textOf,
  valueOf,
  plainScalar,
} from '#shared/yaml/yamlNodes.ts'
import { joinNames, lowerFirst } from '#shared/text/strings.ts'
import { isLoopbackAddress, isWildcardAddress } from '#shared/network/portRelay.ts'
import { parseBinding, splitPort, type Binding } from '../../resolve/shortSyntax.ts'
import { findBuiltDatabase, readStages } from './builtImage.ts'
import { isConvertedPort } from './convertedPorts.ts'

/** The relay's configuration must fit in an environment variable. */
const MAX_RELAYED_RANGE = 100

export const everywhere = { id: 'everywhere', label: 'Publish on all addresses of every node' }
export const relayOption = (address: string) => ({
  id: 'relay',
  label: `Keep it on ${address}, through a relay`,
})
export const internalOnly = { id: 'inside', label: 'Do not publish (only other services can connect)' }
const databaseReason = `If the port is published, ${lowerFirst(DATABASE_PORT_RISK)}`

/** Identifies a port by its mapping as written, such as `ports.8080:80`. */
export function portId(item: unknown): string {
  if (!isMap(item)) return `ports.${textOf(item) ?? ''}`
  const protocol = textIn(item, 'protocol')
  return `ports.${['host_ip', 'published', 'target'].flatMap((key) => textIn(item, key) ?? []).join(':')}${protocol ? `/${protocol}` : ''}`
}

export const readBinding = (context: RuleContext, item: unknown): Binding | null =>
  parseBinding(item, (text) => expandVariables(context, text))

/** The TCP ports that the service may listen on. Must run before its ports are adapted. */
export function listContainerPorts(context: RuleContext): number[] {
  const declared = ['ports', 'expose']
    .flatMap((key) => seqIn(context.node, key)?.items ?? [])
    // Each port of a range would make the record long.
    .flatMap((item) => readBinding(context, item)?.ports[0] ?? [])
    .flatMap(({ target, protocol }) => (protocol === 'udp' ? [] : target))
  return [...new Set([...declared, ...(readStages(context)?.ports ?? [])])]
}

/** nginx cannot return a UDP response through a Unix socket. */
export const canRelay = ({ address, ports }: Binding): boolean =>
  address !== '' &&
  ports.length <= MAX_RELAYED_RANGE &&
  ports.every(({ protocol, published }) => protocol === 'tcp' && published !== 0)

export function relay({ stack, service }: RuleContext, { address, ports }: Binding): void {
  for (const { published, target } of ports)
    stack.relayedPorts.push({ address, published, service: service ?? '', target })
}

/** Returns the adapted port, or an empty list if it is removed. */
export function adaptPort(context: RuleContext, item: unknown): readonly unknown[] {
  // See `keepRunningPorts`.
  if (context.stack.conversion || isConvertedPort(context, readBinding(context, item))) return [item]
  if (isMap(item)) {
    const address = textIn(item, 'host_ip')
    if (hasKey(item, 'host_ip')) {
      const { way } = proposePortBinding(context, item, address ?? '', textIn(item, 'target') ?? '', false)
      if (way === 'inside' || way === 'relay') return []
      dropKey(item, 'host_ip')
    } else if (proposePrivatePort(context, item, textIn(item, 'target') ?? '')) return []
    for (const key of ['name', 'app_protocol']) {
      if (!hasKey(item, key)) continue
      context.propose({
        key: 'ports',
        idSuffix: `${portId(item)}.${key}`,
        effect: 'dropped',
        title: `The “${key}” key of port ${textIn(item, 'target') ?? ''} is dropped`,
        reason: 'Stack files do not support this key. It has no effect on how the port works.',
        switchable: false,
        at: pairOf(item, key)?.key,
      })
      dropKey(item, key)
    }
    const published = valueOf(item, 'published')
    const text = textOf(published)
    if (text !== null && /^\d+-\d+$/.test(text)) {
      context.propose({
        key: 'ports',
        idSuffix: `${portId(item)}.published`,
        effect: 'refused',
        title: `The port range ${text} is replaced with its first port`,
        reason: 'Compose picks a free port from the range. A Swarm service uses the same port on all nodes.',
        switchable: false,
        at: published,
      })
      setKey(item, 'published', plainScalar(text.split('-', 1)[0] ?? text))
    }
    return [item]
  }
  const segments = splitAddress(context, textOf(item) ?? '')
  if (segments.length !== 3) return proposePrivatePort(context, item, segments.at(-1) ?? '') ? [] : [item]
  const [address = '', published = '', target = ''] = segments
  const { on, way } = proposePortBinding(context, item, address, target, true)
  if (!on) return [item]
  if (way === 'inside' || way === 'relay') return []
  if (isScalar(item)) item.value = published === '' ? target : `${published}:${target}`
  return [item]
}

/**
 * Splits a port mapping at its colons. Variables normally stay unexpanded. They are expanded only if a
 * variable contains the host address, as in `${WEB:-127.0.0.1:8080}:80`.
 */
function splitAddress(context: RuleContext, text: string): readonly string[] {
  const [raw, expanded] = [splitPort(text), splitPort(expandVariables(context, text))]
  return raw.length < 3 && expanded.length === 3 ? expanded : raw
}

function isDatabaseTarget(context: RuleContext, target: string): boolean {
  if (context.stack.keepsDatabasePorts) return false
  const port = parseInt(splitPort(expandVariables(context, target)).at(-1) ?? '', 10)
  return isDatabasePort({ image: imageOf(context), labels: {} }, port)
}

/** If the port is a database port, proposes to stop publishing it. Returns true if the port is removed. */
function proposePrivatePort(context: RuleContext, item: unknown, target: string): boolean {
  if (!isDatabaseTarget(context, target)) return false
  return context.propose({
    key: 'ports',
    idSuffix: portId(item),
    effect: 'asked',
    title: ({ on }) => `Database port ${target} ${on ? 'is no longer' : 'stays'} published`,
    reason: databaseReason,
    hint: 'Services on the same network can connect without a published port.',
    ways: [internalOnly, { ...everywhere, label: 'Keep publishing the port' }],
    noOpOption: everywhere.id,
    report: ({ on }) => (on ? ['note', 'portLeftOut'] : undefined),
    at: item,
  }).on
}

function proposePortBinding(
  context: RuleContext,
  item: unknown,
  raw: string,
  target: string,
  switchable: boolean,
) {
  const address = expandVariables(context, raw)
  const isLoopback = isLoopbackAddress(address)
  const isDatabase = isDatabaseTarget(context, target)
  const isPublic = !isDatabase && isWildcardAddress(address)
  // A project's relay runs on every node, so it can listen only on an address that they all have.
  const binding = isLoopback ? readBinding(context, item) : null
  const relayOptions = binding && canRelay(binding) ? [relayOption(address)] : []
  const choice = context.propose({
    key: 'ports',
    idSuffix: portId(item),
    effect: isPublic ? 'changed' : 'asked',
    title: ({ way }) =>
      way === 'inside'
        ? `Port ${target} is no longer published`
        : way === 'relay'
          ? `Port ${target} is relayed from ${address} on every node`
          : `Port ${target} is published on every node instead of on ${address === '' ? 'a single host' : address}`,
    reason: isPublic
      ? 'Swarm always publishes ports on all addresses.'
      : isLoopback
        ? `The port was bound to ${address}, so only the host itself could reach it. Swarm would expose it to anyone who can reach a node.`
        : `Swarm cannot publish a port on a specific address.${isDatabase ? ` ${databaseReason}` : ''}`,
    hint:
      isLoopback && !isDatabase
        ? `Services on the same network can connect without a published port. ${relayOptions.length > 0 ? 'Programs on the node, such as a reverse proxy, need the relay.' : 'For external access, use a reverse proxy.'}`
        : '',
    switchable,
    ways: isPublic
      ? []
      : isLoopback || isDatabase
        ? [internalOnly, ...relayOptions, everywhere]
        : [everywhere, internalOnly],
    report: ({ on, way }) => {
      if (!on || isPublic) return undefined
      if (way === 'inside') return [isDatabase ? 'note' : 'warning', 'portLeftOut']
      return isLoopback || isDatabase ? undefined : ['warning', 'portAddress']
    },
    at: item,
  })
  if (binding && choice.on && choice.way === 'relay') relay(context, binding)
  return choice
}

const usesMesh = ({ node }: RuleContext): boolean =>
  seqIn(node, 'ports')?.items.some((port) => !isMap(port) || textIn(port, 'mode') !== 'host') ?? false

/** Must run after the ports are adapted, because the routing mesh needs a virtual IP. */
export function adaptEndpoints(services: readonly RuleContext[]): void {
  for (const context of services) if (!usesMesh(context)) proposeDnsrr(context)
  const published = services.filter(usesMesh)
  published[0]?.stack.notes.push({
    severity: 'note',
    code: 'routingMesh',
    message: `The routing mesh hides clients’ addresses from ${joinNames(published.map(({ service }) => service ?? ''))}.`,
    hint: 'If a service needs them, publish its ports with “mode: host”.',
    services: published.map(({ service }) => service ?? ''),
  })
}

function proposeDnsrr(context: RuleContext): void {
  const image = findBuiltDatabase(context) ?? imageOf(context)
  if (!isDataStoreImage({ image, labels: {} })) return
  if (hasKey(mapIn(context.node, 'deploy'), 'endpoint_mode')) return
  const { on } = context.propose({
    key: 'deploy',
    idSuffix: 'deploy.endpoint_mode',
    effect: 'changed',
    title: 'The service’s name resolves directly to its containers (dnsrr)',
    reason: 'A virtual IP drops connections that are idle for 15 minutes.',
  })
  if (on) setKey(ensureMap(context.node, 'deploy'), 'endpoint_mode', plainScalar('dnsrr'))
}
