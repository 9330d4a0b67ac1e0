// Docker forwards a published port past the node's firewall, with two exceptions: the relay listens on the node itself,
// and connections are not forwarded within docker_gwbridge, which all tasks share.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isLoopbackAddress } from '#shared/network/portRelay.ts'
import { getPath, listOf, recordOf, textOf } from '#shared/util/json.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import { inspectNetworkById } from '#core/docker/api/networks.ts'
import { orNull } from '#core/docker/notFound.ts'
import { buildPortRule, readRules, toTrafficLabel, type Traffic } from '../../firewall/index.ts'
import {
  findEligibleNodes,
  listPublishedPorts,
  publishedPorts,
  type PublishedPort,
} from '../../services/index.ts'
import { warning, type Check, type Facts, type PreflightProblem } from '../check.ts'

const BRIDGE = 'docker_gwbridge'
const TIMEOUT_MS = 20_000

export const checkFirewall: Check = async (services, facts) => {
  const { state, replacedProject, isViewer } = facts
  const added = services.flatMap(({ name, before, after }) => {
    const current = publishedPorts(name, before ?? {})
    return publishedPorts(name, after)
      .filter(({ port, address }) => !current.some((each) => each.port === port && each.address === address))
      .filter(({ host, address = '' }) => host && !isLoopbackAddress(address) && isViewer !== true)
      .map((port) => ({ ...port, nodes: findEligibleNodes(name, after, [...state.nodes.values()]) }))
  })
  const checks = [...Map.groupBy(added, ({ address }) => address)].flatMap(([address, ports]) =>
    address === undefined
      ? []
      : (ports[0]?.nodes ?? []).map((node) => checkNode(node, ports, facts, address)),
  )
  const node = state.nodes.get(replacedProject?.nodeId ?? '')
  if (node !== undefined) {
    // The project may also be a client of the stacks on its node.
    const tasks = [...state.tasks.values()].filter(({ nodeId }) => nodeId === node.id)
    const others = listPublishedPorts(tasks.flatMap(({ serviceId }) => state.services.get(serviceId) ?? []))
    checks.push(checkNode(node, [...added, ...others.filter(({ host, address }) => host && !address)], facts))
  }
  return (await Promise.all(checks)).flat()
}

/** @param address the relay's address. Without it, the clients are the node's tasks. */
async function checkNode(
  node: SwarmNode,
  ports: PublishedPort[],
  facts: Facts,
  address?: string,
): Promise<PreflightProblem[]> {
  if (ports[0] === undefined) return []
  const { service } = ports[0]
  const signal = withTimeout(facts.signal, TIMEOUT_MS)
  const traffic = ports.map(({ port }): Traffic => ({
    port: parseInt(port),
    proto: port.endsWith('udp') ? 'udp' : 'tcp',
  }))
  const describe = (list: readonly Traffic[]) =>
    `port ${formatList([...new Set(list.map(toTrafficLabel))])} for ${address ? `clients of ${address}` : 'its stacks'}`
  try {
    const host = await facts.nodeHost(node.id, signal)
    if (host.simulated !== undefined) return []
    const peer = address
      ? address.includes(':')
        ? '::/0'
        : '0.0.0.0/0'
      : await findTaskSubnet(await host.engine(signal), signal)
    if (peer === null) return []
    const rules = await readRules(host, address ?? '', signal)
    if (rules === null) throw new Error('The firewall is unreadable')
    // With this rule, as before Engine 29, the firewall already applies between Compose projects.
    if (!address && rules.sections.get('iptables')?.includes(`-A DOCKER -i ${BRIDGE} -j RETURN`)) return []
    const rule = buildPortRule(address ? rules : { ...rules, device: BRIDGE }, traffic, peer, address)
    if (rule === null) return []
    const message = `The firewall on ${node.hostname} would block ${describe(rule.blocked)}.`
    const hint = `As root on ${node.hostname}, run “${rule.command}”${rule.isVolatile ? ', and save the rule' : ''}. Then try again.`
    return [
      {
        ...warning('plan.firewall', service, message, hint),
        harm: { kind: 'outage', code: 'engine.conflict' },
      },
    ]
  } catch {
    facts.signal.throwIfAborted()
    const message = `Swarmdeck could not check whether the firewall on ${node.hostname} blocks ${describe(traffic)}.`
    const hint = `The check needs root access. Make sure that the port is open${address ? '' : ` to ${BRIDGE}`}.`
    return [warning('plan.firewallUnchecked', service, message, hint)]
  }
}

/** Returns null if the node has no tasks. */
async function findTaskSubnet(engine: Facts['engine'], signal: AbortSignal): Promise<string | null> {
  const bridge = await orNull(inspectNetworkById(engine, BRIDGE, signal))
  const isUsed = Object.keys(recordOf(getPath(bridge, 'Containers'))).some((id) => id !== 'ingress-sbox')
  return isUsed ? textOf(getPath(listOf(getPath(bridge, 'IPAM', 'Config'))[0], 'Subnet')) : null
}
