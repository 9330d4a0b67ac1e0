// Keeps the ports of a running Compose project as they are: in host mode, or on their address through the port relay.
import { isMap, type YAMLMap } from 'yaml'
import { CHANGED_PORTS_LABEL, isLoopbackAddress, isWildcardAddress } from '#shared/network/portRelay.ts'
import {
  dropKey,
  list,
  ensureMap,
  mapIn,
  mapping,
  plainScalar,
  seqIn,
  setKey,
  textIn,
} from '#shared/yaml/yamlNodes.ts'
import { expandVariables, type RuleContext } from '../ruleContext.ts'
import { canRelay, everywhere, internalOnly, portId, readBinding, relay, relayOption } from './ports.ts'
import { splitPort, type Binding } from '../../resolve/shortSyntax.ts'
import { isConvertedPort, listConvertedPorts } from './convertedPorts.ts'
import { setAssignment } from './assignments.ts'

/** After `up --adopt`, this handles only the ports that the conversion kept. `adaptPort` translates new ports. */
export function keepRunningPorts(context: RuleContext): void {
  const { node, stack } = context
  const adapted = list([])
  const [seen, changed] = [new Set<string>(), new Set<string>()]
  for (const item of seqIn(node, 'ports')?.items ?? []) {
    const written = readBinding(context, item)
    // The loader reports an invalid port.
    if (written === null || !(stack.conversion || isConvertedPort(context, written))) {
      adapted.items.push(item)
      continue
    }
    const binding = withRunningPort(context, written)
    const way = proposeBinding(context, item, binding)
    if (way === 'relay') relay(context, binding)
    if (way === 'host' && binding.ports.some(({ published }) => published !== 0)) stopFirst(context)
    for (const port of binding.ports) {
      if (way === everywhere.id || way === internalOnly.id) changed.add(`${port.target}/${port.protocol}`)
      if ((way !== 'host' && way !== everywhere.id) || seen.has(JSON.stringify(port))) continue
      seen.add(JSON.stringify(port))
      adapted.items.push(toLongSyntax(context, binding, port, way === 'host' ? 'host' : 'ingress'))
    }
  }
  if (adapted.items.length > 0) setKey(node, 'ports', adapted)
  else dropKey(node, 'ports')
  if (changed.size > 0)
    setAssignment(ensureMap(node, 'deploy'), 'labels', CHANGED_PORTS_LABEL, [...changed].join(','))
}

/** Whether Compose picks one free port of a range for each container, as in `8000-8005:80`. */
const isPool = ({ ports: [first, second] }: Binding): boolean => first?.target === second?.target

/**
 * Takes the port that Compose picked from a range, or at random for the relay. A random public port stays random,
 * because another container can get its number after a reboot.
 */
function withRunningPort(context: RuleContext, binding: Binding): Binding {
  const { stack, service } = context
  const { address, ports } = binding
  const containers = stack.conversion?.services.filter(({ name }) => name === service) ?? []
  const running = [...containers.flatMap((each) => each.ports ?? []), ...listConvertedPorts(context)].filter(
    (each) => (address === '' ? isWildcardAddress(each.address) : each.address === address),
  )
  const used = ports.flatMap((port) =>
    running
      .filter(({ target, protocol }) => target === port.target && protocol === port.protocol)
      .filter(({ published }) => published === port.published || (port.published === 0 && address !== ''))
      .map(({ published }) => [published, { ...port, published }] as const),
  )
  if (!isPool(binding) && ports[0]?.published !== 0) return binding
  if (used.length > 0) return { ...binding, ports: [...new Map(used).values()] }
  return isPool(binding) ? { ...binding, ports: ports.slice(0, containers.length || 1) } : binding
}

function proposeBinding(context: RuleContext, item: unknown, binding: Binding): string | null {
  const { address, text } = binding
  const hostname = context.stack.conversion?.hostname ?? 'its node'
  const [option, outcome, reason] = canRelay(binding)
    ? [
        relayOption(address),
        `stays on ${address}, through a relay`,
        'Swarm cannot publish a port on one address, so two small nginx services forward it.',
      ]
    : address === '' && !isPool(binding)
      ? [
          { id: 'host', label: `Publish on ${hostname} (host mode)` },
          `stays on ${hostname}, in host mode`,
          'The routing mesh would hide clients’ addresses, and open the port on every node.',
        ]
      : [
          { id: 'undecided', label: 'Do not convert yet' },
          'cannot stay as it is',
          address === ''
            ? 'Swarm cannot give each replica its own port from a range.'
            : 'Swarm cannot publish a port on one address, and the relay forwards only fixed TCP ports, up to 100 in a range.',
        ]
  const hidesClients = option.id === 'relay' && !isLoopbackAddress(address)
  return context.propose({
    key: 'ports',
    idSuffix: portId(item),
    effect: option.id === 'undecided' || hidesClients ? 'asked' : 'changed',
    title: ({ way }) =>
      `Port ${expandVariables(context, text)} ${way === option.id ? outcome : way === everywhere.id ? 'is published on every node' : 'is no longer published'}`,
    reason,
    hint: ({ way }) =>
      way === everywhere.id
        ? 'Anyone who can reach a node can connect, even if ufw blocks the port.'
        : way === 'relay' && hidesClients
          ? 'The service will not see its clients’ addresses.'
          : '',
    switchable: false,
    ways: [option, everywhere, internalOnly],
    report: ({ way }) => (way === 'relay' && hidesClients ? ['warning', 'portAddress'] : undefined),
    at: item,
  }).way
}

/** Keeps a variable that holds the whole port number. */
function toLongSyntax(
  context: RuleContext,
  { text }: Binding,
  port: Binding['ports'][number],
  mode: string,
): YAMLMap {
  const segments = splitPort(text)
  const toScalar = (value: number, written = '') =>
    plainScalar(expandVariables(context, written) === String(value) ? written : String(value))
  return mapping({
    target: toScalar(port.target, segments.at(-1)?.replace(/\/\w+$/, '')),
    ...(port.published !== 0 && { published: toScalar(port.published, segments.at(-2)) }),
    protocol: plainScalar(port.protocol),
    mode: plainScalar(mode),
  })
}

function stopFirst(context: RuleContext): void {
  for (const key of ['update_config', 'rollback_config']) {
    const config = mapIn(context.node, 'deploy', key)
    if (!isMap(config) || expandVariables(context, textIn(config, 'order') ?? '') !== 'start-first') continue
    context.propose({
      key: 'deploy',
      idSuffix: `deploy.${key}.order`,
      effect: 'changed',
      title: `${key}.order becomes stop-first`,
      reason: 'A new task cannot start while the old task holds the port.',
      switchable: false,
    })
    setKey(config, 'order', plainScalar('stop-first'))
  }
}
