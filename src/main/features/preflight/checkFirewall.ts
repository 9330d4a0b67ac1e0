// Docker forwards a published port past the node's firewall, with two exceptions: the relay listens on the node itself,
// and Docker does not forward connections from docker_gwbridge, which all tasks share.
import type { SwarmNode } from '../../../shared/model/swarm/node.ts'
import { formatListener, isLoopbackAddress, readRelayedPorts } from '../../../shared/network/portRelay.ts'
import { getPath, listOf, recordOf, textOf } from '../../../shared/util/json.ts'
import { withTimeout } from '../../../shared/util/withTimeout.ts'
import { formatList } from '../../core/actions/previewText.ts'
import { inspectNetworkById } from '../../core/docker/api/networks.ts'
import { orNull } from '../../core/docker/notFound.ts'
import type { Host } from '../../core/hosts/host.ts'
import { buildPortRule, listNamedClients, readRules, type ServiceTraffic } from '../firewall/index.ts'
import { findEligibleNodes, listPublishedPorts, publishedPorts } from '../services/index.ts'
import { warning, type Check, type Facts, type Problem } from './check.ts'

const GATEWAY_BRIDGE = 'docker_gwbridge'
const TIMEOUT_MS = 20_000

type Port = Pick<ServiceTraffic, 'port' | 'proto'> & { readonly service: string }
type RelayPort = Port & { readonly address: string }

export const checkFirewall: Check = async (services, facts) => {
  const { state, replacedProject, isViewer } = facts
  if (isViewer === true) return []
  const added = services.flatMap(({ name, before, after }) => {
    const current = readRelayedPorts(before?.Labels).map(formatListener)
    return readRelayedPorts(after.Labels)
      .filter((each) => !isLoopbackAddress(each.address) && !current.includes(formatListener(each)))
      .flatMap(({ address, published: port }) =>
        findEligibleNodes(name, after, [...state.nodes.values()]).map(
          (node) => ({ node, service: name, address, port, proto: 'tcp' }) as const,
        ),
      )
  })
  const checks = [...Map.groupBy(added, ({ node }) => node)].map(([node, ports]) =>
    checkNode(node, ports, facts, (host, signal) => checkRelay(node, ports, host, signal)),
  )
  const node = state.nodes.get(replacedProject?.nodeId ?? '')
  if (node === undefined) return (await Promise.all(checks)).flat()

  // Under Compose, the project has its own bridge. As a stack, it shares one with the tasks on its node.
  const running = new Set(
    [...state.tasks.values()].flatMap((task) =>
      task.nodeId === node.id && task.phase === 'running' ? (state.services.get(task.serviceId) ?? []) : [],
    ),
  )
  const ports = [
    ...services.flatMap(({ name, after }) => publishedPorts(name, after)),
    ...listPublishedPorts([...running]).filter(({ address }) => address === undefined),
  ]
    .filter(({ host, address = '', port }) => host && !isLoopbackAddress(address) && !port.endsWith('sctp'))
    .map(({ service, port }): Port => ({
      service,
      port: parseInt(port),
      proto: port.endsWith('udp') ? 'udp' : 'tcp',
    }))
  checks.push(checkNode(node, ports, facts, (host, signal) => checkNeighbors(node, ports, host, signal)))
  return (await Promise.all(checks)).flat()
}

/** @param check returns null if it cannot read the firewall */
async function checkNode(
  { id, hostname }: SwarmNode,
  ports: readonly Port[],
  facts: Facts,
  check: (host: Host, signal: AbortSignal) => Promise<Problem[] | null>,
): Promise<Problem[]> {
  if (ports[0] === undefined) return []
  const signal = withTimeout(facts.signal, TIMEOUT_MS)
  const problems = await facts
    .nodeHost(id, signal)
    .then((host) => (host.simulated === undefined ? check(host, signal) : []))
    .catch(() => (facts.signal.throwIfAborted(), null))
  const message = `Swarmdeck could not check whether the firewall on ${hostname} blocks ${formatPorts(ports)}.`
  const hint = `The check needs root access. A firewall must allow connections from ${GATEWAY_BRIDGE}, and from the clients of a relayed port.`
  return problems ?? [warning('plan.firewallUnchecked', ports[0].service, message, hint)]
}

async function checkRelay(node: SwarmNode, ports: readonly RelayPort[], host: Host, signal: AbortSignal) {
  const problems: Problem[] = []
  for (const [address, own] of Map.groupBy(ports, (each) => each.address)) {
    const rules = await readRules(host, address, signal)
    if (rules === null) return null
    const peer = address.includes(':') ? '::/0' : '0.0.0.0/0'
    // The node's address stands for its subnet.
    const traffic = own.map((each) => ({
      ...each,
      peer,
      destination: address,
      clients: [address, ...listNamedClients(rules, each.port)],
    }))
    problems.push(...refuse(node, buildPortRule(rules, traffic), `from other machines to ${address}`))
  }
  return problems
}

async function checkNeighbors(node: SwarmNode, ports: readonly Port[], host: Host, signal: AbortSignal) {
  const bridge = await orNull(inspectNetworkById(await host.engine(signal), GATEWAY_BRIDGE, signal))
  if (Object.keys(recordOf(getPath(bridge, 'Containers'))).every((id) => id === 'ingress-sbox')) return []
  const peer = textOf(getPath(listOf(getPath(bridge, 'IPAM', 'Config'))[0], 'Subnet'))
  const rules = await readRules(host, '', signal)
  if (rules === null) return null
  const traffic = ports.map((each) => ({ ...each, peer, clients: [peer] }))
  return refuse(
    node,
    buildPortRule({ ...rules, device: GATEWAY_BRIDGE }, traffic),
    'from its stacks to its own address',
  )
}

const formatPorts = (ports: readonly Port[]): string =>
  `port ${formatList([...new Set(ports.map(({ port, proto }) => `${port}/${proto}`))])}`

function refuse(
  { hostname }: SwarmNode,
  rule: ReturnType<typeof buildPortRule<Port & ServiceTraffic>>,
  route: string,
): Problem[] {
  if (rule === null) return []
  const problem = warning(
    'plan.firewall',
    rule.blocked[0]?.service ?? '',
    `The firewall on ${hostname} would block connections ${route} on ${formatPorts(rule.blocked)}.`,
    `As root on ${hostname}, run “${rule.command}”${rule.isVolatile ? ', and save the rule for the next boot' : ''}. Then try again.`,
  )
  return [{ ...problem, harm: { kind: 'outage', code: 'engine.conflict' } }]
}
