// Actions that open and close the swarm ports to one server, for a join with the Docker CLI. They change both
// the port restriction and the nodes' own firewalls.
import { isIPv6, SocketAddress } from 'node:net'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { isInSubnet } from '#shared/network/addresses.ts'
import { DEFAULT_DATA_PATH_PORT } from '#shared/model/swarm/swarm.ts'
import { defineAction, type ActionContext } from '#core/actions/defineAction.ts'
import { consequence, pluralize } from '#core/actions/previewText.ts'
import type { Host } from '#core/hosts/host.ts'
import { readServerAddresses } from '#core/hosts/serverAddresses.ts'
import { readClusterInfo } from '#core/state/read/clusterInfo.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import {
  describeFailures,
  findChangeableNodes,
  formatExtraLine,
  getKnownAddresses,
  parseLine,
  readAllowList,
  RULES_TIMEOUT_MS,
  runFirewallScript,
  runOnNodes,
} from './allowList.ts'
import { applySwarmRules, planSwarmRules, toSwarmMember } from './applySwarmRules.ts'
import { createFirewallPlan, loadNodeHostGetter } from './firewallOperation.ts'
import { readRules } from './readRules.ts'
import { revokeServers } from './revokeServers.ts'
import { RULE_TAG } from './taggedRules.ts'

/** Firewalls print IPv6 addresses in their shortest form, and the rules are compared as text. */
const normalizeAddress = (address: string): string =>
  isIPv6(address) ? new SocketAddress({ address, family: 'ipv6' }).address : address

async function isBlockedByRestriction(host: Host, address: string, signal: AbortSignal): Promise<boolean> {
  const allowed = (await readAllowList(host, signal))?.flatMap(parseLine)
  return allowed !== undefined && !allowed.some((each) => each === address || isInSubnet(address, each))
}

/** Throws if the node's rules still block the address afterward. Returns warnings. */
async function allowOnNode(
  host: Host,
  node: SwarmNode,
  { address, dataPathPort }: { readonly address: string; readonly dataPathPort: number },
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (await isBlockedByRestriction(host, address, signal)) {
    await runFirewallScript(host, ['allow', formatExtraLine(address)], signal)
    if (await isBlockedByRestriction(host, address, signal))
      throw new Error('The port restriction still blocks the address.')
  }
  if (host.simulated !== undefined) return []
  const member = { ...toSwarmMember(node), hostname: node.hostname }
  const swarm = { members: [{ address, manager: false }], dataPathPort }
  const added = await applySwarmRules(host, member, swarm, { isSetup: true, signal })
  const firewall = await readRules(host, member.address, signal)
  if (added === null || firewall === null) throw new Error('The firewall rules could not be read.')
  if (planSwarmRules(firewall, member, swarm, false).length > 0)
    throw new Error('Another firewall rule still blocks the address.')
  return added.warnings
}

async function findTargets({ engine, tools, signal }: ActionContext) {
  const getHost = await loadNodeHostGetter(tools, signal)
  const nodes = await listNodes(engine, signal)
  const { targets, skipped } = await findChangeableNodes(nodes, getHost, signal)
  const target = { kind: 'cluster', id: null, name: tools.connection.name } as const
  return { getHost, nodes, targets, skipped, target }
}

export const allowAddress = defineAction<'cluster.allowAddress'>({
  preview: async ({ address }) => ({
    title: `Open the swarm ports to ${address}?`,
    intro: `Each node will accept swarm traffic from ${address}.`,
    consequences: [
      consequence(
        'ok',
        'Swarmdeck only adds rules.',
        `It extends its port restriction, and adds rules with the comment ${RULE_TAG} to any firewall that blocks the address.`,
      ),
    ],
    confirm: 'Allow address',
    note: 'Until the server joins, you can remove the address on the Cluster page.',
  }),
  run: async (action, context) => {
    const address = normalizeAddress(action.address)
    const { getHost, nodes, targets, skipped, target } = await findTargets(context)
    const dataPathPort =
      (await readClusterInfo(context.engine, context.signal)).dataPathPort || DEFAULT_DATA_PATH_PORT
    const notes: string[] = []
    const follow = createFirewallPlan(
      'Add and verify the firewall rules',
      async (_, stop) => {
        const failures = await runOnNodes(
          targets,
          getHost,
          async (host, deadline, node) => {
            notes.push(...(await allowOnNode(host, node, { address, dataPathPort }, deadline)))
          },
          stop,
          RULES_TIMEOUT_MS,
        )
        if (failures.length > 0)
          throw new AppError(
            'engine.failed',
            `${address} could not be allowed on ${describeFailures(failures)}.`,
            { hint: 'Try again, or remove the address from the other nodes on the Cluster page.' },
          )
        const summary = `${address} is allowed on ${targets.length} of ${pluralize(nodes.length, 'node')}`
        return [summary, ...notes].join('. ')
      },
      skipped,
    )
    const advice = () => notes.map((text) => ({ text }))
    // Revoking the address would also delete the rules that existed before.
    return { target, follow, warnings: [], advice, undo: null, action }
  },
})

function assertUnused(address: string, owner: SwarmNode | undefined): void {
  if (owner !== undefined)
    throw new AppError('engine.conflict', `${address} belongs to the node ${owner.hostname}.`, {
      hint: 'To delete the firewall rules for this address, remove the node from the swarm.',
    })
}

const findOwner = (nodes: readonly SwarmNode[], address: string): SwarmNode | undefined =>
  nodes.find((node) => getKnownAddresses(node).includes(address))

export const revokeAddress = defineAction<'cluster.revokeAddress'>({
  preview: async ({ address }, { engine, signal }) => {
    assertUnused(address, findOwner(await listNodes(engine, signal), normalizeAddress(address)))
    return {
      title: `Close the swarm ports to ${address}?`,
      intro: `Swarmdeck will delete its firewall rules for ${address} on each node.`,
      consequences: [consequence('hold', 'Keep the address if a node’s traffic comes from it through NAT.')],
      confirm: 'Remove address',
    }
  },
  run: async (action, context) => {
    const address = normalizeAddress(action.address)
    const { getHost, nodes, targets, skipped, target } = await findTargets(context)
    let owner = findOwner(nodes, address)
    const unread = await runOnNodes(
      targets,
      getHost,
      async (host, deadline, node) => {
        if ((await readServerAddresses(host, deadline)).includes(address)) owner = node
      },
      context.signal,
    )
    assertUnused(address, owner)
    if (unread.length > 0)
      throw new AppError('engine.failed', `The addresses of ${describeFailures(unread)} could not be read.`)
    const follow = createFirewallPlan(
      'Delete the firewall rules',
      async () => {
        const { failures, warning } = await revokeServers([address], targets, getHost)
        if (failures.length > 0)
          throw new AppError(
            'engine.failed',
            `The rules could not be deleted on ${describeFailures(failures)}.`,
          )
        return warning || `Deleted the rules for ${address}`
      },
      skipped,
    )
    return { target, follow, warnings: [], undo: { kind: 'cluster.allowAddress', address }, action }
  },
})
